package dev.marmot.node.simulation.cluster;

import java.util.EnumSet;
import java.util.Set;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;

/** What can go wrong in a schedule, besides delays. */
enum Fault {
  CLEAN_STOP,
  KILL,
  /** The process dies just before or after a call of its store. */
  KILL_INSIDE,
  /** The file and the Raft logs lose what was not synced. */
  POWER_LOSS,
  /** A call of the store fails once, as on a full disk. */
  FAILED_CALL,
  /** The file and the Raft directory are gone; the node returns with another node's snapshot. */
  LOST_DISK,
  PARTITION,
  /** One log of a node receives nothing. */
  STALLED_LOG,
  UNREADABLE_LOG,
  ELECTION,
  /** Proposals and replies are lost, repeated and reordered. */
  LOSSY_NETWORK,
  /**
   * The Raft logs sync late, snapshots take longer, and node 1's mirror thread runs only at rest.
   */
  SLOW_DISKS,
  /** The logs keep nothing for lagging nodes, which then need snapshots. */
  COMPACTION,
  /** A live node's epoch is ended. */
  EXPIRED_EPOCH,
  /**
   * The primary loses links, so that its lease expires. Without one, a switch to a primary is
   * forced.
   */
  FAILOVER,
  /** The application commits just before Marmot takes the write lock for a schema change. */
  LOCK_RACE;

  static Set<Fault> draw(RandomGenerator random) {
    double share = random.nextDouble();
    Set<Fault> drawn = EnumSet.noneOf(Fault.class);
    Stream.of(values()).filter(it -> random.nextDouble() < share).forEach(drawn::add);
    return drawn;
  }
}
