package dev.marmot.shaded.ratis.server.impl;

import dev.marmot.shaded.ratis.server.RaftServer;
import dev.marmot.shaded.ratis.server.leader.LogAppender;
import java.util.List;

/** Reaches what Ratis keeps to its package. Stateless. */
public final class Terms {
  private Terms() {}

  /** Those of a leader. */
  public static List<LogAppender> appenders(RaftServer.Division division) {
    return ((RaftServerImpl) division).getRole().getLeaderStateNonNull().getLogAppenders().toList();
  }

  /** As between the two steps in which a leader learns of a newer term, and steps down. */
  public static void raise(RaftServer.Division division) {
    ServerState state = ((RaftServerImpl) division).getState();
    var unused = state.updateCurrentTerm(state.getCurrentTerm() + 1);
  }
}
