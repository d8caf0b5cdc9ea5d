package dev.marmot.node.cluster.discovery;

import dev.marmot.node.cluster.identity.Identities;
import dev.marmot.proto.v1.RollReply;
import dev.marmot.raft.Member;
import dev.marmot.raft.NodeId;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * What a node without raft logs does, by who answers. The founders are named by their numbers, and
 * all are waited for: so no two groups can each begin a cluster, whatever the DNS tells to whom.
 * Immutable.
 */
sealed interface Beginning {
  /** It begins the cluster with these. */
  record Founding(List<Member> founders) implements Beginning {}

  /** It joins through a member. */
  record Entering(Member through) implements Beginning {}

  /** It asks again later. */
  record Undecided(String why) implements Beginning {}

  /**
   * A pure decision.
   *
   * @param founders nodes 1 to this one begin the cluster; 0 when it is only joined
   * @param answers of nodes of a cluster with this name; this node's own may be among them
   */
  static Beginning of(Member self, int founders, List<RollReply> answers) {
    Optional<RollReply> running = answers.stream().filter(RollReply::getBegan).findFirst();
    if (running.isPresent()) {
      List<Member> first =
          running.get().getFoundersList().stream().map(Identities::member).toList();
      boolean late =
          founders > 0
              && first.contains(self)
              && answers.stream().noneMatch(RollReply::getKnowsAsker);
      return late ? new Founding(first) : new Entering(Identities.member(running.get().getSelf()));
    }
    if (self.id().value() > founders) {
      return new Undecided("no node of a running cluster answers");
    }
    List<Member> found =
        Stream.concat(
                Stream.of(self),
                answers.stream().map(answer -> Identities.member(answer.getSelf())))
            .distinct()
            .toList();
    List<Member> members = new ArrayList<>();
    for (int id = 1; id <= founders; id++) {
      NodeId wanted = new NodeId(id);
      List<Member> claimants = found.stream().filter(member -> member.id().equals(wanted)).toList();
      if (claimants.size() != 1) {
        return new Undecided(
            claimants.isEmpty()
                ? "node %d of the %d that bootstrap the cluster does not answer"
                    .formatted(id, founders)
                : "several nodes use the id %d: %s"
                    .formatted(id, claimants.stream().map(Member::address).toList()));
      }
      members.addAll(claimants);
    }
    return new Founding(members);
  }
}
