package dev.marmot.node.cluster.mirror;

import dev.marmot.node.cluster.identity.NodeDirectory;
import dev.marmot.node.config.FeedConfig;
import dev.marmot.node.config.NodeConfig;
import dev.marmot.node.replication.Loop;
import dev.marmot.node.replication.Replicator;
import dev.marmot.node.replication.mirror.MirrorFiles;
import dev.marmot.node.replication.mirror.MirrorKeeper;
import dev.marmot.node.replication.mirror.MirrorUses;
import dev.marmot.node.replication.mirror.MirrorView;
import dev.marmot.node.replication.mirror.ValueSweep;
import dev.marmot.proto.v1.Fence;
import dev.marmot.raft.JobThread;
import dev.marmot.raft.LogId;
import dev.marmot.raft.RaftNode;
import dev.marmot.raft.ratis.disk.StoredLogs;
import dev.marmot.sqlite.ProtocolRules;
import dev.marmot.sqlite.apply.snapshot.SqliteSnapshot;
import dev.marmot.sqlite.machine.store.SqliteReplicaStore;
import dev.marmot.sqlite.mirror.storage.Mirror;
import dev.marmot.sqlite.schema.VersionPolicy;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;

/** A node's mirror, with the thread on which it follows the order log. Thread-safe. */
public final class NodeMirror implements MirrorUses, AutoCloseable {

  private static final long ROUND_MILLIS = 1_000;

  /** What comes within this time shares a transaction. */
  private static final long GATHER_MILLIS = 20;

  /** Without readers, only own change sets are left to this thread, and nothing waits for them. */
  private static final Duration UNREAD_GATHER = Duration.ofMillis(200);

  private static final Duration SWEEP = Duration.ofSeconds(30);

  private final NodeConfig config;
  private final SqliteReplicaStore store;
  private final Replicator replicator;
  private final RaftNode raft;
  private final MirrorKeeper keeper;
  private final Loop loop;
  private final ScheduledExecutorService sweeper;

  private volatile BiConsumer<Fence, Path> onFence = (fence, mirror) -> {};
  private volatile Duration gather = Duration.ZERO;

  private long nextRoundNanos = System.nanoTime();

  /** Call it before the Raft logs are started, and close it after the replicator. */
  public NodeMirror(
      NodeConfig config,
      String cluster,
      SqliteReplicaStore store,
      Replicator replicator,
      RaftNode raft)
      throws IOException {
    this.config = config;
    this.store = store;
    this.replicator = replicator;
    this.raft = raft;

    this.loop = new Loop(config.self() + "-mirror", this::step);
    this.keeper =
        new MirrorKeeper(
            store,
            raft,
            replicator.chunks(),
            files(config, cluster, store),
            this,
            ProtocolRules.ALL);
    if (keeper.isBehindFile()) {
      try (StoredLogs stored =
          StoredLogs.open(NodeDirectory.raftLogs(config.raft().directory()), cluster)) {
        keeper.replay(stored);
      } catch (IOException | RuntimeException e) {
        keeper.close();
        throw e;
      }
    }
    this.sweeper = JobThread.open(config.self() + "-values");
    replicator.follow(keeper);
    replicator.onEntry(
        () -> {
          if (keeper.position().isPresent()) {
            loop.wakeUnlessWithin(gather);
          }
        });
  }

  private static Path directory(NodeConfig config) {
    return config.raft().directory().resolve("mirror");
  }

  /** Where a node keeps the mirror of this file. */
  public static MirrorFiles files(NodeConfig config, String cluster, SqliteReplicaStore store) {
    return MirrorFiles.of(directory(config), cluster, config.database(), store);
  }

  /** Call it once the node replicates. */
  public void start() {
    loop.start();
    ValueSweep sweep = new ValueSweep(store, replicator.chunks(), this::awaitWork);
    JobThread.repeat(sweeper, "deleting large values", SWEEP, SWEEP, sweep::round);
  }

  private void awaitWork() {
    var unused = replicator.between(() -> {}).toCompletableFuture().join();
    keeper.awaitIdle();
  }

  private long step() throws InterruptedException {
    if (System.nanoTime() - nextRoundNanos >= 0 || keeper.lagsFar()) {
      nextRoundNanos = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(ROUND_MILLIS);
      keeper.maintain(store::sync);
      replicator
          .progress()
          .flatMap(origin -> keeper.dueFence(origin.epoch()))
          .ifPresent(replicator::propose);
      gather = hasReaders() ? Duration.ZERO : UNREAD_GATHER;
    }
    long committed = raft.committed(LogId.ORDER);
    boolean applied = keeper.step(replicator.state().position());
    boolean current = keeper.position().orElse(committed) >= committed;
    if (current || !applied) {
      Thread.sleep(GATHER_MILLIS); // what comes meanwhile shares a transaction
    }
    return applied && !current ? 0 : ROUND_MILLIS;
  }

  @Override
  public void advanced() {
    loop.wake();
  }

  public MirrorView view() {
    return keeper.view();
  }

  /** See {@link MirrorUses#passed}. */
  public void onFence(BiConsumer<Fence, Path> watcher) {
    onFence = watcher;
  }

  /** See {@link MirrorKeeper#distrust}. */
  public void distrust(String why) {
    keeper.distrust(why);
  }

  /** A snapshot of the mirror, if there is one at this position or later. */
  public Optional<SqliteSnapshot> snapshot(long position, Path target) throws IOException {
    Optional<MirrorView.Ready> found =
        view().ready().filter(ready -> hasReaders() && ready.span().newest() >= position);
    return found.isEmpty()
        ? Optional.empty()
        : Optional.of(Mirror.snapshot(found.get().file(), target));
  }

  /** Why this node is not ready; empty if it has the mirror that it needs. */
  public Optional<String> state() {
    return keeper
        .lack()
        .map(lack -> "this node applies no rows: " + lack.why())
        .or(keeper::refusal);
  }

  /** What a ready node tells, too. */
  public List<String> warnings() {
    String waiting = view().waiting();
    return !waiting.isEmpty() && !config.feed().enabled() && rollsBackAlone()
        ? List.of("after a failover, this node needs the other server to return: " + waiting)
        : List.of();
  }

  /** Whether this server and the witnesses are a majority, while another may be the primary. */
  private boolean rollsBackAlone() {
    int witnesses = raft.witnesses().size();
    return witnesses > 0
        && replicator.state().writers().hasPrimary()
        && raft.servers().size() > 1
        && 2 * (witnesses + 1) > raft.status().get(0).voters().size();
  }

  @Override
  public Optional<SpoolLimits> spool() {
    return Optional.of(config.feed())
        .filter(FeedConfig::enabled)
        .map(feed -> new SpoolLimits(feed.mostBytes(), feed.mostAge()));
  }

  @Override
  public boolean hasReaders() {
    return config.feed().enabled() || rollsBackAlone();
  }

  @Override
  public boolean awaitsSnapshot() {
    return replicator.snapshotNeeded().isPresent();
  }

  @Override
  public boolean accepts(Path mirror) {
    return config
        .replication()
        .versionDependent()
        .filter(replicate -> VersionPolicy.contradicts(mirror, replicate))
        .isEmpty();
  }

  @Override
  public void passed(Fence fence, Path mirror) {
    onFence.accept(fence, mirror);
  }

  @Override
  public void close() {
    sweeper.shutdownNow();
    loop.close();
    keeper.close();
  }
}
