package dev.marmot.node.simulation;

import dev.marmot.node.simulation.Coverage.Event;
import dev.marmot.node.simulation.RaftMessage.Since;
import dev.marmot.proto.v1.LeadingReply;
import dev.marmot.raft.LogId;
import dev.marmot.raft.ratis.RemovalVerdict;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.random.RandomGenerator;

/**
 * Nodes that may have been removed ask the others, and stop for good when the production code
 * believes the answer. Confined to the simulation's thread.
 */
final class RemovedNodes {
  private final World world;
  private final Set<Integer> told = new HashSet<>();

  /** By the names of copies: from which entry on their nodes know that they are members. */
  private final Map<Integer, Long> since = new HashMap<>();

  /** Answers that are still under way, by the names of those who asked. */
  private final Map<Integer, Answer> late = new HashMap<>();

  private record Answer(LeadingReply reply, long since) {}

  RemovedNodes(World world) {
    this.world = world;
  }

  /** Somebody says that a node was removed. */
  void tell(SimulatedNode node) {
    told.add(node.id);
  }

  /** Much looks like a removal; the node asks anybody. */
  void look(SimulatedNode node, RandomGenerator random) {
    RaftGroup order = world.logs().log(LogId.ORDER.number());
    RaftCopy own = order.copy(node.id);
    Since known = own.voters();
    if (known.voters().contains(own.name()) && known.index() <= own.commit()) {
      since.merge(own.name(), known.index(), Math::max);
    }
    boolean wasMember = since.containsKey(own.name());
    if (world.setup().sabotage().contains(Sabotage.REMOVED_BY_OWN_COPY)) {
      if (wasMember && (known.voters().now() & Voters.bit(own.name())) == 0) {
        stop(node, own);
      }
      return;
    }
    if (!wasMember && !told.contains(node.id)) {
      return;
    }
    List<SimulatedNode> others =
        world.nodes().stream().filter(other -> other != node && other.isUp()).toList();
    if (others.isEmpty() || !world.reaches(node.id, order.log())) {
      return;
    }
    RaftCopy asked = order.copy(others.get(random.nextInt(others.size())).id);
    Answer answer = new Answer(answer(order, asked), since.getOrDefault(own.name(), -1L));
    Answer before = late.remove(own.name());
    if (random.nextInt(4) == 0) {
      late.put(own.name(), answer);
    } else {
      judge(node, own, answer);
    }
    if (before != null && node.isUp()) {
      judge(node, own, before);
    }
  }

  private void judge(SimulatedNode node, RaftCopy own, Answer answer) {
    switch (RemovalVerdict.of(String.valueOf(own.name()), answer.reply, answer.since)) {
      case OPEN -> {}
      case MEMBER -> world.coverage().count(Event.REMOVALS_REFUTED);
      case REMOVED -> stop(node, own);
    }
  }

  private void stop(SimulatedNode node, RaftCopy own) {
    Trace.print("  n%d was removed", node.id);
    Violation.check(
        !world.logs().log(LogId.ORDER.number()).members().voters().contains(own.name()),
        "n%d takes itself for removed, and is a member",
        node.id);
    world.coverage().count(Event.REMOVALS_BELIEVED);
    node.stop();
    node.dead = true;
  }

  /** What a member says: only what is committed, and only while a majority follows it. */
  private LeadingReply answer(RaftGroup order, RaftCopy asked) {
    Since known = asked.voters();
    boolean ready = asked.isLeader() && asked.termAt(asked.commit()) == asked.term();
    if (!ready || known.index() > asked.commit() || !world.reaches(asked.node(), order.log())) {
      return LeadingReply.getDefaultInstance();
    }
    long names = known.voters().now() | known.voters().before();
    long live = 0;
    LeadingReply.Builder reply = LeadingReply.newBuilder();
    for (RaftCopy copy : order.copies()) {
      boolean follows =
          copy.isUp() && copy.term() == asked.term() && world.reaches(copy.node(), order.log());
      live |= follows ? Voters.bit(copy.name()) : 0;
    }
    for (int name = 0; name < Long.SIZE; name++) {
      if ((names & Voters.bit(name)) != 0) {
        reply.addPeers(String.valueOf(name));
      }
    }
    return reply
        .setLeads(Voters.isMajority(live, names))
        .setMembersIndex(Math.max(0, known.index()))
        .build();
  }
}
