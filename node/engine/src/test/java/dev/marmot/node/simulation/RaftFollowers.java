package dev.marmot.node.simulation;

import dev.marmot.node.simulation.RaftMessage.Append;
import dev.marmot.node.simulation.RaftMessage.Entry;
import dev.marmot.node.simulation.RaftMessage.Purged;
import java.util.List;

/**
 * What a leader knows of the other copies of its log, and sends them (Raft §5.3). Confined to the
 * simulation's thread.
 */
final class RaftFollowers {
  private static final int MOST_ENTRIES = 4;

  private final RaftCopy leader;
  private final RaftGroup group;
  private final long[] next = new long[Voters.NODES];
  private final long[] match = new long[Voters.NODES];

  RaftFollowers(RaftCopy leader, RaftGroup group) {
    this.leader = leader;
    this.group = group;
  }

  /** It was elected, and knows nothing of them. */
  void begin() {
    for (int other = 0; other < next.length; other++) {
      next[other] = leader.last() + 1;
      match[other] = -1;
    }
  }

  /** Up to where a follower has the leader's entries on disk. */
  long matched(int other) {
    return match[other];
  }

  /** Sends a follower what it lacks, or a heartbeat. */
  void send(int to) {
    RaftDisk disk = leader.disk();
    if (next[to] < disk.first()) {
      group.send(
          leader.node(),
          to,
          false,
          new Purged(
              disk.term(), disk.floor(), disk.termAt(disk.first() - 1), disk.votersBeforeFirst()));
      return;
    }
    int size = (int) Math.min(MOST_ENTRIES, disk.last() - next[to] + 1);
    Append append = append(to, disk.entries(next[to], size));
    if (group.send(leader.node(), to, size == 0, append)) {
      next[to] += size;
    }
  }

  /** A message without entries, which may overtake those that are under way. */
  void heartbeat(int to) {
    if (next[to] >= leader.disk().first()) {
      group.send(leader.node(), to, true, append(to, List.of()));
    }
  }

  private Append append(int to, List<Entry> entries) {
    long previous = next[to] - 1;
    return new Append(leader.term(), previous, leader.termAt(previous), entries, leader.commit());
  }

  /** The connection to a follower broke: what was not acknowledged is sent again. */
  void reconnect(int to) {
    if (leader.isLeader()) {
      next[to] = match[to] + 1;
    }
  }

  /** A member has lost its copy, and begins anew. */
  void forget(int other) {
    next[other] = 0;
    match[other] = -1;
  }

  void have(int from, long index) {
    match[from] = Math.max(match[from], index);
    next[from] = Math.max(next[from], match[from] + 1);
  }

  /** What was sent does not fit what is there; it is tried again from an earlier entry on. */
  void lack(int from, long index) {
    next[from] = Math.max(match[from] + 1, Math.min(next[from], index));
    send(from);
  }
}
