package dev.marmot.node.simulation;

import com.google.protobuf.ByteString;
import dev.marmot.node.simulation.Coverage.Event;
import dev.marmot.node.simulation.RaftMessage.Append;
import dev.marmot.node.simulation.RaftMessage.Appended;
import dev.marmot.node.simulation.RaftMessage.Entry;
import dev.marmot.node.simulation.RaftMessage.Purged;
import dev.marmot.node.simulation.RaftMessage.Since;
import dev.marmot.node.simulation.RaftMessage.Vote;
import dev.marmot.node.simulation.RaftMessage.VoteRequest;
import dev.marmot.raft.Floor;
import java.util.List;
import java.util.Optional;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * One member of one raft group: its log on disk, its term and vote, and what it is in memory (Raft
 * figure 2). Entries are written first and synced later; only what is synced is acknowledged.
 * Confined to the simulation's thread.
 */
final class RaftCopy {
  /** What a member is at the moment. */
  enum Role {
    FOLLOWER,
    CANDIDATE,
    LEADER
  }

  private final int node;
  private final int name;
  private final RaftGroup group;

  private RaftDisk disk;

  /** The disk is older than what others know of it. */
  private boolean forgetful;

  // In memory.
  private boolean up;
  private Role role = Role.FOLLOWER;
  private int leader;
  private long commit = -1;

  /** Up to where the log is known to be that of the present leader. */
  private long matched = -1;

  private long votes;
  private final RaftFollowers followers;
  private @Nullable Purged met;

  /** Up to where others may rely on what is here, whatever happens to the process. */
  private long acknowledged = -1;

  private final RaftChange change;

  /**
   * @param name differs from those of the copies that the node had before
   * @param first who votes until an entry says something else
   */
  RaftCopy(int node, int name, Voters first, RaftGroup group) {
    this.node = node;
    this.name = name;
    this.group = group;
    this.disk = new RaftDisk(first);
    this.followers = new RaftFollowers(this, group);
    this.change = new RaftChange(this, group);
  }

  // ---- life of the process and of the disk

  /** The process is up; what it knew to be committed is on disk up to some point. */
  void start(RandomGenerator random) {
    up = true;
    long known = Math.min(commit, disk.synced());
    long least = disk.first() - 1;
    commit = known <= least ? least : random.nextLong(least, known + 1);
  }

  void stop() {
    up = false;
    become(Role.FOLLOWER);
    leader = 0;
    matched = -1;
    met = null;
  }

  /** What was not synced is gone, or a part of it; whether the log cannot be opened any more. */
  boolean losePower(RandomGenerator random) {
    long before = last();
    TornSegment.Left left = disk.losePower(random);
    if (left.torn() && group.sabotaged(Sabotage.SYNCED_ENTRIES_ARE_CUT)) {
      disk.truncate(Math.max(disk.first(), last()));
    }
    Violation.check(
        last() >= acknowledged,
        "n%d lost entry %d of log %d, which it had acknowledged",
        node,
        acknowledged,
        group.log());
    commit = Math.min(commit, disk.synced());
    group.happened(Event.LOST_ENTRIES, last() < before);
    group.happened(Event.TORN_TAILS, left.torn());
    return left.damaged();
  }

  /**
   * The copy is lost. What comes in its place takes no part before it has everything again, and
   * never votes in a term of its former self's: it is a new member.
   */
  void lose(long until, long newestTerm) {
    boolean amnesia = group.sabotaged(Sabotage.VOTES_WITH_AMNESIA);
    Voters first = group.founders();
    disk = amnesia ? new RaftDisk(first) : RaftDisk.of(first, newestTerm, node, until);
    forgetful = false;
    acknowledged = -1;
    commit = -1;
  }

  RaftDisk disk() {
    return disk;
  }

  /** What is certain to be on disk now. */
  RaftDisk image() {
    return disk.image();
  }

  /** An older image of the disk is put back. */
  void putBack(RaftDisk image) {
    disk = image.image();
    forgetful = true;
    acknowledged = -1;
    commit = disk.first() - 1;
  }

  /** Everything below is purged. */
  void purge(Floor below) {
    disk.purge(below);
  }

  /** The copy goes on behind a hole; what it has beyond the hole stays (Raft §7). */
  void skip(Floor to, Purged hole) {
    disk.skip(to, hole.floorTerm(), hole.voters());
    acknowledged = Math.min(acknowledged, last());
    commit = Math.max(commit, disk.first() - 1);
    met = null;
    acknowledge(commit);
  }

  // ---- what others see

  int node() {
    return node;
  }

  int name() {
    return name;
  }

  /** Who votes, as far as this copy knows, whether that is committed or not. */
  Since voters() {
    return disk.voters();
  }

  boolean isUp() {
    return up;
  }

  boolean isLeader() {
    return up && role == Role.LEADER;
  }

  long term() {
    return disk.term();
  }

  /** Whether it has nothing, and never voted. */
  boolean isBlank() {
    return disk.term() == 0 && last() < 0;
  }

  /** Last index that this copy knows to be committed. */
  long commit() {
    return commit;
  }

  long first() {
    return disk.first();
  }

  long last() {
    return disk.last();
  }

  long newestEntryTerm() {
    return termAt(last());
  }

  /** Whether a power loss leaves this entry here, or whoever needs it knows why it does not. */
  boolean holds(long index, long entryTerm) {
    boolean same = termAt(index) == entryTerm || index < disk.first();
    return forgetful || (same && disk.synced() >= index);
  }

  /** Whether it has all that it ever had. */
  boolean isWhole() {
    return disk.isWhole(commit);
  }

  Entry entry(long index) {
    return disk.entry(index);
  }

  /** The floor of a leader that this copy ends before; empty when it lacks nothing. */
  Optional<Purged> met() {
    return Optional.ofNullable(met);
  }

  /** Term of an entry; -1 when it is not there any more, or not yet. */
  long termAt(long index) {
    return disk.termAt(index);
  }

  // ---- elections

  /** Its election time-out is over (Raft §5.2). */
  void standForElection() {
    become(Role.CANDIDATE);
    disk.vote(disk.term() + 1, node);
    leader = 0;
    votes = Voters.bit(name);
    group.broadcast(node, new VoteRequest(disk.term(), last(), newestEntryTerm()));
    count();
  }

  void stepDown() {
    if (role == Role.LEADER) {
      become(Role.FOLLOWER);
      leader = 0;
    }
  }

  private void become(Role next) {
    if (role == Role.LEADER && next != Role.LEADER) {
      group.lostLead(node);
    }
    role = next;
  }

  private void count() {
    if (voters().voters().decide(votes)) {
      become(Role.LEADER);
      Trace.print("  log %d: elected by %x: %s", group.log(), votes, this);
      group.elected(this);
      change.forget();
      group.happened(Event.ELECTIONS);
      leader = node;
      followers.begin();
      append(null);
    }
  }

  // ---- leading

  /** A leader takes an entry; its position. */
  long append(@Nullable ByteString bytes) {
    return take(new Entry(disk.term(), bytes, null));
  }

  long take(Entry entry) {
    disk.append(entry);
    group.broadcastFrom(this);
    return last();
  }

  private void advance() {
    for (long index = last(); index > commit && termAt(index) == disk.term(); index--) {
      if (voters().voters().decide(holders(index))) {
        commitUpTo(index);
        change.goOn();
        return;
      }
    }
  }

  private long holders(long index) {
    long holders = 0;
    for (RaftCopy copy : group.copies()) {
      long has = copy == this ? disk.synced() : followers.matched(copy.node);
      holders |= has >= index && copy.isWhole() ? Voters.bit(copy.name) : 0;
    }
    return change.counted(holders);
  }

  /** How it changes the members of the log while it leads. */
  RaftChange change() {
    return change;
  }

  /** What it knows of the others while it leads. */
  RaftFollowers followers() {
    return followers;
  }

  // ---- following

  /**
   * What is written becomes durable. Acknowledged is only what the present leader has sent, as in
   * Ratis, which names the last entry of the request that it answers: behind that may be entries of
   * a former leader, which are not the present one's.
   */
  void sync() {
    if (disk.sync()) {
      if (role == Role.LEADER) {
        advance();
      } else {
        acknowledge(Math.min(disk.synced(), Math.max(matched, commit)));
      }
    }
  }

  private void acknowledge(long index) {
    if (leader != 0 && leader != node) {
      acknowledged = Math.max(acknowledged, index);
      group.send(node, leader, false, new Appended(disk.term(), true, index));
    }
  }

  void receive(int from, RaftMessage message) {
    if (message.term() > disk.term()) {
      disk.vote(message.term(), 0);
      become(Role.FOLLOWER);
      leader = 0;
      matched = -1; // what a former leader did not get committed may be other than the next one's
    }
    if (message instanceof VoteRequest request) {
      vote(from, request);
    } else if (message instanceof Vote vote) {
      if (role == Role.CANDIDATE && vote.term() == disk.term() && vote.granted()) {
        votes |= Voters.bit(group.copy(from).name);
        count();
      }
    } else if (message instanceof Append append) {
      follow(from, append);
    } else if (message instanceof Appended appended) {
      acknowledged(from, appended);
    } else if (message instanceof Purged purged) {
      meet(from, purged);
    }
  }

  private void vote(int from, VoteRequest request) {
    long lastTerm = newestEntryTerm();
    boolean upToDate =
        request.lastTerm() > lastTerm
            || (request.lastTerm() == lastTerm && request.lastIndex() >= last());
    boolean granted =
        request.term() == disk.term()
            && (disk.votedFor() == 0 || disk.votedFor() == from)
            && role == Role.FOLLOWER
            && upToDate
            && isWhole();
    if (granted) {
      disk.vote(disk.term(), from);
    }
    group.send(node, from, false, new Vote(disk.term(), granted));
  }

  private void follow(int from, Append append) {
    if (append.term() < disk.term()) {
      group.send(node, from, false, new Appended(disk.term(), false, last() + 1));
      return;
    }
    become(Role.FOLLOWER);
    leader = from;
    disk.vote(disk.term(), from);
    long previous = append.previous();
    boolean matches = previous < disk.first() || termAt(previous) == append.previousTerm();
    if (!matches) {
      commitWithoutPrevious(append);
      long again = previous > last() ? last() + 1 : commit + 1;
      group.send(node, from, false, new Appended(disk.term(), false, again));
      return;
    }
    write(previous + 1, append.entries());
    long same = Math.max(previous + append.entries().size(), disk.first() - 1);
    matched = Math.max(matched, same);
    commitUpTo(Math.min(append.commit(), same));
    commitWithoutPrevious(append);
    boolean early = group.sabotaged(Sabotage.ACKNOWLEDGED_BEFORE_SYNC);
    acknowledge(early ? same : Math.min(same, disk.synced()));
  }

  /**
   * A fault of Ratis 3.3.0 ({@code ServerImplUtils.effectiveCommitIndex}): a message without a
   * previous entry counts as if entry 0 were known to be the leader's.
   */
  private void commitWithoutPrevious(Append append) {
    if (append.previous() < 0 && group.sabotaged(Sabotage.COMMITS_WITHOUT_PREVIOUS)) {
      commitUpTo(Math.min(append.commit(), Math.min(append.entries().size(), last())));
    }
  }

  private void write(long from, List<Entry> sent) {
    long index = from;
    for (Entry entry : sent) {
      if (index > last()) {
        disk.append(entry);
      } else if (index >= disk.first() && termAt(index) != entry.term()) {
        Violation.check(
            index > commit,
            "n%d must give up entry %d of log %d, which it took for committed (%d)",
            node,
            index,
            group.log(),
            commit);
        long before = disk.voters().index();
        disk.truncate(index);
        acknowledged = Math.min(acknowledged, index - 1);
        if (before >= index) {
          group.happened(Event.TRUNCATED_MEMBERS);
        }
        if (!group.sabotaged(Sabotage.TRUNCATED_MEMBERS_STAY)) {
          disk.revertVoters();
        }
        group.happened(Event.TRUNCATED_ENTRIES);
        disk.append(entry);
      }
      index++;
    }
  }

  private void meet(int from, Purged purged) {
    if (purged.term() < disk.term()) {
      group.send(node, from, false, new Appended(disk.term(), false, last() + 1));
      return;
    }
    leader = from;
    if (commit >= purged.floor().index() - 1) {
      sync();
      acknowledge(commit);
    } else {
      met = purged;
    }
  }

  private void acknowledged(int from, Appended appended) {
    if (role != Role.LEADER || appended.term() != disk.term()) {
      return;
    }
    if (appended.matches()) {
      group.checkSame(this, group.copy(from), appended.index());
      followers.have(from, appended.index());
      advance();
    } else {
      followers.lack(from, appended.index());
    }
  }

  private void commitUpTo(long index) {
    long known = Math.min(index, last());
    while (commit < known) {
      commit++;
      group.committed(this, commit);
    }
    Purged hole = met;
    if (hole != null && commit >= hole.floor().index() - 1) {
      met = null;
    }
  }

  @Override
  public String toString() {
    return "n%d %s term %d %d..%d synced %d commit %d"
        .formatted(
            node, up ? role : "down", disk.term(), disk.first(), last(), disk.synced(), commit);
  }
}
