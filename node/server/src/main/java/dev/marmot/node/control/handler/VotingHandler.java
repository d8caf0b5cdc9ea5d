package dev.marmot.node.control.handler;

import dev.marmot.node.cluster.peer.PeerWatch;
import dev.marmot.node.cluster.peer.PeerWatch.Peer;
import dev.marmot.node.control.ControlException;
import dev.marmot.proto.v1.SetVotingReply;
import dev.marmot.proto.v1.SetVotingRequest;
import dev.marmot.raft.NodeId;
import dev.marmot.raft.RaftNode;
import java.util.concurrent.CompletionStage;

/** Changes whether a member votes. Immutable. */
record VotingHandler(NodeId self, RaftNode raft, PeerWatch peers) {
  CompletionStage<SetVotingReply> set(SetVotingRequest request) {
    if (!request.getVoting().matches("on|off")) {
      throw ClusterFaults.invalid(
          "voting: must be on or off (got %s)".formatted(request.getVoting()));
    }
    boolean voting = request.getVoting().equals("on");
    String what =
        "cannot turn voting %s for node %s: "
            .formatted(request.getVoting(), Integer.toUnsignedString(request.getNode()));
    NodeId node = new ClusterMembers(raft).member(request.getNode(), what);
    if (raft.witnesses().contains(node)) {
      throw ClusterFaults.invalid(what + "a witness always votes; remove it instead");
    }
    if (voting && !node.equals(self) && peers.peer(node).filter(Peer::isReplicating).isEmpty()) {
      throw new ControlException(
          ControlException.Kind.UNAVAILABLE,
          what + "it does not replicate; try again when `marmot top` shows it as REPLICATING");
    }
    return ClusterFaults.told(raft.setVoting(node, voting))
        .thenApply(
            done -> SetVotingReply.newBuilder().setNode(node.value()).setVoting(voting).build());
  }
}
