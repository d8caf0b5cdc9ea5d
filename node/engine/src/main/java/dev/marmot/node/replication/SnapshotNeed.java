package dev.marmot.node.replication;

import dev.marmot.node.replication.order.Floors;
import dev.marmot.sqlite.ChecksumMismatchException;
import java.util.Optional;
import java.util.OptionalLong;

/** Whether a node needs a snapshot, and of which position. Pure functions. */
final class SnapshotNeed {
  private SnapshotNeed() {}

  /**
   * @param running empty before the protocol has started
   * @param position where the node stands
   */
  static OptionalLong of(ReplicationParts parts, Optional<Replication> running, long position) {
    long floors = running.map(replication -> Floors.needed(replication.logs())).orElse(-1L);
    OptionalLong rollback =
        running
            .map(replication -> replication.applier().fencing().snapshotNeeded())
            .orElse(OptionalLong.empty());
    long needed = Math.max(Math.max(floors, parts.skips().needed()), rollback.orElse(-1));
    if (parts.doubt().any()) {
      long migration =
          parts.doubt().mismatch().map(ChecksumMismatchException::position).orElse(position);
      return OptionalLong.of(Math.max(needed, Math.max(position, migration)));
    }
    return needed > position || rollback.isPresent()
        ? OptionalLong.of(needed)
        : OptionalLong.empty();
  }
}
