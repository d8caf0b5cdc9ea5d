package dev.marmot.node.reset;

import dev.marmot.node.identity.NodeDirectory;
import dev.marmot.node.identity.ResetNote;
import dev.marmot.node.replication.Replicator;
import dev.marmot.raft.Failures;
import dev.marmot.raft.JobThread;
import dev.marmot.raft.NodeId;
import dev.marmot.sqlite.backup.RestorePlan;
import dev.marmot.sqlite.backup.SchemaRestore;
import dev.marmot.sqlite.snapshot.SqliteSnapshot;
import dev.marmot.sqlite.store.SqliteReplicaStore;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ScheduledExecutorService;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * After a reset to the file: once this node has the schema and rows of the cluster, writes those of
 * the file over them. Both steps can be repeated after a crash. Thread-safe.
 */
public final class ReturningRows implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(ReturningRows.class);
  private static final Duration LOOK = Duration.ofMillis(100);
  private static final Duration AFTER_FAILURE = Duration.ofSeconds(10);

  private final NodeId self;
  private final Path database;
  private final NodeDirectory directory;
  private final Replicator replicator;
  private final SqliteReplicaStore store;
  private final ScheduledExecutorService thread;
  private volatile Optional<Path> copy;
  private volatile String failure = "";

  /** Confined to the thread. */
  private long dueNanos = System.nanoTime();

  public ReturningRows(
      NodeId self,
      Path database,
      NodeDirectory directory,
      Replicator replicator,
      SqliteReplicaStore store)
      throws IOException {
    this.self = self;
    this.database = database;
    this.directory = directory;
    this.replicator = replicator;
    this.store = store;
    this.copy = directory.reset().flatMap(ResetNote::copy);
    this.thread = JobThread.open(self + "-returning-rows");
  }

  public void start() {
    if (copy.isPresent()) {
      JobThread.repeat(thread, "restoring rows", Duration.ZERO, LOOK, this::look);
    }
  }

  /** What this node is about to do; empty when nothing. */
  public Optional<String> state() {
    return copy.map(
        path ->
            "is about to write the rows of "
                + path
                + " over those of the cluster"
                + (isStandby() ? " once it is the primary; see `marmot primary move`" : failure));
  }

  private boolean isStandby() {
    return !replicator.state().writers().mayWrite(self.value());
  }

  private void look() {
    if (copy.isEmpty() || System.nanoTime() - dueNanos < 0 || !hasCaughtUp() || isStandby()) {
      return;
    }
    try {
      var unused = replicator.between(() -> write(copy.get())).toCompletableFuture().join();
      copy = Optional.empty();
      thread.shutdown();
    } catch (RuntimeException e) {
      failure =
          ", and failed so far (%s); `marmot reset --to-cluster` cancels it"
              .formatted(Failures.reason(e));
      dueNanos = System.nanoTime() + AFTER_FAILURE.toNanos();
      log.atWarn().setCause(e).log("rows not written yet, retrying");
    }
  }

  /**
   * A snapshot may be some minutes old, and what follows it would undo the restore. The epoch of
   * this start is ordered behind everything that the cluster had committed before.
   */
  private boolean hasCaughtUp() {
    long applied = replicator.state().minEpochOf(self.value()); // the origin may know it earlier
    return replicator.snapshotNeeded().isEmpty()
        && replicator.progress().filter(it -> it.ready() && it.epoch() == applied).isPresent();
  }

  private void write(Path from) {
    SqliteSnapshot backup = SqliteSnapshot.ofCopy(from);
    Path former = from.resolveSibling(from.getFileName() + ".cluster");
    RestorePlan schema = SchemaRestore.run(database, backup, store.options().excluded(), former);
    if (!schema.changes().isEmpty()) {
      log.atWarn()
          .addKeyValue("changes", schema.changes())
          .addKeyValue("former", former)
          .log("schema of the copy restored");
    }
    Map<String, Long> rows = schema.rows(store.restore(backup, false));
    log.atWarn()
        .addKeyValue("copy", from)
        .addKeyValue("rows", rows)
        .log("rows of the copy written");
    try {
      directory.reset(Optional.empty());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public void close() {
    thread.shutdownNow();
  }
}
