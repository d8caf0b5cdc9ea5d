package dev.marmot.sqlite.file.keys;

/**
 * Which integer keys of a table belong to this node. The keys from 1 on are cut into blocks of one
 * length, which go to the members in turn. Immutable.
 *
 * @param period distance between two blocks of one member
 * @param home first key of this node's first block
 * @param length keys in a block
 * @param span the node leaves a block after so many keys; the rest is for statements that insert or
 *     skip several rows
 * @param members a hash of the members in their order; 0 where each has the place of its number
 */
public record BlockRule(long period, long home, long length, long span, long members) {
  /** Keys above this are not dealt out, so that no block ends beyond the largest possible key. */
  public static final long LAST = Long.MAX_VALUE - (1L << 40);

  public boolean owns(long key) {
    return key > 0 && Math.floorMod(key - home, period) < length;
  }

  BlockRule withSpan(long keys) {
    return new BlockRule(period, home, length, keys, members);
  }

  /** Whether a statement may begin with the key after this one. */
  public boolean hasRoomAfter(long key) {
    return Math.floorMod(key + 1 - home, period) < span;
  }

  /** First key of the first block of this node that begins above a key. */
  public long after(long key) {
    return home + (Math.floorDiv(key - home, period) + 1) * period;
  }

  /** Whether a block of this node begins after this key. */
  boolean beginsAfter(long key) {
    return after(key) == key + 1;
  }

  /** Whether the blocks of both are dealt out alike, perhaps to different nodes. */
  boolean fits(BlockRule other) {
    return period == other.period && members == other.members;
  }

  /** The first keys of a new table belong to the node that created it, for the rows it seeds. */
  long seeds() {
    return Math.max(256, length);
  }
}
