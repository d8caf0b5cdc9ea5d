package dev.marmot.node.control.directory;

import dev.marmot.directory.DirectoryHost;
import dev.marmot.directory.DirectoryOptions;
import dev.marmot.directory.DirectoryReplica;
import dev.marmot.directory.DirectoryView;
import dev.marmot.directory.Exclusions;
import dev.marmot.directory.PathScope;
import dev.marmot.directory.RestoreTarget;
import dev.marmot.node.backup.save.BackupSource;
import dev.marmot.node.backup.save.DirectoryBackups;
import dev.marmot.node.cluster.identity.NodeDirectory;
import dev.marmot.node.common.replica.WritableReplica;
import dev.marmot.node.common.text.Escapes;
import dev.marmot.node.config.NodeConfig;
import dev.marmot.node.replication.Loop;
import dev.marmot.node.replication.lease.Lease;
import dev.marmot.proto.v1.DirectoryState;
import dev.marmot.proto.v1.KnownLife;
import dev.marmot.raft.LogId;
import dev.marmot.raft.Member;
import dev.marmot.raft.NodeId;
import dev.marmot.raft.PeerHandler;
import dev.marmot.raft.PeerMethod;
import dev.marmot.raft.RaftNode;
import dev.marmot.sqlite.ReplicaState;
import dev.marmot.sqlite.WriterTerm;
import dev.marmot.sqlite.file.db.SqliteVersion;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;

/** The directory of {@code --data-dir}, with the thread that replicates it. Thread-safe. */
public final class ReplicatedDirectory implements WritableReplica, AutoCloseable {
  /** For so long a primary may fail to capture, as on a full disk. */
  private static final long ERROR_MILLIS = 10_000;

  /** For so long a standby may apply nothing although entries wait. */
  private static final long STALL_MILLIS = 5_000;

  private final NodeConfig config;
  private final int self;
  private final Loop loop;
  private final DirectoryReplica replica;
  private final MappedFiles mapped;
  private final BackupSource backups;
  private final CompletableFuture<RaftNode> raft = new CompletableFuture<>();

  private volatile Runnable onChange = () -> {};
  private volatile long workedAt = Lease.now();
  private volatile long appliedAt = Lease.now();
  private volatile long applied;

  /** Opens the manifest; changes no file of the application. */
  public ReplicatedDirectory(NodeConfig config, NodeDirectory home) throws IOException {
    Exclusions excluded = config.availability().directory().orElseThrow().excluded();
    this.config = config;
    this.self = config.self().value();
    this.loop = new Loop(config.self() + "-directory", this::step);
    this.mapped = new MappedFiles(config.database().toRealPath(), excluded);
    SqliteVersion.check(); // loads the library as the rest of Marmot does
    this.replica =
        new DirectoryReplica(
            new DirectoryOptions(
                self,
                config.database(),
                home.path(),
                excluded,
                config.raft().seedFrom().map(NodeId::value).orElse(0),
                DirectoryOptions.LARGE_BYTES,
                Lease::now,
                Set.of()),
            loop::wake);
    this.backups =
        new DirectoryBackups(
            replica, config.database(), home.path().resolve("backup.db"), PathScope.ALL);
  }

  /**
   * Creates the directory at a node's first start, and checks that it can be used. Later a missing
   * directory more likely is a missing mount.
   */
  public static void prepare(NodeConfig config) throws IOException {
    Path root = config.database();
    String cannot = "cannot start node %d: ".formatted(config.self().value());
    if (!NodeDirectory.hasIdentity(config.raft().directory()) && !Files.exists(root)) {
      Files.createDirectories(root);
    } else if (!Files.isDirectory(root)) {
      throw new IOException(
          cannot
              + "the directory %s is missing; mount it, or create it to download the cluster's files"
                  .formatted(root));
    }
    if (RestoreTarget.isUnfinished(root)) {
      throw new IOException(
          cannot
              + "a restore into %s has not finished; empty the directory, and restore again"
                  .formatted(root));
    }
    Path home = config.raft().directory();
    while (!Files.exists(home)) {
      home = Objects.requireNonNull(home.getParent());
    }
    if (home.toRealPath().startsWith(root.toRealPath())) {
      throw new IOException(
          cannot + "its Raft logs would lie inside %s; give another --raft-path".formatted(root));
    }
  }

  public BackupSource backups() {
    return backups;
  }

  public DirectoryReplica replica() {
    return replica;
  }

  /** What this node answers to the others. */
  public Map<String, PeerHandler> handlers() {
    return replica.handlers();
  }

  /**
   * Call once the Raft logs are open.
   *
   * @param links for calls that carry blocks
   */
  public void start(
      RaftNode node, Function<NodeId, PeerMethod.Callee> links, Application application) {

    // The watchdog of an earlier process stops its application within a lease.
    long lease = config.availability().election().lease().toMillis();
    long stoppedAt = term().primary() == self ? lease : 0;
    raft.complete(node);
    BooleanSupplier staging = () -> config.feed().store().isEmpty();
    replica.start(new Host(self, node, staging, links, application, mapped, stoppedAt));
    loop.start();
  }

  /**
   * The supervised application. Its functions are thread-safe.
   *
   * @param mayRun whether this node's options and vote let it be the primary
   * @param pause returns what resumes it
   */
  public record Application(
      BooleanSupplier mayRun,
      BooleanSupplier runs,
      Supplier<Runnable> pause,
      Supplier<List<Long>> processes) {}

  private record Host(
      int self,
      RaftNode logs,
      BooleanSupplier staging,
      Function<NodeId, PeerMethod.Callee> links,
      Application application,
      MappedFiles mapped,
      long stoppedAt)
      implements DirectoryHost {
    @Override
    public List<Integer> otherServers() {
      return logs.servers().stream()
          .map(member -> member.id().value())
          .filter(id -> id != self)
          .toList();
    }

    @Override
    public boolean isMajority(List<Integer> nodes) {
      Set<NodeId> nonVoters = logs.nonVoters();
      List<Integer> voters =
          logs.members().stream()
              .map(Member::id)
              .filter(id -> !nonVoters.contains(id))
              .map(NodeId::value)
              .toList();
      return 2 * voters.stream().filter(nodes::contains).count() > voters.size();
    }

    @Override
    public boolean allowsStaging() {
      return staging.getAsBoolean();
    }

    @Override
    public PeerMethod.Callee to(int node) {
      return links.apply(new NodeId(node));
    }

    @Override
    public boolean applicationRuns() {
      return Lease.now() < stoppedAt || application.runs().getAsBoolean();
    }

    @Override
    public Runnable pauseApplication() {
      return application.pause().get();
    }

    @Override
    public Set<String> mappedPaths() {
      return mapped.paths(application.processes());
    }

    @Override
    public boolean isEligible() {
      return application.mayRun().getAsBoolean();
    }
  }

  private long step() {
    DirectoryView before = view();
    try {
      return replica.step();
    } finally {
      DirectoryView now = view();
      if (now.state().getTerm() != before.state().getTerm()
          || now.serving() != before.serving()
          || !now.obstacle().equals(before.obstacle())) {
        onChange.run();
      }
    }
  }

  public DirectoryView view() {
    return replica.view();
  }

  /** Why the last step has failed. */
  public Optional<String> error() {
    return Optional.ofNullable(loop.error());
  }

  /** Whether its thread has died or hangs. */
  public boolean isStuck() {
    return loop.failed() || loop.wedged();
  }

  public List<String> warnings() {
    return view().warnings().stream().map(Escapes::line).toList();
  }

  /** See {@link DirectoryReplica#keepOwnFiles}. */
  public CompletableFuture<Boolean> keepOwnFiles() {
    return replica.keepOwnFiles();
  }

  @Override
  public long position() {
    return view().position();
  }

  @Override
  public long storedPosition() {
    return view().state().getPosition();
  }

  @Override
  public CompletableFuture<Long> reached(long position) {
    return replica.reached(position);
  }

  @Override
  public CompletionStage<Long> flush() {
    return replica.flush();
  }

  @Override
  public Set<Integer> removed() {
    return Set.copyOf(view().state().getRemovedList());
  }

  @Override
  public boolean hasTakenPart(int node) {
    return removed().contains(node)
        || (storedPosition() >= 0
            && raft.isDone()
            && raft.join().name(new NodeId(node)).isPresent());
  }

  @Override
  public KnownLife.Builder known(int node) {
    return KnownLife.newBuilder().setEpoch(removed().contains(node) ? ReplicaState.REMOVED : 0);
  }

  @Override
  public WriterTerm term() {
    DirectoryState state = view().state();
    return new WriterTerm(state.getTerm(), state.getPrimary(), false, Map.of());
  }

  @Override
  public void onTerm(Runnable wake) {
    onChange = wake;
  }

  @Override
  public long newestPosition() {
    return raft.isDone() ? raft.join().committed(LogId.ORDER) : -1;
  }

  @Override
  public boolean hasCaughtUp() {
    return view().caughtUp();
  }

  @Override
  public boolean isUsable() {
    DirectoryView view = view();
    return view.serving() || (view.caughtUp() && view.state().getPrimary() != self);
  }

  @Override
  public boolean isRollingBack() {
    return false; // no application runs meanwhile
  }

  @Override
  public boolean needsSnapshot() {
    return view().fault().isPresent();
  }

  @Override
  public boolean awaitsPrimary() {
    return false;
  }

  @Override
  public Optional<String> fault() {
    Optional<String> error = error();
    if (error.isEmpty()) {
      workedAt = Lease.now();
    }
    return view().fault().or(() -> error.filter(why -> Lease.now() - workedAt > ERROR_MILLIS));
  }

  @Override
  public Optional<String> shortage() {
    return view().shortage();
  }

  @Override
  public Optional<String> delay() {
    return error().or(view()::obstacle);
  }

  @Override
  public Optional<String> stall() {
    DirectoryView view = view();
    long position = view.state().getPosition();
    boolean elected = view.state().getPrimary() == self && view.caughtUp();
    long done = position + (elected ? progress() : 0); // its first cut can take long
    if (view.serving() || done != applied || position >= newestPosition()) {
      applied = done;
      appliedAt = Lease.now();
    }
    return Lease.now() - appliedAt > STALL_MILLIS
        ? Optional.of("it applies nothing")
        : view.obstacle().filter(why -> elected);
  }

  @Override
  public Optional<String> refusal() {
    return Optional.empty();
  }

  /** Only stopping the application ends its writes. */
  @Override
  public CompletionStage<?> refuseWrites(Optional<String> message) {
    return CompletableFuture.allOf();
  }

  @Override
  public Supplier<CompletableFuture<Long>> begin() {
    return replica.begin();
  }

  @Override
  public long progress() {
    return replica.progress();
  }

  @Override
  public Optional<String> handoverObstacle() {
    return Optional.empty();
  }

  @Override
  public CompletableFuture<?> checkReplication(boolean stopped) {
    return replica.compareAsPrimary(!stopped);
  }

  @Override
  public void prepareHandover() {
    // The last cut needs no preparation.
  }

  @Override
  public CompletionStage<?> sendLastWrites() {
    return flush();
  }

  /** With one writer from the start there are no conflicts. */
  @Override
  public CompletionStage<?> merged(long position) {
    return CompletableFuture.allOf();
  }

  @Override
  public void asClient(Runnable wait) {
    wait.run();
  }

  /** Returns when its thread has ended. */
  public void stop() {
    loop.close();
  }

  @Override
  public void close() throws IOException {
    stop();
    replica.close();
  }
}
