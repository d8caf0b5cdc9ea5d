package dev.marmot.node.backup.restore;

import dev.marmot.node.cluster.identity.NodeDirectory;
import dev.marmot.node.common.calls.CallHandlers;
import dev.marmot.node.common.runtime.LongWork;
import dev.marmot.node.common.runtime.SingleJob;
import dev.marmot.node.control.ControlException;
import dev.marmot.node.control.ControlException.Kind;
import dev.marmot.node.failover.maintenance.ApplicationControl;
import dev.marmot.node.failover.primary.WriterRole;
import dev.marmot.proto.v1.ApplicationReport;
import dev.marmot.proto.v1.ControlGrpc;
import dev.marmot.proto.v1.DataChanges;
import dev.marmot.proto.v1.RestoreReply;
import dev.marmot.proto.v1.RestoreRequest;
import dev.marmot.proto.v1.RestoreState;
import dev.marmot.proto.v1.UndoRequest;
import dev.marmot.raft.Failures;
import dev.marmot.raft.NodeId;
import dev.marmot.raft.PeerHandler;
import dev.marmot.raft.PeerMethod;
import dev.marmot.raft.file.FileTrees;
import dev.marmot.sqlite.FileFaults;
import io.grpc.MethodDescriptor;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Answers {@code marmot restore} and {@code marmot aside}, one call at a time. Thread-safe. */
public final class RestoreCalls implements AutoCloseable {
  /** For so long a caller waits for a restore. */
  public static final Duration LONGEST = Duration.ofDays(1);

  private static final PeerMethod<UndoRequest, RestoreReply> UNDO =
      new PeerMethod<>("undo-restore", UndoRequest.parser(), RestoreReply.parser());
  private static final Logger log = LoggerFactory.getLogger(RestoreCalls.class);
  private static final Duration PREVIEW = Duration.ofMinutes(15);

  private final RestoreParts node;
  private final LongWork work;
  private final SingleJob job;
  private final FormerData aside;
  private final Path scratch;
  private volatile Optional<Plan> previewed = Optional.empty();
  private volatile boolean restoring;

  /** What a dry run has shown, and what does it. */
  private record Plan(RestoreReply shown, Action action) {}

  private interface Action {
    RestoreReply run(RestoreRequest confirmed, LongWork.Task task)
        throws IOException, InterruptedException;
  }

  private interface Step<T> {
    T run(LongWork.Task task) throws IOException, InterruptedException;
  }

  public RestoreCalls(RestoreParts node, LongWork work) throws IOException {
    this.node = node;
    this.work = work;
    this.job =
        new SingleJob(
            node.config().self() + "-restore",
            "do this now",
            "a restore or a comparison is running");
    this.aside = new FormerData(node);
    this.scratch = node.config().raft().directory().resolve("restore");
    discardPreview();
  }

  /** What a node answers to the others. */
  public static Map<String, PeerHandler> handlers(CompletableFuture<RestoreCalls> later) {
    return Map.ofEntries(
        UNDO.by(
            undo ->
                later.thenCompose(
                    calls ->
                        calls.restore(
                            RestoreRequest.newBuilder()
                                .setUndo(true)
                                .setDryRun(undo.getDryRun())
                                .build()))));
  }

  public void addTo(CallHandlers handlers) {
    handlers
        .on(ControlGrpc.getRestoreMethod(), this::restore)
        .atOnce(ControlGrpc.getAsideMethod(), request -> aside.list())
        .on(
            ControlGrpc.getCompareAsideMethod(),
            request ->
                run(
                    ControlGrpc.getCompareAsideMethod(),
                    task ->
                        node.data()
                            .compareAside(aside.find(request.getName()), emptyScratch(), task)))
        .on(
            ControlGrpc.getClearAsideMethod(),
            request ->
                run(ControlGrpc.getClearAsideMethod(), task -> aside.clear(request.getName())));
  }

  /** Whether this node holds the application for a restore. */
  public boolean isRestoring() {
    return restoring;
  }

  private CompletionStage<RestoreReply> restore(RestoreRequest request) {
    return run(
        ControlGrpc.getRestoreMethod(),
        task -> {
          if (request.getAcknowledge()) {
            return acknowledge();
          }
          Plan plan =
              request.getPreview().isEmpty()
                  ? plan(request, task)
                  : previewed
                      .filter(it -> it.shown().getPreview().equals(request.getPreview()))
                      .orElseThrow(
                          () ->
                              RestoreSource.invalid("the preview has expired; repeat the command"));
          previewed = Optional.empty();
          if (plan.shown().getPreview().isEmpty()) {
            return plan.shown();
          } else if (request.getDryRun()) {
            keepForAWhile(plan);
            return plan.shown();
          }
          RestoreReply done = plan.action().run(request, task);
          return plan.shown().toBuilder()
              .clearPreview()
              .setKept(done.getKept())
              .addAllWarnings(
                  done.getWarningsList().stream()
                      .distinct()
                      .filter(it -> !plan.shown().getWarningsList().contains(it))
                      .toList())
              .build();
        });
  }

  private RestoreReply acknowledge() {
    RestoreState state = node.maintenance().read().getRestore();
    if (state.getPhase() == RestoreState.Phase.DONE && !state.getUnacknowledged().isEmpty()) {
      node.maintenance().advance(state, RestoreState.Builder::clearUnacknowledged);
    }
    return RestoreReply.getDefaultInstance();
  }

  private void keepForAWhile(Plan plan) {
    previewed = Optional.of(plan);
    CompletableFuture.delayedExecutor(PREVIEW.toSeconds(), TimeUnit.SECONDS)
        .execute(
            () -> {
              var unused =
                  run(
                      ControlGrpc.getRestoreMethod(),
                      task -> previewed = previewed.filter(it -> !it.equals(plan)));
            });
  }

  private Plan plan(RestoreRequest request, LongWork.Task task)
      throws IOException, InterruptedException {
    Path folder = emptyScratch();
    RestoreState state = node.maintenance().read().getRestore();
    Map<NodeId, ApplicationReport> servers = node.applications().reports();
    ApplicationControl.requireNoRestore(servers);
    RestoreReply.Builder shown =
        RestoreReply.newBuilder()
            .setCluster(node.config().cluster())
            .setNode(node.self())
            .setPreview(UUID.randomUUID().toString());
    Optional<Plan> special =
        request.getUndo() ? undoWithoutBackup(request, state, shown, task) : Optional.empty();
    if (special.isPresent()) {
      return special.get();
    } else if (node.primaries().view().role() == WriterRole.STANDBY
        && !node.primaries().isEligible()) {
      throw RestoreSource.invalid(
          "this node cannot become the primary; ask one that can, see `marmot primary`");
    }
    long present = node.catchUp(servers.keySet(), task);
    Restorable.Staged staged =
        request.getUndo()
            ? node.data().stage(aside.find(state.getKept()), List.of(), folder)
            : new RestoreSource(node, request, folder, task).stage(present);
    checkInterrupted(state, staged, servers.keySet());
    Restorable.Preview preview = node.data().preview(staged, task);
    describe(preview, request.getUndo(), shown);
    shown.addAllWarnings(node.applications().silent(servers.keySet()));
    if (shown.getChanges().equals(DataChanges.getDefaultInstance())
        && state.getPhase() == RestoreState.Phase.DONE
        && state.getPosition() <= present) {
      // Rows that are left out need no confirmation either: a script has no terminal to give it.
      return new Plan(
          shown.clearPreview().build(), (confirmed, later) -> RestoreReply.getDefaultInstance());
    }
    if (!ApplicationControl.isSupervised(servers)) {
      shown.addWarnings("Marmot does not run the application, so stop it yourself for the restore");
    }
    if (!request.getUndo() && ClusterRestore.continuesLast(state, staged)) {
      shown.addWarnings(
          "the command of the last restore was interrupted, so `marmot restore --undo` will return to the state before that one");
    }
    return new Plan(
        shown.build(),
        (confirmed, later) -> {
          restoring = true;
          try {
            return new ClusterRestore(node, preview, state, request.getUndo(), later)
                .run(folder, confirmed.getWillAcknowledge());
          } finally {
            restoring = false;
          }
        });
  }

  private void describe(Restorable.Preview preview, boolean undo, RestoreReply.Builder shown)
      throws IOException {
    Restorable.Staged staged = preview.staged();
    shown
        .setSource((undo ? "the state before the last restore, " : "") + staged.description())
        .setTimeMillis(staged.time().map(Instant::toEpochMilli).orElse(0L))
        .setChanges(preview.changes())
        .addAllWarnings(otherCluster(staged))
        .addAllWarnings(staged.warnings())
        .addAllWarnings(preview.warnings());
  }

  private List<String> otherCluster(Restorable.Staged staged) throws IOException {
    return NodeDirectory.readOnly(node.config().raft().directory())
        .identity()
        .filter(
            own ->
                !staged.cluster().isEmpty()
                    && !own.getCluster().equals(staged.cluster())
                    && !own.getFormerList().contains(staged.cluster()))
        .map(
            own ->
                "ANOTHER CLUSTER made this backup: its id is %s, and that of %s is %s; check the backup and --cluster"
                    .formatted(staged.cluster(), own.getClusterName(), own.getCluster()))
        .stream()
        .toList();
  }

  /** Empty if this node's own backup undoes the last restore. */
  private Optional<Plan> undoWithoutBackup(
      RestoreRequest request, RestoreState state, RestoreReply.Builder shown, LongWork.Task task) {
    if (!request.toBuilder()
        .clearUndo()
        .clearDryRun()
        .build()
        .equals(RestoreRequest.getDefaultInstance())) {
      throw RestoreSource.invalid("--undo takes no source, moment, key or path");
    } else if (state.getPhase() == RestoreState.Phase.HOLDING && !state.getUndo()) {
      return Optional.of(
          new Plan(
              shown
                  .setSource("the present data, which the interrupted restore has not changed")
                  .build(),
              (confirmed, later) -> {
                node.maintenance()
                    .advance(
                        state,
                        next -> next.setPhase(RestoreState.Phase.DONE).clearKeptBy().clearKept());
                return RestoreReply.getDefaultInstance();
              }));
    } else if (state.getKeptBy() == 0) {
      throw RestoreSource.invalid("there is no restore to undo; `marmot aside` lists older states");
    }
    return Optional.of(state.getKeptBy())
        .filter(keeper -> keeper != node.self())
        .map(
            keeper ->
                new Plan(
                    undoOn(keeper, true, task),
                    (confirmed, later) -> undoOn(keeper, false, later)));
  }

  private RestoreReply undoOn(int keeper, boolean dry, LongWork.Task task) {
    task.step("waiting for node " + keeper);
    try {
      return task.await(
          UNDO.call(
              node.raft().to(new NodeId(keeper)),
              UndoRequest.newBuilder().setDryRun(dry).build(),
              LONGEST));
    } catch (CompletionException e) {
      throw new ControlException(
          dry ? Kind.FAILED : Kind.UNKNOWN_OUTCOME,
          "cannot undo the restore on node %d, which has the state before it: %s; if that node is lost, restore a moment before the restore"
              .formatted(keeper, Failures.reason(e)),
          e);
    }
  }

  /** Only a restore that replaces all that an interrupted one has touched may end its hold. */
  private void checkInterrupted(
      RestoreState state, Restorable.Staged staged, Set<NodeId> answering) {
    if (state.getPhase() != RestoreState.Phase.CHANGING) {
      return;
    }
    NodeId restorer = new NodeId(state.getNode());
    if (!Set.copyOf(state.getPathsList()).equals(Set.copyOf(staged.paths()))) {
      throw RestoreSource.invalid(
          "a restore of %s was interrupted; first repeat it, or run `marmot restore --undo`"
              .formatted(
                  state.getPathsCount() == 0
                      ? "all data"
                      : String.join(", ", state.getPathsList())));
    } else if (node.primaries().view().role() == WriterRole.WRITER
        && !answering.contains(restorer)
        && node.raft().name(restorer).isPresent()) {
      throw new ControlException(
          Kind.UNAVAILABLE,
          "cannot restore: node %d may have unsent rows of an interrupted restore; start or remove it"
              .formatted(state.getNode()));
    }
  }

  private <T> CompletionStage<T> run(MethodDescriptor<?, ?> call, Step<T> step) {
    return job.run(
        () -> {
          try (LongWork.Task task = work.begin(call)) {
            return step.run(task);
          } catch (IOException e) {
            throw new ControlException(Kind.FAILED, reason(e), e);
          } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new ControlException(
                Kind.UNKNOWN_OUTCOME,
                "cannot finish: this node is stopping; repeat the command",
                e);
          } finally {
            freeScratch();
          }
        });
  }

  static String reason(Exception failure) {
    return Failures.root(failure) instanceof FileSystemException file
        ? FileFaults.advice(file)
        : Failures.reason(failure);
  }

  private void freeScratch() {
    try {
      if (previewed.isEmpty()) {
        discardPreview();
      }
    } catch (IOException e) {
      log.atWarn().addKeyValue("path", scratch).setCause(e).log("not deleted");
    }
  }

  private Path emptyScratch() throws IOException {
    discardPreview();
    return Files.createDirectory(scratch);
  }

  private void discardPreview() throws IOException {
    previewed = Optional.empty();
    if (Files.exists(scratch)) {
      FileTrees.delete(scratch);
    }
  }

  @Override
  public void close() {
    job.close();
  }
}
