package dev.marmot.node.control.handler;

import dev.marmot.node.cluster.witness.WitnessRetention;
import dev.marmot.raft.LogId;
import dev.marmot.raft.RaftNode;
import java.util.List;

/**
 * A witness has nothing but its logs, and stands at the commit index of the order log. Immutable.
 */
public record WitnessData(RaftNode raft, WitnessRetention retention) implements MemberData {
  @Override
  public String readyMessage() {
    return "voting as a witness";
  }

  @Override
  public long position() {
    return raft.committed(LogId.ORDER);
  }

  @Override
  public long raftBytes() {
    return retention.bytes();
  }

  @Override
  public List<String> obstacles() {
    return List.of();
  }

  @Override
  public List<String> warnings() {
    return retention.warnings();
  }
}
