package dev.marmot.sqlite.keys;

import dev.marmot.sqlite.ReplicaState;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.TreeSet;

/**
 * Which integer keys belong to this node. The keys from 1 on are cut into blocks of one length,
 * which go to the members in turn. Immutable.
 *
 * @param period distance between two blocks of one member
 * @param home first key of this node's first block
 * @param length keys in a block
 * @param span the node leaves a block after so many keys; the rest is for a statement that inserts
 *     several rows
 */
public record BlockRule(long period, long home, long length, long span) {
  /** Keys above this are not dealt out: nobody gets there by inserting. */
  public static final long LAST = KeyRuns.LAST;

  /**
   * Members with numbers up to this have the place of their number, which stays theirs when others
   * leave.
   */
  private static final int MOST_NUMBERED = 16;

  /** Empty when the node needs no blocks: it is alone, or one node writes. */
  public static Optional<BlockRule> of(KeyOwner owner, ReplicaState state) {
    NavigableSet<Integer> members = new TreeSet<>(owner.founders());
    members.addAll(state.minEpoch().keySet());
    members.add(owner.node());
    if (members.size() == 1 || !owner.reservesIn(state.writers())) {
      return Optional.empty();
    }
    boolean numbered = members.last() <= MOST_NUMBERED;
    long places = numbered ? members.last() : members.size();
    long place = numbered ? owner.node() - 1 : members.headSet(owner.node()).size();
    long length = owner.reserve() + owner.reserve() / 2L;
    return Optional.of(
        new BlockRule(places * length, place * length + 1, length, length - owner.reserve() + 1));
  }

  public boolean owns(long key) {
    return key > 0 && Math.floorMod(key - home, period) < length;
  }

  /** First key of the first block of this node that begins above a key. */
  public long after(long key) {
    return home + (Math.floorDiv(key - home, period) + 1) * period;
  }
}
