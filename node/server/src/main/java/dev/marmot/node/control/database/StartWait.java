package dev.marmot.node.control.database;

import dev.marmot.node.cluster.peer.PeerWatch;
import dev.marmot.raft.LogStatus;
import dev.marmot.raft.NodeId;
import dev.marmot.raft.RaftNode;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * How long a writer's application waits for its file to catch up: for as long as that can happen.
 * Thread-safe.
 */
public final class StartWait {
  private static final long CUT_OFF_MILLIS = 5_000;

  /** Nodes that answer may still be unable to elect a leader. */
  private static final long ELECTION_MILLIS = 30_000;

  private long begun = -1;
  private long until;
  private boolean over;

  /** Whether the file can catch up now. */
  public enum Prospect {
    /** No majority answers, or something here keeps the node from applying. */
    NONE,
    /** A majority answers, and has no leader yet. */
    ELECTING,
    CATCHING_UP
  }

  /** Call often, from when the node replicates. Once true, it stays so. */
  synchronized boolean isOver(long now, Supplier<Prospect> prospect) {
    if (over) {
      return true;
    }
    if (begun < 0) {
      begun = now;
      until = now + CUT_OFF_MILLIS;
    }
    until =
        switch (prospect.get()) {
          case CATCHING_UP -> now + CUT_OFF_MILLIS;
          case ELECTING -> Math.max(until, Math.min(now + CUT_OFF_MILLIS, begun + ELECTION_MILLIS));
          case NONE -> until;
        };
    over = now > until;
    return over;
  }

  /** As the other nodes decide it. */
  public static Prospect of(NodeId self, RaftNode raft, PeerWatch peers) {
    Optional<LogStatus> order = raft.status().stream().findFirst();
    if (order.isEmpty() || raft.diskFault().or(raft::shortage).or(raft::divergence).isPresent()) {
      return Prospect.NONE;
    } else if (order.get().leader().isPresent()) {
      return Prospect.CATCHING_UP;
    }
    long answering =
        order.get().voters().stream()
            .filter(
                it ->
                    it.equals(self) || peers.peer(it).filter(PeerWatch.Peer::reachable).isPresent())
            .count();
    return 2 * answering > order.get().voters().size() ? Prospect.ELECTING : Prospect.NONE;
  }
}
