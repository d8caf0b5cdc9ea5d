package dev.marmot.shaded.ratis.server.impl;

import dev.marmot.shaded.ratis.protocol.RaftPeerId;
import dev.marmot.shaded.ratis.server.RaftServer;
import java.util.function.Predicate;

/**
 * Decides when a follower stands for election, beside Ratis' own timer. In a package of Ratis
 * (3.3.0), since nothing outside of it reaches that timer, or stands with a question beforehand
 * ("pre-vote"), which spares a leader that others still hear. Stateless.
 */
public final class FollowerElection {
  private FollowerElection() {}

  /**
   * A follower takes its leader for gone, until its next message: it no longer tells candidates
   * that none is needed. No vote depends on that for its safety.
   */
  public static void forgetLeader(RaftServer.Division division, Predicate<RaftPeerId> gone) {
    RaftServerImpl server = (RaftServerImpl) division;
    synchronized (server) {
      RaftPeerId leader = server.getInfo().getLeaderId();
      if (server.getInfo().isFollower() && leader != null && gone.test(leader)) {
        server.getState().setLeader(null, "it has hung up");
      }
    }
  }

  /**
   * A follower takes its leader for alive, as after a heartbeat, if that would tell it nothing new.
   * The thread of Ratis' own timer ends then: from here on somebody must call {@link #stand}.
   *
   * @param committed index of the leader's last entry, which is committed
   * @return false when it needs a heartbeat
   */
  public static boolean hear(
      RaftServer.Division division, Predicate<RaftPeerId> sender, long term, long committed) {
    RaftServerImpl server = (RaftServerImpl) division;
    synchronized (server) {
      FollowerState follower = server.getRole().getFollowerState().orElse(null);
      RaftPeerId leader = server.getInfo().getLeaderId();
      if (follower == null
          || !server.isRunning()
          || server.getInfo().getCurrentTerm() != term
          || leader == null
          || !sender.test(leader)
          || server.getRaftLog().getLastCommittedIndex() != committed) {
        return false;
      }
      // The kind of message that does not count as work under way.
      follower.updateLastRpcTime(FollowerState.UpdateType.REQUEST_VOTE);
      if (follower.isAlive()) {
        var unused = follower.stopRunning(); // it goes on noting when the leader speaks
      }
      return true;
    }
  }

  /** Whether this is a follower that would never stand by itself. */
  public static boolean hasNoTimer(RaftServer.Division division) {
    FollowerState follower = ((RaftServerImpl) division).getRole().getFollowerState().orElse(null);
    return follower != null && follower.getState() == Thread.State.TERMINATED;
  }

  /**
   * Stands for election unless that would be wrong.
   *
   * @param quietMillis how long there must have been no message of a leader, and no vote
   * @return whether it stands now
   */
  public static boolean stand(RaftServer.Division division, long quietMillis) {
    RaftServerImpl server = (RaftServerImpl) division;
    synchronized (server) {
      FollowerState follower = server.getRole().getFollowerState().orElse(null);
      if (follower == null
          || !server.getInfo().isFollower()
          || !server.isRunning()
          // A message that is being worked on, such as a slow write, is no silence.
          || follower.getOutstandingOp() != 0
          || follower.getLastRpcTime().elapsedTimeMs() < quietMillis
          || follower.lostMajorityHeartbeatsRecently()) {
        return false;
      }
      server.changeToCandidate(false);
      return true;
    }
  }
}
