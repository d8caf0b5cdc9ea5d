package dev.marmot.node.simulation;

import dev.marmot.node.simulation.Coverage.Event;
import dev.marmot.node.simulation.RaftMessage.Entry;
import dev.marmot.node.simulation.RaftMessage.Since;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.IntPredicate;
import java.util.random.RandomGenerator;

/**
 * One raft group: its members and what is on its way between them. Messages of one kind from one
 * member to another keep their order; heartbeats travel apart and overtake the others, as Ratis
 * sends them. Confined to the simulation's thread.
 */
final class RaftGroup {
  /** Messages that wait for one member from another, beyond which a leader sends no more. */
  private static final int FULL = 6;

  /** What a calm may take: beyond it somebody asks the same for ever. */
  private static final int MOST_MESSAGES = 5_000;

  /** What a group tells those who wait for it. */
  interface Observer {
    /** An entry is committed, for the first time anywhere; in index order. */
    void committed(int log, long index, Entry entry);

    /** A member does not lead any more. */
    void lostLead(int log, int node);

    void happened(Event event);
  }

  private record Envelope(int from, int to, boolean heartbeat, RaftMessage message) {
    private boolean isLike(int otherFrom, int otherTo, boolean otherHeartbeat) {
      return from == otherFrom && to == otherTo && heartbeat == otherHeartbeat;
    }
  }

  private final int log;
  private final List<RaftCopy> copies = new ArrayList<>();
  private final List<Envelope> underWay = new ArrayList<>();
  private final List<Entry> committed = new ArrayList<>();
  private final Map<Long, Integer> leaders = new HashMap<>();
  private final Voters founders;

  /** Who votes by the newest entry that is committed anywhere. */
  private Since members;

  /** Who is going to, while somebody asks for that; else 0. */
  private long wanted;

  private final RaftHosts hosts;
  private final Observer observer;

  RaftGroup(int log, int nodes, RaftHosts hosts, Observer observer) {
    this.log = log;
    this.hosts = hosts;
    this.observer = observer;
    this.founders = Voters.founders(nodes);
    this.members = new Since(-1, founders);
    for (int node = 1; node <= nodes; node++) {
      copies.add(new RaftCopy(node, node, founders, this));
    }
  }

  int log() {
    return log;
  }

  RaftCopy copy(int node) {
    return copies.get(node - 1);
  }

  List<RaftCopy> copies() {
    return copies;
  }

  Voters founders() {
    return founders;
  }

  Since members() {
    return members;
  }

  boolean isMember(int node) {
    return (members.voters().now() & Voters.bit(copy(node).name())) != 0;
  }

  /** Whether an entry says who else votes, and the change is not over. */
  boolean isChanging() {
    return members.voters().isJoint()
        || copies.stream()
            .filter(copy -> !hosts.isDead(copy.node()))
            .anyMatch(copy -> copy.voters().index() > members.index());
  }

  /** A server comes that never was there. */
  void add(int node) {
    copies.add(new RaftCopy(node, node, Voters.NOBODY, this));
  }

  /** Somebody asks for these members until they are; 0 when nobody does any more. */
  void want(long names) {
    wanted = names;
  }

  /** Whether those whose nodes have lost nothing decide among all who may have to, soon or now. */
  boolean suffice(IntPredicate whole) {
    long names = 0;
    for (RaftCopy copy : copies) {
      names |= whole.test(copy.node()) ? Voters.bit(copy.name()) : 0;
    }
    long decisive = names;
    return (wanted == 0 || Voters.isMajority(names, wanted))
        && members.voters().decide(names)
        && copies.stream()
            .filter(copy -> !hosts.isDead(copy.node()))
            .map(RaftCopy::voters)
            .allMatch(next -> next.index() <= members.index() || next.voters().decide(decisive));
  }

  boolean sabotaged(Sabotage how) {
    return hosts.has(how);
  }

  /** Index of the last entry that is committed anywhere. */
  long end() {
    return committed.size() - 1L;
  }

  /** Index of the last committed entry that is not Raft's own. */
  long lastProposed() {
    long at = end();
    while (at >= 0 && entry(at).bytes() == null) {
      at--;
    }
    return at;
  }

  /** A committed entry. */
  Entry entry(long index) {
    return committed.get((int) index);
  }

  /** A copy takes an entry for committed: all must take the same. */
  void committed(RaftCopy copy, long index) {
    checkVoters(copy);
    Entry entry = copy.entry(index);
    if (index == committed.size()) {
      Trace.print("  log %d commits %d: %s", log, index, copies);
      checkDurable(index, entry);
      committed.add(entry);
      if (entry.voters() != null) {
        members = new Since(index, entry.voters());
        happened(entry.voters().isJoint() ? Event.JOINT_MEMBERS : Event.OTHER_MEMBERS);
      }
      observer.committed(log, index, entry);
    }
    Violation.check(
        committed.get((int) index).term() == entry.term(),
        "log %d has two entries at %d: of term %d, and at n%d of term %d",
        log,
        index,
        committed.get((int) index).term(),
        copy.node(),
        entry.term());
  }

  /** Whom a copy counts as members is what its log says, and not an entry that was given up. */
  private void checkVoters(RaftCopy copy) {
    Since known = copy.voters();
    boolean here = copy.termAt(known.index()) >= 0 && known.index() >= copy.first();
    Violation.check(
        known.index() <= copy.last()
            && (!here || known.voters().equals(copy.entry(known.index()).voters())),
        "n%d counts on %s in log %d, which its entry %d does not say",
        copy.node(),
        known.voters(),
        log,
        known.index());
  }

  /** What is committed survives a power loss of everybody. */
  private void checkDurable(long index, Entry entry) {
    long holders = 0;
    for (RaftCopy copy : copies) {
      holders |= copy.holds(index, entry.term()) ? Voters.bit(copy.name()) : 0;
    }
    Violation.check(
        Voters.isMajority(holders, members.voters().now()),
        "log %d commits %d, which only %x have on disk: %s",
        log,
        index,
        holders,
        copies);
  }

  /**
   * What a leader counts as acknowledged must be its own entry: it commits by that. A follower that
   * is in a later term meanwhile may have another one, and had this one when it answered.
   */
  void checkSame(RaftCopy leader, RaftCopy follower, long index) {
    if (follower.term() > leader.term()) {
      return;
    }
    long here = leader.termAt(index);
    long there = follower.termAt(index);
    Violation.check(
        here < 0 || there < 0 || here == there,
        "n%d counts entry %d of log %d as acknowledged, and n%d has another one there",
        leader.node(),
        index,
        log,
        follower.node());
  }

  /** A copy leads: nobody else ever does in its term. */
  void elected(RaftCopy copy) {
    Integer other = leaders.putIfAbsent(copy.term(), copy.name());
    Violation.check(
        other == null || other == copy.name(),
        "log %d has two leaders in term %d: %s",
        log,
        copy.term(),
        copies);
    checkVoters(copy);
  }

  void happened(Event event) {
    observer.happened(event);
  }

  void happened(Event event, boolean really) {
    if (really) {
      observer.happened(event);
    }
  }

  void lostLead(int node) {
    observer.lostLead(log, node);
  }

  // ---- leaders

  /** The member that leads, as far as a node can reach it; the newest when there are two. */
  Optional<RaftCopy> leaderFor(int node) {
    return copies.stream()
        .filter(copy -> copy.isLeader() && (copy.node() == node || connected(node, copy.node())))
        .max(Comparator.comparingLong(RaftCopy::term));
  }

  /** The member that leads, as somebody sees it who reaches all. */
  Optional<RaftCopy> leader() {
    return copies.stream()
        .filter(copy -> copy.isLeader() && hosts.reaches(copy.node(), log))
        .max(Comparator.comparingLong(RaftCopy::term));
  }

  boolean leads(int node) {
    return copy(node).isLeader();
  }

  /** Leaders that are not allowed to lead give up. */
  void dismiss(IntPredicate mayLead) {
    copies.stream()
        .filter(copy -> copy.isLeader() && !mayLead.test(copy.node()))
        .forEach(RaftCopy::stepDown);
  }

  /** Somebody who may lead stands for election. */
  void elect(IntPredicate mayLead, RandomGenerator random) {
    List<RaftCopy> candidates = copies.stream().filter(copy -> isCandidate(copy, mayLead)).toList();
    if (!candidates.isEmpty()) {
      candidates.get(random.nextInt(candidates.size())).standForElection();
    }
  }

  private static boolean isCandidate(RaftCopy copy, IntPredicate mayLead) {
    return copy.isUp() && copy.voters().voters().contains(copy.name()) && mayLead.test(copy.node());
  }

  // ---- messages

  /** A message is on its way; false when there is no room for it. */
  boolean send(int from, int to, boolean heartbeat, RaftMessage message) {
    int waiting = 0;
    for (Envelope other : underWay) {
      waiting += other.isLike(from, to, heartbeat) ? 1 : 0;
    }
    if (waiting >= FULL) {
      return false;
    }
    underWay.add(new Envelope(from, to, heartbeat, message));
    return true;
  }

  void broadcast(int from, RaftMessage message) {
    for (RaftCopy copy : copies) {
      if (copy.node() != from) {
        send(from, copy.node(), false, message);
      }
    }
  }

  /** A leader sends everybody what they lack. */
  void broadcastFrom(RaftCopy leader) {
    for (RaftCopy copy : copies) {
      if (copy != leader && leader.change().serves(copy)) {
        leader.followers().send(copy.node());
      }
    }
  }

  private boolean connected(int one, int other) {
    return hosts.reaches(one, log) && hosts.reaches(other, log);
  }

  private boolean canArrive(Envelope envelope) {
    return copy(envelope.from).isUp()
        && copy(envelope.to).isUp()
        && connected(envelope.from, envelope.to);
  }

  /** Something happens in the group. */
  void step(RandomGenerator random) {
    List<Envelope> some = new ArrayList<>(underWay.size());
    for (Envelope envelope : underWay) {
      if (canArrive(envelope)) {
        some.add(envelope);
      }
    }
    if (some.isEmpty() || random.nextInt(6) == 0) {
      tick(copies.get(random.nextInt(copies.size())), random);
      return;
    }
    Envelope drawn = some.get(random.nextInt(some.size()));
    if (random.nextInt(50) == 0) {
      breakConnection(drawn.from, drawn.to);
      return;
    }
    deliver(firstLike(drawn));
    boolean slow = hosts.has(Setup.Ground.SLOW_DISKS);
    if (slow ? random.nextInt(8) == 0 : random.nextInt(4) != 0) {
      copy(drawn.to).sync();
    }
  }

  private Envelope firstLike(Envelope drawn) {
    return underWay.stream()
        .filter(e -> e.isLike(drawn.from, drawn.to, drawn.heartbeat))
        .findFirst()
        .orElseThrow();
  }

  private void deliver(Envelope envelope) {
    underWay.remove(envelope);
    copy(envelope.to).receive(envelope.from, envelope.message);
  }

  /** What is under way between two members is lost. */
  void breakConnection(int one, int other) {
    happened(Event.BROKEN_CONNECTIONS);
    underWay.removeIf(e -> (e.from == one && e.to == other) || (e.from == other && e.to == one));
    copy(one).followers().reconnect(other);
    copy(other).followers().reconnect(one);
  }

  private void tick(RaftCopy copy, RandomGenerator random) {
    if (!copy.isUp()) {
      return;
    }
    if (!hosts.has(Setup.Ground.SLOW_DISKS) || random.nextInt(4) == 0) {
      copy.sync();
    }
    if (copy.isLeader()) {
      if (random.nextInt(4) == 0) {
        copies.forEach(other -> resend(copy, other));
      }
      copies.stream()
          .filter(other -> other != copy && copy.change().serves(other))
          .forEach(other -> copy.followers().heartbeat(other.node()));
      broadcastFrom(copy);
    }
  }

  /** Answers that do not come in time: the leader begins again behind what it knows. */
  private void resend(RaftCopy leader, RaftCopy other) {
    boolean quiet =
        underWay.stream()
            .noneMatch(
                e ->
                    (e.from == leader.node() && e.to == other.node())
                        || (e.from == other.node() && e.to == leader.node()));
    if (other != leader && quiet) {
      leader.followers().reconnect(other.node());
    }
  }

  // ---- nodes

  void stopped(int node) {
    copy(node).stop();
    underWay.removeIf(e -> e.from == node || e.to == node);
    copies.forEach(other -> other.followers().reconnect(node));
  }

  /** A node has lost its copy; where members change, another one has to be made a member. */
  void lost(int node) {
    RaftCopy former = copy(node);
    if (hosts.has(Setup.Ground.MEMBERS_CHANGE)) {
      if (!former.isBlank()) { // else it begins again as it began
        int name = Voters.successor(former.name());
        copies.set(node - 1, new RaftCopy(node, name, Voters.NOBODY, this));
      }
    } else {
      long newest = copies.stream().mapToLong(RaftCopy::term).max().orElse(0);
      former.lose(end(), newest);
    }
    copies.forEach(other -> other.followers().forget(node));
  }

  // ---- calm

  /** Everything that can arrive does, until there is nothing to say. */
  void settle(IntPredicate mayLead) {
    // Who has the newest entries may be no member for all of the others yet.
    int candidates = hosts.has(Setup.Ground.MEMBERS_CHANGE) ? copies.size() : 1;
    for (int round = 0; round < 3 * candidates && leader().isEmpty(); round++) {
      copies.stream()
          .filter(copy -> isCandidate(copy, mayLead))
          .sorted(
              Comparator.comparingLong(RaftCopy::newestEntryTerm)
                  .thenComparingLong(RaftCopy::last)
                  .reversed())
          .skip(round / 3)
          .findFirst()
          .ifPresent(RaftCopy::standForElection);
      deliverAll();
    }
    for (int round = 0; round < 4; round++) {
      leader()
          .ifPresent(
              copy -> {
                copies.forEach(other -> resend(copy, other));
                broadcastFrom(copy);
              });
      deliverAll();
    }
  }

  private void deliverAll() {
    Optional<Envelope> next = underWay.stream().filter(this::canArrive).findFirst();
    for (int messages = 0; next.isPresent(); messages++) {
      Violation.check(messages < MOST_MESSAGES, "log %d never comes to rest: %s", log, copies);
      deliver(next.get());
      copies.stream().filter(RaftCopy::isUp).forEach(RaftCopy::sync);
      next = underWay.stream().filter(this::canArrive).findFirst();
    }
    copies.stream().filter(RaftCopy::isUp).forEach(RaftCopy::sync);
  }

  /** An entry of Raft's own, such as those with which Ratis records its commit index. */
  void appendOwn() {
    leader().ifPresent(copy -> copy.append(null));
  }

  @Override
  public String toString() {
    return "log %d: %s, %d under way".formatted(log, copies, underWay.size());
  }
}
