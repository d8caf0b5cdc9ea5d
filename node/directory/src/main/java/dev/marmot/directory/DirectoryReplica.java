package dev.marmot.directory;

import com.google.protobuf.ByteString;
import com.google.protobuf.Empty;
import dev.marmot.proto.v1.DataChanges;
import dev.marmot.proto.v1.DirectoryBlocksReply;
import dev.marmot.proto.v1.DirectoryBlocksRequest;
import dev.marmot.proto.v1.DirectoryCheck;
import dev.marmot.proto.v1.DirectoryComparison;
import dev.marmot.proto.v1.DirectoryReport;
import dev.marmot.proto.v1.DirectoryState;
import dev.marmot.proto.v1.DirectoryStatus;
import dev.marmot.proto.v1.StageRequest;
import dev.marmot.raft.Floor;
import dev.marmot.raft.LogId;
import dev.marmot.raft.LogPosition;
import dev.marmot.raft.OrderedLogs;
import dev.marmot.raft.PeerHandler;
import dev.marmot.raft.PeerMethod;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * One node's copy of the replicated directory. Thread-safe; {@link #step} belongs to one thread,
 * which alone opens the application's files.
 */
public final class DirectoryReplica implements OrderedLogs.Listener, Closeable {
  private static final long STATUS_MILLIS = 5_000;
  private static final int MOST_WARNINGS = 20;
  private static final int COSTLIEST_PATHS = 10;
  static final String MANIFEST = "manifest.db";
  private static final Duration VERIFY = Duration.ofHours(6);

  private final DirectoryOptions options;
  private final Runnable wake;
  private final PinnedFolders folders = new PinnedFolders();
  private final FileTree tree;
  private final Manifest manifest;
  private final long appliedAtStart;
  private final TreeWatcher watcher;
  private final UnseenFiles aside;
  private final Owners owners;
  private final FormerExclusions formerlyExcluded;
  private final WorkCounts counts = new WorkCounts();
  private final MissedWrites missed = new MissedWrites();
  private final LogRetention retention = new LogRetention();
  private final Queue<Runnable> requests = new ConcurrentLinkedQueue<>();
  private final Queue<Awaited> awaited = new ConcurrentLinkedQueue<>();

  private volatile @Nullable DirectoryHost host;
  private volatile Optional<Primary> primary = Optional.empty();
  private volatile DirectoryView view;
  private volatile DirectoryReport report = DirectoryReport.getDefaultInstance();

  // Confined to the thread of the steps.
  private @Nullable Roles roles;
  private @Nullable ManifestExport export;
  private @Nullable Verification verification;
  private List<String> nearLimits = List.of();
  private long statusAt;
  private long countedAt = Long.MIN_VALUE;

  private record Awaited(long position, CompletableFuture<Long> reached) {}

  /** What runs between two steps. */
  @FunctionalInterface
  private interface Request<T> {
    T answer() throws IOException;
  }

  /**
   * Opens the manifest; changes no file of the application.
   *
   * @param wake asks for a step; must not block
   */
  public DirectoryReplica(DirectoryOptions options, Runnable wake) throws IOException {
    this.options = options;
    this.wake = wake;
    this.tree = new FileTree(options.root(), options.excluded(), Optional.of(folders));
    this.manifest = new Manifest(Files.createDirectories(options.home()).resolve(MANIFEST));
    this.appliedAtStart = manifest.state().getPosition();
    this.watcher = new TreeWatcher(tree, manifest);
    this.owners = new Owners(options.home());
    this.formerlyExcluded = new FormerExclusions(tree, options);
    this.aside = new UnseenFiles(tree, options.home());
    Optional<String> starting = Optional.of("it is checking its files");
    this.view =
        new DirectoryView(
            manifest.state(),
            -1,
            false,
            false,
            starting,
            Optional.empty(),
            Optional.empty(),
            starting,
            List.of(),
            DirectoryStatus.newBuilder()
                .setPath(options.root().toString())
                .setRaftDirectory(options.home().toString())
                .build());
  }

  @Override
  public long appliedAtStart() {
    return appliedAtStart;
  }

  /** The Raft logs are open; the next step begins to replicate. */
  public void start(DirectoryHost node) {
    host = node;
    wake.run();
  }

  /** What this node answers to the others. */
  public Map<String, PeerHandler> handlers() {
    return Map.ofEntries(
        DirectoryCalls.REPORT.atOnce(request -> report),
        DirectoryCalls.BLOCKS.by(this::blocks),
        DirectoryCalls.STAGE.by(request -> ask(() -> stage(request))),
        DirectoryCalls.MANIFEST.by(
            request -> ask(() -> Objects.requireNonNull(export).give(request))),
        DirectoryCalls.COMPARE.by(
            request ->
                compareAsPrimary(true)
                    .thenApply(
                        position ->
                            DirectoryComparison.newBuilder().setPosition(position).build())),
        DirectoryCalls.VERIFY.by(
            request -> ask(this::beginVerification).thenCompose(Verification::result)));
  }

  /**
   * Like {@link #flush}, but a primary first compares what its fast paths have skipped.
   *
   * @param allFiles whether to look at the stamps of all files too, not only at databases
   */
  public CompletableFuture<Long> compareAsPrimary(boolean allFiles) {
    return ask(() -> primary.map(it -> it.compare(allFiles)))
        .thenCompose(begun -> begun.orElseGet(this::flush));
  }

  /** Has the primary do that for all files, and completes when this node has the result. */
  public CompletableFuture<Long> compareOnPrimary(Duration limit) {
    int node = view.state().getPrimary();
    return node == options.self() || node == 0
        ? compareAsPrimary(true)
        : DirectoryCalls.COMPARE
            .call(Objects.requireNonNull(host).to(node), Empty.getDefaultInstance(), limit)
            .thenCompose(reply -> reached(reply.getPosition()));
  }

  private CompletableFuture<DirectoryBlocksReply> blocks(DirectoryBlocksRequest request) {
    return ask(() -> BlockFetcher.give(tree, request));
  }

  private Empty stage(StageRequest request) throws IOException {
    Objects.requireNonNull(roles).stage(request);
    return Empty.getDefaultInstance();
  }

  /** The lowest position after which {@link #cutsAfter} reads all blocks. Call once started. */
  public long oldestPosition() {
    long logged = retention.needed(Objects.requireNonNull(host).logs());
    long staged = view.state().getLastStaged();
    return staged == 0 ? logged : Math.max(logged, staged);
  }

  /** Call once it has started. */
  public CutCursor cutsAfter(long position) {
    return new CutCursor(Objects.requireNonNull(host).logs(), retention, position);
  }

  /**
   * Begins a backup in an empty file, of all that this node knows to be committed. Call once the
   * cluster has files.
   */
  public OnlineBackup backUp(Path file) throws IOException {
    CutCursor cuts = cutsAfter(-1);
    try {
      return new OnlineBackup(
          BackupFile.begin(file, options.home().resolve(MANIFEST)),
          cuts,
          Objects.requireNonNull(host).logs().committed(LogId.ORDER),
          this::blocks);
    } catch (IOException | RuntimeException e) {
      cuts.close();
      throw e;
    }
  }

  /** Compares a backup with the last cut. */
  public BackupDifference compare(Path backup, PathScope scope) throws IOException {
    return BackupDifference.find(
        backup, options.home().resolve(MANIFEST), path -> !options.excluded().match(path), scope);
  }

  /** The same for a folder that was set aside. */
  public DataChanges compareAside(Path folder) throws IOException {
    try (Manifest committed = manifest.committedView()) {
      return FormerFolders.compare(folder, committed);
    }
  }

  /**
   * Each call of the result writes some files of a backup, and says whether that was all. It fails
   * unless this node has been the primary all along.
   */
  public Supplier<CompletableFuture<Boolean>> restore(BackupDifference difference) {
    Optional<Primary> then = primary;
    BackupWriter writer = new BackupWriter(difference, tree, owners);
    return () ->
        ask(
            () -> {
              if (then.isEmpty() || !then.equals(primary)) {
                throw new IOException("this node is no longer the primary");
              }
              return writer.step();
            });
  }

  /** Judges the differences that remain after such a restore. */
  public CompletableFuture<RestoredFiles.Differing> check(
      BackupDifference restored, BackupDifference now) {
    return ask(() -> new RestoredFiles(restored, tree).judge(now));
  }

  private <T> CompletableFuture<T> ask(Request<T> request) {
    CompletableFuture<T> answer = new CompletableFuture<>();
    requests.add(
        () -> {
          try {
            answer.complete(request.answer());
          } catch (FileSystemException e) {
            answer.completeExceptionally(new IOException(describe(e), e));
          } catch (IOException | RuntimeException e) {
            answer.completeExceptionally(e);
          }
        });
    wake.run();
    return answer;
  }

  /**
   * Does what can be done now.
   *
   * @return after how many milliseconds to step again, unless woken before
   * @throws IllegalStateException with a message for the operator; a later step tries again
   */
  public long step() {
    DirectoryHost node = host;
    if (node == null) {
      return Long.MAX_VALUE;
    }
    if (roles == null) {
      ReplicaParts parts =
          new ReplicaParts(
              options,
              node,
              tree,
              manifest,
              watcher,
              owners,
              formerlyExcluded,
              counts,
              missed,
              retention,
              wake);
      roles = new Roles(parts, aside);
      export = new ManifestExport(parts);
    }
    try {
      return step(roles, Objects.requireNonNull(export));
    } catch (IOException | RuntimeException e) {
      throw failed(roles, e);
    } finally {
      folders.release();
    }
  }

  private long step(Roles present, ManifestExport donor) throws IOException {
    for (Runnable request = requests.poll(); request != null; request = requests.poll()) {
      request.run();
    }
    if (verification != null) {
      present.verify(verification);
      verification = verification.result().isDone() ? null : verification;
    }
    long pause = present.step(!awaited.isEmpty());
    donor.expire();
    publish(present);
    return verification == null ? pause : Math.min(pause, 1);
  }

  private String describe(Exception failure) {
    String message = folders.named(String.valueOf(failure.getMessage()));
    return failure instanceof FileSystemException
        ? "%s (%s); check its disk and permissions"
            .formatted(message, failure.getClass().getSimpleName())
        : message;
  }

  private IllegalStateException failed(Roles present, Exception failure) {
    IllegalStateException thrown =
        new IllegalStateException(
            "cannot replicate %s: %s".formatted(options.root(), describe(failure)), failure);
    try {
      present.recover(failure);
      publish(present);
    } catch (IOException | RuntimeException e) {
      thrown.addSuppressed(e);
    }
    return thrown;
  }

  private void publish(Roles present) throws IOException {
    DirectoryView last = view;
    DirectoryState state = manifest.state();
    long position = present.isRestored() ? state.getPosition() : last.position();
    Optional<String> problem = present.problem();
    List<String> warnings = last.warnings();
    DirectoryStatus totals = last.totals();
    if (options.now() >= statusAt
        || missed.count() != totals.getMissedWrites()
        || !problem.equals(last.problem())
        || !present.shortage().equals(last.shortage())) {
      statusAt = options.now() + STATUS_MILLIS;

      if (countedAt != state.getCuts() || totals.getMissingBytes() > 0 || problem.isPresent()) {
        countedAt = state.getCuts();
        totals =
            manifest
                .totals()
                .setPath(totals.getPath())
                .setRaftDirectory(totals.getRaftDirectory())
                .build();
        nearLimits = DirectoryLimits.warnings(manifest);
      }
      aside.count(options.now());
      totals =
          totals.toBuilder()
              .setSetAsideBytes(aside.bytes())
              .setComparisonAgeMillis(present.primary().map(Primary::comparisonAge).orElse(0L))
              .setMissedWrites(missed.count())
              .clearCostliest()
              .addAllCostliest(counts.costliest(COSTLIEST_PATHS))
              .build();
      warnings =
          Stream.of(
                  aside.warning().stream(),
                  nearLimits.stream(),
                  present.warnings(),
                  tree.warnings())
              .flatMap(Function.identity())
              .limit(MOST_WARNINGS)
              .toList();
    }
    primary = present.primary();
    report = present.report();
    view =
        new DirectoryView(
            state,
            position,
            present.hasCaughtUp(),
            present.isServing(),
            present.obstacle(),
            present.fault(),
            present.shortage(),
            problem,
            warnings,
            counts.addedTo(totals));
    awaited.removeIf(
        one ->
            one.reached().isDone()
                || (one.position() <= position && one.reached().complete(position)));
  }

  /** Rises while a large change is read or sent, also within a step. */
  public long progress() {
    return counts.progress();
  }

  public DirectoryView view() {
    return view;
  }

  /**
   * Call before the application sees a request, and call the result once it has answered. That
   * completes with a position when everything in the directory is on a majority. It fails unless
   * this node has been the primary all along.
   */
  public Supplier<CompletableFuture<Long>> begin() {
    Optional<Primary> then = primary;
    return () ->
        then.map(Primary::confirm)
            .orElseGet(() -> CompletableFuture.failedFuture(Primary.notPrimary(options.self())));
  }

  /** Completes when this node has nothing left to send; at once on a standby. */
  public CompletableFuture<Long> flush() {
    return primary
        .map(Primary::confirm)
        .orElseGet(() -> CompletableFuture.completedFuture(view.state().getPosition()));
  }

  /** Completes when the files have reached a position; gives up after ten minutes. */
  public CompletableFuture<Long> reached(long position) {
    long now = view.position();
    if (now >= position) {
      return CompletableFuture.completedFuture(now);
    }
    CompletableFuture<Long> reached = new CompletableFuture<Long>().orTimeout(10, TimeUnit.MINUTES);
    awaited.add(new Awaited(position, reached));
    wake.run();
    return reached;
  }

  /** Lets a former primary's files count although they differ; false unless it waits for that. */
  public CompletableFuture<Boolean> keepOwnFiles() {
    return ask(() -> Objects.requireNonNull(roles).keepOwnFiles());
  }

  private Verification beginVerification() {
    if (manifest.state().getCuts() == 0 || view.fault().isPresent()) {
      throw new IllegalStateException(view.problem().orElse("it has no files yet"));
    } else if (verification == null) {
      verification = new Verification();
    }
    return verification;
  }

  /** Has a node read all its files again, and compare them with its manifest. */
  public static CompletableFuture<DirectoryCheck> verify(PeerMethod.Callee node) {
    return DirectoryCalls.VERIFY.call(node, Empty.getDefaultInstance(), VERIFY);
  }

  @Override
  public void committed(LogId log, LogPosition position, ByteString entry) {
    // A standby steps ten times a second anyway, and small cuts then share its transaction.
    if (primary.isPresent()
        || !awaited.isEmpty()
        || !log.isOrderLog()
        || !Pieces.isSmallCut(entry)) {
      wake.run();
    }
  }

  @Override
  public CompletionStage<Floor> behind(LogId log, Floor floor) {
    CompletableFuture<Floor> allowed = retention.behind(log, floor);
    wake.run();
    return allowed;
  }

  @Override
  public void skipped(LogId log, Floor floor) {
    wake.run();
  }

  /** Call after the last step. */
  @Override
  public void close() throws IOException {
    try (manifest;
        watcher) {
      if (roles != null) {
        roles.close();
        Objects.requireNonNull(export).close();
      }
    } finally {
      folders.release();
    }
  }
}
