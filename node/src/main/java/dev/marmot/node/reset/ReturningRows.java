package dev.marmot.node.reset;

import dev.marmot.node.identity.NodeDirectory;
import dev.marmot.node.identity.ResetNote;
import dev.marmot.node.replication.Replicator;
import dev.marmot.raft.JobThread;
import dev.marmot.raft.NodeId;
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
 * After a reset to the file: once this node has the rows of the cluster, writes those of the file
 * over them. Thread-safe.
 */
public final class ReturningRows implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(ReturningRows.class);
  private static final Duration LOOK = Duration.ofMillis(100);

  private final NodeDirectory directory;
  private final Replicator replicator;
  private final SqliteReplicaStore store;
  private final ScheduledExecutorService thread;
  private volatile Optional<Path> copy;

  public ReturningRows(
      NodeId self, NodeDirectory directory, Replicator replicator, SqliteReplicaStore store)
      throws IOException {
    this.directory = directory;
    this.replicator = replicator;
    this.store = store;
    this.copy = directory.reset().flatMap(ResetNote::copy);
    this.thread = JobThread.open(self + "-returning-rows");
  }

  public void start() {
    if (copy.isPresent()) {
      JobThread.repeat(thread, "bringing rows back", Duration.ZERO, LOOK, this::look);
    }
  }

  /** What this node is about to do; empty when nothing. */
  public Optional<String> state() {
    return copy.map(path -> "is about to write the rows of " + path + " over those of the cluster");
  }

  private void look() {
    if (copy.isEmpty() || replicator.snapshotNeeded().isPresent()) {
      return;
    }
    try {
      var unused = replicator.between(() -> write(copy.get())).toCompletableFuture().join();
      copy = Optional.empty();
      thread.shutdown();
    } catch (RuntimeException e) {
      log.atWarn().setCause(e).log("rows not written yet, trying again");
    }
  }

  private void write(Path from) {
    Map<String, Long> rows = store.restore(SqliteSnapshot.ofCopy(from), false);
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
