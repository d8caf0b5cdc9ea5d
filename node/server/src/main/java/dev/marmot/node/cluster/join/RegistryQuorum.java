package dev.marmot.node.cluster.join;

import com.google.protobuf.ByteString;
import dev.marmot.node.control.ControlException;
import dev.marmot.node.control.ControlException.Kind;
import dev.marmot.proto.v1.IdClaim;
import dev.marmot.proto.v1.JoinRecords;
import dev.marmot.raft.Member;
import dev.marmot.raft.NodeId;
import dev.marmot.raft.PeerMethod;
import dev.marmot.raft.RaftNode;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntPredicate;

/** Reads and writes the registry on a majority of the voters. Thread-safe; calls block. */
record RegistryQuorum(JoinRegistry registry, RaftNode raft) {
  static final PeerMethod<JoinRecords, JoinRecords> EXCHANGE =
      new PeerMethod<>("join-registry", JoinRecords.parser(), JoinRecords.parser());

  private static final Duration CALL = Duration.ofSeconds(2);
  private static final int MOST_CLAIMS = 3;

  /** Merges this copy with those of all members that answer, and returns them. */
  Set<NodeId> exchange() {
    JoinRecords own = registry.records();
    Map<NodeId, CompletableFuture<Optional<JoinRecords>>> calls = new HashMap<>();
    for (Member member : raft.members()) {
      calls.put(
          member.id(),
          EXCHANGE
              .call(raft.to(member.id()), own, CALL)
              .handle((reply, silent) -> Optional.ofNullable(reply)));
    }
    Set<NodeId> answered = new HashSet<>();
    calls.forEach(
        (node, call) -> call.join().map(registry::merge).ifPresent(merged -> answered.add(node)));
    return answered;
  }

  /** The same, but fails without a majority, which may know of a revocation or claim. */
  Set<NodeId> exchangeWithMajority() {
    Set<NodeId> nonVoters = raft.nonVoters();
    List<NodeId> voters =
        raft.members().stream().map(Member::id).filter(node -> !nonVoters.contains(node)).toList();
    Set<NodeId> answered = exchange();
    long votes = voters.stream().filter(answered::contains).count();
    if (votes <= voters.size() / 2) {
      throw new ControlException(
          Kind.UNAVAILABLE,
          "tokens need a majority, and only %d of %d voters answer; start the others, and try again"
              .formatted(votes, voters.size()));
    }
    return answered;
  }

  /** Returns an id that no other key gets, through any member. */
  NodeId assign(ByteString key, IntPredicate used) {
    for (int attempt = 0; attempt < MOST_CLAIMS; attempt++) {
      IdClaim claim = registry.claim(key, used);
      var unused = exchangeWithMajority();
      if (registry.isUncontested(claim)) {
        return new NodeId(claim.getNode());
      }
    }
    throw new ControlException(
        Kind.UNAVAILABLE, "other servers are joining at this moment; try again");
  }
}
