package dev.marmot.node.control.handler;

import dev.marmot.node.control.ControlException;
import dev.marmot.raft.Member;
import dev.marmot.raft.NodeId;
import dev.marmot.raft.RaftNode;
import java.util.stream.Collectors;

/** The members of the cluster as operators name them. Immutable. */
record ClusterMembers(RaftNode raft) {
  /**
   * Finds one.
   *
   * @param what that cannot be done when it is none
   */
  NodeId member(int node, String what) {
    if (!isMember(node)) {
      throw none(what);
    }
    return new NodeId(node);
  }

  boolean isMember(int node) {
    return raft.members().stream().anyMatch(member -> member.id().value() == node);
  }

  ControlException none(String what) {
    return ClusterFaults.invalid(
        what
            + "it is not a member; members are "
            + raft.members().stream()
                .map(Member::id)
                .sorted()
                .map(NodeId::toString)
                .collect(Collectors.joining(", ")));
  }
}
