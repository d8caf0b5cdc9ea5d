package dev.marmot.node.control.handler;

import dev.marmot.node.cluster.start.Version;
import dev.marmot.node.control.metrics.Meters;
import dev.marmot.proto.v1.NodeSummary;
import dev.marmot.raft.LogStatus;
import dev.marmot.sqlite.FileInDoubtException;
import dev.marmot.sqlite.KeptCounts;
import dev.marmot.sqlite.machine.store.SqliteReplicaStore;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/** What this node tells the others of itself. Thread-safe. */
final class SummaryHandler {
  /** Everybody asks once a second at most. */
  private static final long FRESH_NANOS = TimeUnit.MILLISECONDS.toNanos(800);

  /** For the size of the raft logs, the folder of each is read. */
  private static final long FRESH_SIZE_NANOS = TimeUnit.SECONDS.toNanos(10);

  private static final int MAX_WARNINGS = 20;
  private static final int MAX_WARNING_LENGTH = 1_000;

  private final NodeParts node;
  private final NodeHealth health;
  private final Meters meters;
  private NodeSummary newest = NodeSummary.getDefaultInstance();
  private long madeNanos;
  private long measuredNanos;
  private List<String> fileWarnings = List.of();
  private long fileReadNanos = System.nanoTime() - FRESH_SIZE_NANOS;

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
    return newest.toBuilder().setDrained(node.raft().isDrained()).build();
  }

  private long raftBytes(long now) {
    if (newest.getRaftBytes() > 0 && now - measuredNanos < FRESH_SIZE_NANOS) {
      return newest.getRaftBytes();
    }
    measuredNanos = now;
    return node.raft().status().stream().map(LogStatus::log).mapToLong(node.raft()::bytes).sum();
  }

  /** These take several queries, so they are refreshed as seldom as the sizes. */
  private List<String> fileWarnings(long now) {
    if (now - fileReadNanos >= FRESH_SIZE_NANOS) {
      fileWarnings = node.store().warnings();
      fileReadNanos = now;
    }
    return fileWarnings;
  }

  /** Bounds what travels to every member each second. */
  static List<String> abridged(List<String> warnings) {
    List<String> kept = new ArrayList<>();
    for (String warning : warnings.subList(0, Math.min(warnings.size(), MAX_WARNINGS))) {
      kept.add(
          warning.length() > MAX_WARNING_LENGTH
              ? warning.substring(0, MAX_WARNING_LENGTH) + "..."
              : warning);
    }
    if (warnings.size() > MAX_WARNINGS) {
      kept.add(
          "%d more; run `marmot status` on that node".formatted(warnings.size() - MAX_WARNINGS));
    }
    return kept;
  }

  private NodeSummary make(long now) {
    Path database = node.config().database();
    Path wal = database.resolveSibling(database.getFileName() + "-wal");
    NodeSummary.Builder summary =
        NodeSummary.newBuilder()
            .setState(health.state().name())
            .setVersion(Version.current())
            .setUptimeSeconds(TimeUnit.NANOSECONDS.toSeconds(health.uptimeNanos()))
            .setUptimeMillis(TimeUnit.NANOSECONDS.toMillis(health.uptimeNanos()))
            .setRole(node.primaries().view().role().name())
            .setCapturedRows(meters.capturedRows())
            .setAppliedRows(node.replicator().appliedRows())
            .setDelayMedianMillis(meters.recentDelay(0.5))
            .setDelay99Millis(meters.recentDelay(0.99))
            .setLongestApplyMillis(node.replicator().counts().longestMillis())
            .setRaftBytes(raftBytes(now))
            .setDatabaseBytes(database.toFile().length() + wal.toFile().length());
    node.served().describe(summary);
    List<String> reasons = health.reasons();
    reasons.stream().findFirst().ifPresent(summary::setProblem);
    try {
      SqliteReplicaStore store = node.store();
      KeptCounts counts = store.kept().counts();
      summary
          .setPendingChanges(store.pendingChanges(node.replicator().state().newestOwnSeq()))
          .setConflicts(counts.conflicts())
          .setHeldRows(counts.held());
      List<String> standing = health.standing();
      if (reasons.isEmpty()) {
        standing.stream().findFirst().ifPresent(summary::setProblem);
      }
      summary.addAllWarnings(
          abridged(
              Stream.of(
                      standing,
                      store.kept().removedRows().warnings(),
                      fileWarnings(now),
                      health.noted())
                  .flatMap(List::stream)
                  .toList()));
    } catch (FileInDoubtException e) {
      summary.setProblem(String.valueOf(e.getMessage()));
    }
    return summary.build();
  }
}
