package dev.marmot.sqlite.keys;

/**
 * Where one table stands in this node's keys: a row of {@link BlockTable}. Immutable.
 *
 * @param number under which the hooks log the table
 * @param first key of the present block
 * @param last after this key the next block begins
 * @param used largest key that is known to be used; later ones of the present block are not counted
 */
public record Block(long number, String table, BlockRule rule, long first, long last, long used) {
  /**
   * The first keys of a new table belong to the node that created it, for the rows that it seeds.
   */
  public static final long SEEDS = 256;

  /** The first block above a key. */
  public static Block above(long number, String table, BlockRule rule, long floor, long used) {
    long first = rule.after(Math.min(BlockRule.LAST, Math.max(floor, used)));
    return new Block(number, table, rule, first, first + rule.span() - 1, used);
  }

  /** The block of the node that created the table. */
  public static Block ofSeeds(long number, String table, BlockRule rule, long used) {
    long last = SEEDS - (rule.length() - rule.span());
    return used < last
        ? new Block(number, table, rule, 1, last, used)
        : above(number, table, rule, SEEDS, used);
  }

  /** Whether the key after this one is in the block. */
  public boolean follows(long key) {
    return key >= first - 1 && key < last;
  }

  /** Whether it is {@link #ofSeeds}. */
  public boolean hasSeeds() {
    return last - first >= rule.span();
  }

  /** The same block, or a later one, once a key is used. */
  public Block past(long key) {
    long largest = Math.max(key, used);
    return largest < last
        ? new Block(number, table, rule, first, last, largest)
        : above(number, table, rule, 0, largest);
  }
}
