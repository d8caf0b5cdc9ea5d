package dev.marmot.node.backup.restore;

import dev.marmot.node.backup.save.BackupSource;
import dev.marmot.node.cluster.peer.PeerCalls;
import dev.marmot.node.common.runtime.LongWork;
import dev.marmot.node.common.units.Backoff;
import dev.marmot.node.control.ControlException;
import dev.marmot.node.control.ControlException.Kind;
import dev.marmot.node.failover.maintenance.ApplicationControl;
import dev.marmot.node.failover.primary.WriteAccess;
import dev.marmot.node.failover.primary.WriterRole;
import dev.marmot.proto.v1.ApplicationReport;
import dev.marmot.proto.v1.RestoreReply;
import dev.marmot.proto.v1.RestoreState;
import dev.marmot.raft.Failures;
import dev.marmot.raft.NodeId;
import dev.marmot.sqlite.file.db.WalSync;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.UnaryOperator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The part of a restore that changes the cluster. No data changes before a majority has recorded
 * the phase {@code CHANGING}, and that phase ends only after a majority has all changes. Confined
 * to one thread; used once.
 */
final class ClusterRestore {
  private static final Logger log = LoggerFactory.getLogger(ClusterRestore.class);
  private static final Duration TAKE_OVER = Duration.ofSeconds(30);
  private static final Duration STANDBYS = Duration.ofMinutes(10);
  private static final DateTimeFormatter NAME =
      DateTimeFormatter.ofPattern("uuuuMMdd'T'HHmmss.SSS'Z.db'", Locale.ROOT)
          .withZone(ZoneOffset.UTC);

  private final RestoreParts node;
  private final Restorable.Preview preview;
  private final Restorable.Staged staged;
  private final boolean undo;
  private final LongWork.Task task;
  private final RestoreReply.Builder reply = RestoreReply.newBuilder();
  private RestoreState state;
  private boolean alone;
  private Restorable.Differences differences = new Restorable.Differences(List.of(), List.of());

  /**
   * @param state as it was when the data was compared
   */
  ClusterRestore(
      RestoreParts node,
      Restorable.Preview preview,
      RestoreState state,
      boolean undo,
      LongWork.Task task) {
    this.node = node;
    this.preview = preview;
    this.staged = preview.staged();
    this.state = state;
    this.undo = undo;
    this.task = task;
  }

  /**
   * Whether an undo is to return to the state before the last restore: the operator may not know
   * that it has ended, and so repeats it.
   */
  static boolean continuesLast(RestoreState state, Restorable.Staged staged) {
    return !state.getKept().isEmpty()
        && state.getUnacknowledged().equals(state.getKept())
        && state.getKept().compareTo(NAME.format(Instant.now().minus(RestoreCalls.LONGEST))) > 0
        && Set.copyOf(state.getPathsList()).equals(Set.copyOf(staged.paths()));
  }

  /**
   * Returns what it has kept, and warnings.
   *
   * @param acknowledges whether the caller will say that the operator has seen the end
   */
  RestoreReply run(Path scratch, boolean acknowledges) throws IOException, InterruptedException {
    Optional<NodeId> primary = node.primaries().view().primary();
    advance(
        next ->
            next.setNode(node.self())
                .setUndo(undo)
                .setPhase(isChanging() ? RestoreState.Phase.CHANGING : RestoreState.Phase.HOLDING));
    try {
      long position = change(scratch, acknowledges);
      primary.ifPresent(this::handBack);
      advance(next -> next.setPhase(RestoreState.Phase.DONE).setPosition(position));
    } catch (IOException | RuntimeException e) {
      throw failed(e, primary);
    }
    log.atWarn()
        .addKeyValue("source", staged.description())
        .addKeyValue("kept", reply.getKept())
        .log("restored");
    if (!node.maintenance().refuses() && !node.applications().awaitHealthy()) {
      reply.addWarnings("the application is not healthy yet; see `marmot app logs`");
    }
    reportDifferences();
    return reply.addAllWarnings(node.maintenance().warnings()).build();
  }

  private void reportDifferences() {
    String undoing = undo ? "" : ", or run `marmot restore --undo`";
    String written = String.join(", ", differences.explained());
    if (!differences.unexplained().isEmpty()) {
      throw new ControlException(
          Kind.FAILED,
          "the restore has ended, but the data differs from the backup in %s, and no later write explains that; stop the application and repeat the command%s"
              .formatted(String.join(", ", differences.unexplained()), undoing));
    } else if (!written.isEmpty() && alone) {
      throw new ControlException(
          Kind.FAILED,
          "the restore has ended, but the data differs from the backup in %s; stop whatever else writes there and repeat the command%s"
              .formatted(written, undoing));
    } else if (!written.isEmpty()) {
      reply.addWarnings(
          "the application has written to %s during the restore, and those writes stay"
              .formatted(written));
    }
  }

  private long change(Path scratch, boolean acknowledges) throws IOException, InterruptedException {
    task.step("stopping the application");
    reply.addAllWarnings(node.applications().halt());
    takeOver();
    WriteAccess.Receipt receipt = node.primaries().beginOwn();
    Map<NodeId, ApplicationReport> servers = node.applications().reports();
    var unused = node.catchUp(servers.keySet(), task);
    if (undo && !state.getUndone().isEmpty()) {
      // The operator may not have seen the end of that one.
      reply.addWarnings(
          "an undo has begun before; to take that back, run on node %d: marmot restore %s"
              .formatted(state.getUndoneBy(), state.getUndone()));
    }
    if (!isChanging()) {
      keep(scratch);
    }
    advance(
        next ->
            next.setPhase(RestoreState.Phase.CHANGING)
                .setUnacknowledged(acknowledges && !undo ? next.getKept() : "")
                .clearPaths()
                .addAllPaths(staged.paths()));
    task.step("restoring");
    alone = servers.values().stream().noneMatch(it -> it.getState().isEmpty());
    try (Restorable.Written written = node.data().apply(preview, alone, task)) {
      long position = replicate(receipt);
      task.step("comparing the result with the backup");
      differences = written.check();
      return position;
    }
  }

  private long replicate(WriteAccess.Receipt receipt) {
    task.step("replicating the restored data");
    long position = task.await(receipt.confirm());
    reply.addAllWarnings(
        node.applications()
            .silent(
                ApplicationControl.ask(
                        node.applications().reports().keySet(),
                        other -> PeerCalls.await(node.raft(), other, position, STANDBYS))
                    .keySet()));
    return position;
  }

  /** An undo leaves its source on record, so that repeating it does not redo the restore. */
  private void keep(Path scratch) throws IOException, InterruptedException {
    String name = NAME.format(Instant.now());
    Path file = Files.createDirectories(node.keptFolder()).resolve(name);
    BackupSource.Copy copy = node.data().backups(staged, scratch).copy(Optional.empty(), task);
    try {
      var unused = copy.saving().saveAs(file, false);
    } finally {
      Files.deleteIfExists(copy.path());
    }
    Files.writeString(
        FormerData.description(file),
        undo
            ? "the state before an undo"
            : "the state before the restore of " + staged.description());
    WalSync.force(node.config().raft().directory());
    reply.setKept(file.toString());
    if (undo) {
      advance(next -> next.setUndoneBy(node.self()).setUndone(file.toString()));
    } else if (!continuesLast(state, staged)) {
      advance(next -> next.setKeptBy(node.self()).setKept(name).clearUndoneBy().clearUndone());
    }
  }

  /** The data is on this node, and only the primary may write. */
  private void takeOver() throws InterruptedException {
    long deadline = System.nanoTime() + TAKE_OVER.toNanos();
    Backoff backoff = new Backoff(Duration.ofSeconds(1));
    String obstacle = "this node does not accept writes";
    while (!node.primaries().view().serving()) {
      if (System.nanoTime() - deadline > 0) {
        throw new ControlException(Kind.UNAVAILABLE, obstacle);
      }
      task.step("becoming the primary");
      obstacle =
          node.primaries().view().role() == WriterRole.STANDBY
              ? move(node.self()).orElse(obstacle)
              : obstacle;
      backoff.pause();
    }
  }

  private void handBack(NodeId former) {
    if (former.value() != node.self()) {
      move(former.value()).ifPresent(reply::addWarnings);
    }
  }

  /** Returns why it has failed. */
  private Optional<String> move(int to) {
    return node.primaries()
        .move(to)
        .handle((done, failure) -> Optional.ofNullable(failure).map(Failures::reason))
        .toCompletableFuture()
        .join();
  }

  private ControlException failed(Exception cause, Optional<NodeId> primary) {
    String why = RestoreCalls.reason(cause);
    if (!isChanging()) {
      try {
        primary.ifPresent(this::handBack);
        advance(next -> next.setPhase(RestoreState.Phase.DONE));
        return new ControlException(
            Kind.FAILED, "cannot restore, and no data was changed: " + why, cause);
      } catch (ControlException e) {
        cause.addSuppressed(e);
      }
    }
    return new ControlException(
        Kind.UNKNOWN_OUTCOME,
        "cannot finish the restore: %s; the application waits until you repeat the command or run `marmot restore --undo`; `marmot app start --force` starts it on the data as it is"
            .formatted(why),
        cause);
  }

  private boolean isChanging() {
    return state.getPhase() == RestoreState.Phase.CHANGING;
  }

  private void advance(UnaryOperator<RestoreState.Builder> step) {
    state = node.maintenance().advance(state, step);
  }
}
