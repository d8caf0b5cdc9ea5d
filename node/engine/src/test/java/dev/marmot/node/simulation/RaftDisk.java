package dev.marmot.node.simulation;

import dev.marmot.node.simulation.RaftMessage.Entry;
import dev.marmot.node.simulation.RaftMessage.Since;
import dev.marmot.raft.Floor;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.random.RandomGenerator;

/**
 * What one copy of a log has on disk: term and vote, durable at once, and entries, durable up to
 * the last synced one. Confined to the simulation's thread.
 */
final class RaftDisk {
  private final List<Entry> entries = new ArrayList<>();

  /** The first one holds before all entries that are here. */
  private final List<Since> voters = new ArrayList<>();

  private long term;
  private int votedFor;
  private long first;
  private long termBeforeFirst;
  private Floor floor = Floor.NONE;
  private long synced = -1;

  /** Up to where a copy that was lost must be whole again before it counts for anything. */
  private long refetchUntil = -1;

  /**
   * An empty disk.
   *
   * @param first who votes until an entry says something else
   */
  RaftDisk(Voters first) {
    voters.add(new Since(-1, first));
  }

  /** The disk of a new member, which takes the place of one that had all up to an index. */
  static RaftDisk of(Voters first, long term, int votedFor, long refetchUntil) {
    RaftDisk disk = new RaftDisk(first);
    disk.term = term;
    disk.votedFor = votedFor;
    disk.refetchUntil = refetchUntil;
    return disk;
  }

  /** A copy of what a power loss would leave for certain. */
  RaftDisk image() {
    RaftDisk image = of(voters.get(0).voters(), term, votedFor, refetchUntil);
    image.voters.clear();
    image.voters.addAll(voters);
    image.entries.addAll(entries.subList(0, (int) Math.max(0, synced + 1 - first)));
    image.first = first;
    image.termBeforeFirst = termBeforeFirst;
    image.floor = floor;
    image.synced = Math.max(synced, first - 1);
    image.revertVoters();
    return image;
  }

  long term() {
    return term;
  }

  int votedFor() {
    return votedFor;
  }

  void vote(long in, int candidate) {
    term = in;
    votedFor = candidate;
  }

  long first() {
    return first;
  }

  long last() {
    return first + entries.size() - 1;
  }

  Floor floor() {
    return floor;
  }

  long synced() {
    return synced;
  }

  Entry entry(long index) {
    return entries.get((int) (index - first));
  }

  List<Entry> entries(long from, int count) {
    return List.copyOf(entries.subList((int) (from - first), (int) (from - first) + count));
  }

  /** Term of an entry; -1 when it is not there any more, or not yet. */
  long termAt(long index) {
    if (index < first) {
      return index == first - 1 ? termBeforeFirst : -1;
    }
    return index > last() ? -1 : entry(index).term();
  }

  /**
   * Whether it has all that it ever had.
   *
   * @param commit up to where the copy knows its entries to be committed
   */
  boolean isWhole(long commit) {
    if (Math.min(commit, synced) >= refetchUntil) {
      refetchUntil = -1; // on disk, whatever it remembers of the commit index later
    }
    return refetchUntil < 0;
  }

  void append(Entry entry) {
    entries.add(entry);
    if (entry.voters() != null) {
      voters.add(new Since(last(), entry.voters()));
    }
  }

  /** Who votes by the newest entry that says so, whether it is committed or not. */
  Since voters() {
    return voters.get(voters.size() - 1);
  }

  Since votersBeforeFirst() {
    return voters.get(0);
  }

  /** Entries that are gone do not say any more who votes. */
  void revertVoters() {
    voters.subList(1, voters.size()).removeIf(one -> one.index() > last());
  }

  /** Whether anything was not durable yet. */
  boolean sync() {
    boolean some = synced < last();
    synced = Math.max(synced, last());
    return some;
  }

  /** What was not synced is gone, or a part of it; what the next start finds then. */
  TornSegment.Left losePower(RandomGenerator random) {
    TornSegment.Left left = new TornSegment.Left(false, false);
    if (last() > synced) {
      long arrived = synced + random.nextLong(last() - synced + 1);
      left = tear(arrived);
      truncate(arrived + 1);
      revertVoters();
      synced = last();
    }
    synced = Math.max(synced, first - 1); // what was purged is in the file, and synced there
    return left;
  }

  /** A generator of its own, so that the older seeds keep their courses. */
  private TornSegment.Left tear(long arrived) {
    SplittableRandom luck = new SplittableRandom(last() * 1_000_003 + term * 1_009 + arrived);
    long from = Math.max(first, synced);
    List<Entry> newest = entries.subList((int) (from - first), entries.size());
    return new TornSegment(newest, from, luck).tear((int) (arrived + 1 - from), luck);
  }

  void truncate(long from) {
    entries.subList((int) Math.max(0, from - first), entries.size()).clear();
    synced = Math.min(synced, last());
  }

  /** Everything below is purged. */
  void purge(Floor below) {
    if (below.index() > first) {
      termBeforeFirst = termAt(below.index() - 1);
      entries.subList(0, (int) Math.min(below.index() - first, entries.size())).clear();
      first = below.index();
      while (voters.size() > 1 && voters.get(1).index() < first) {
        voters.remove(0);
      }
      synced = Math.max(synced, first - 1);
    }
    floor = below;
  }

  /** The copy goes on behind a hole; what it has beyond the hole stays (Raft §7). */
  void skip(Floor to, long floorTerm, Since there) {
    if (termAt(to.index() - 1) == floorTerm) {
      purge(to);
    } else {
      entries.clear();
      voters.clear();
      voters.add(there);
      first = to.index();
      termBeforeFirst = floorTerm;
      synced = first - 1;
    }
    floor = to;
  }
}
