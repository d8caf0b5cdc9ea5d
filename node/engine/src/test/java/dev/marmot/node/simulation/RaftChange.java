package dev.marmot.node.simulation;

import dev.marmot.node.simulation.RaftMessage.Entry;
import dev.marmot.node.simulation.RaftMessage.Since;

/**
 * How the leader of a log changes its members, as Ratis does (Raft §6): newcomers first get what
 * the leader has; then an entry says that it takes a majority of the former members and one of the
 * next ones; once that is committed, another entry leaves the former ones out. Each counts as soon
 * as it is written. Ratis also refuses its vote to candidates that the voter does not know as
 * members; that is for peace, not for safety, and left out. Confined to the simulation's thread.
 */
final class RaftChange {
  private final RaftCopy leader;
  private final RaftGroup group;

  /** Names to which the leader sends its entries before they are members. */
  private long newcomers;

  RaftChange(RaftCopy leader, RaftGroup group) {
    this.leader = leader;
    this.group = group;
  }

  /** It begins to lead. */
  void forget() {
    newcomers = 0;
  }

  /** Whether the leader sends its entries to a copy. */
  boolean serves(RaftCopy other) {
    return leader.voters().voters().contains(other.name()) || isNew(other);
  }

  private boolean isNew(RaftCopy copy) {
    return (newcomers & Voters.bit(copy.name())) != 0;
  }

  /** The leader is asked for other members, again and again until they are. */
  void ask(long wanted) {
    Since present = leader.voters();
    long commit = leader.commit();
    boolean ready = leader.termAt(commit) == leader.term() && present.index() <= commit;
    if (!ready || present.voters().isJoint() || present.voters().now() == wanted) {
      return;
    }
    newcomers = wanted & ~present.voters().now();
    for (RaftCopy copy : group.copies()) {
      if (isNew(copy) && (!copy.isUp() || leader.followers().matched(copy.node()) < commit)) {
        leader.followers().send(copy.node());
        return;
      }
    }
    leader.take(new Entry(leader.term(), null, present.voters().joint(wanted)));
  }

  /** The leader has committed something: the second step follows the first, whoever took that. */
  void goOn() {
    Since present = leader.voters();
    if (!leader.isLeader() || present.index() > leader.commit()) {
      return;
    }
    if (present.voters().isJoint()) {
      newcomers = 0;
      leader.take(new Entry(leader.term(), null, present.voters().settled()));
    } else if (!present.voters().contains(leader.name())) {
      leader.stepDown();
    }
  }

  /** Who counts of those that have an entry. */
  long counted(long holders) {
    return group.sabotaged(Sabotage.NEWCOMERS_COUNT_AT_ONCE)
        ? Voters.inPlaceOfOthers(holders, newcomers, leader.voters().voters())
        : holders;
  }
}
