package dev.marmot.node.control.handler;

import dev.marmot.node.metrics.Meters;
import dev.marmot.node.start.Version;
import dev.marmot.proto.v1.NodeSummary;
import dev.marmot.raft.LogStatus;
import dev.marmot.sqlite.FileInDoubtException;
import dev.marmot.sqlite.KeptCounts;
import dev.marmot.sqlite.store.SqliteReplicaStore;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** What this node tells the others of itself. Thread-safe. */
final class SummaryHandler {
  /** Everybody asks once a second at most. */
  private static final long FRESH_NANOS = TimeUnit.MILLISECONDS.toNanos(800);

  /** For the size of the raft logs, the folder of each is read. */
  private static final long FRESH_SIZE_NANOS = TimeUnit.SECONDS.toNanos(10);

  private final NodeParts node;
  private final NodeHealth health;
  private final Meters meters;
  private NodeSummary newest = NodeSummary.getDefaultInstance();
  private long madeNanos;
  private long measuredNanos;

  SummaryHandler(NodeParts node, NodeHealth health, Meters meters) {
    this.node = node;
    this.health = health;
    this.meters = meters;
  }

  synchronized NodeSummary summary() {
    long now = System.nanoTime();
    if (newest.getState().isEmpty() || now - madeNanos > FRESH_NANOS) {
      newest = make(now);
      madeNanos = now;
    }
    return newest;
  }

  private long raftBytes(long now) {
    if (newest.getRaftBytes() > 0 && now - measuredNanos < FRESH_SIZE_NANOS) {
      return newest.getRaftBytes();
    }
    measuredNanos = now;
    return node.raft().status().stream().map(LogStatus::log).mapToLong(node.raft()::bytes).sum();
  }

  private NodeSummary make(long now) {
    Path database = node.config().database();
    Path wal = database.resolveSibling(database.getFileName() + "-wal");
    NodeSummary.Builder summary =
        NodeSummary.newBuilder()
            .setState(health.state().name())
            .setVersion(Version.current())
            .setUptimeSeconds(TimeUnit.NANOSECONDS.toSeconds(health.uptimeNanos()))
            .setCapturedRows(meters.capturedRows())
            .setAppliedRows(node.replicator().appliedRows())
            .setDelayMedianMillis(meters.recentDelay(0.5))
            .setDelay99Millis(meters.recentDelay(0.99))
            .setLongestApplyMillis(node.replicator().counts().longestMillis())
            .setRaftBytes(raftBytes(now))
            .setDatabaseBytes(database.toFile().length() + wal.toFile().length());
    List<String> reasons = health.reasons();
    reasons.stream().findFirst().ifPresent(summary::setProblem);
    try {
      SqliteReplicaStore store = node.store();
      KeptCounts counts = store.kept().counts();
      summary
          .setPendingChanges(store.pendingChanges(node.replicator().state().newestOwnSeq()))
          .setConflicts(counts.conflicts())
          .setHeldRows(counts.held());
      if (reasons.isEmpty()) {
        health.standing().stream().findFirst().ifPresent(summary::setProblem);
      }
    } catch (FileInDoubtException e) {
      summary.setProblem(String.valueOf(e.getMessage()));
    }
    return summary.build();
  }
}
