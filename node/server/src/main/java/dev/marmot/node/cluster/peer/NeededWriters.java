package dev.marmot.node.cluster.peer;

import dev.marmot.proto.v1.OldestBase;
import dev.marmot.raft.NodeId;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;

/**
 * The oldest base that a change set of any member can still have
 * (docs/internals/conflicts.md#lagging-nodes). Confined to one thread.
 */
final class NeededWriters {
  private final Map<NodeId, Long> bases = new HashMap<>();

  /** Reports that hold only once this node has applied as much as their sender. */
  private final Map<NodeId, OldestBase> waiting = new HashMap<>();

  /** A waiting report is not replaced: a node that always lags would never reach one. */
  void reported(NodeId member, OldestBase report) {
    waiting.putIfAbsent(member, report);
  }

  /**
   * The oldest base; -1 while a member has not reported.
   *
   * @param position up to which this node has applied the order log
   */
  long oldest(Collection<NodeId> members, long position) {
    waiting.forEach(
        (member, report) -> {
          if (report.getPosition() <= position) {
            bases.put(member, report.getBase());
          }
        });
    waiting.values().removeIf(report -> report.getPosition() <= position);
    return members.stream().mapToLong(member -> bases.getOrDefault(member, -1L)).min().orElse(-1);
  }
}
