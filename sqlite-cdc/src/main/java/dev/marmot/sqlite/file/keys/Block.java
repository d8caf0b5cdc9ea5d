package dev.marmot.sqlite.file.keys;

/**
 * Where Marmot has left one table in this node's keys: a row of {@link BlockTable}. Triggers may
 * have moved the table's counter on to later blocks since. Immutable.
 *
 * @param number under which the triggers log the table
 * @param first key of the block
 * @param last after this key the next block begins
 * @param used largest key that is known to be used
 */
public record Block(long number, String table, BlockRule rule, long first, long last, long used) {
  /** Rows that were skipped may have used up so many keys that no row has. */
  private static final long SKIPPED = 1_000;

  /** The first block above a key. */
  static Block above(long number, String table, BlockRule rule, long floor, long used) {
    long first = rule.after(Math.min(BlockRule.LAST, Math.max(floor, used)));
    return new Block(number, table, rule, first, first + rule.span() - 1, used);
  }

  /** The block of the node that created the table. */
  public static Block ofSeeds(long number, String table, KeyLayout layout, long used) {
    BlockRule rule = layout.low();
    long last = rule.seeds() - (rule.length() - rule.span());
    return used < last
        ? new Block(number, table, rule, 1, last, used)
        : aboveSeeds(number, table, layout, used);
  }

  /** The first block of the other nodes. */
  public static Block aboveSeeds(long number, String table, KeyLayout layout, long used) {
    return layout.above(number, table, layout.low().seeds(), used);
  }

  /** Whether it is {@link #ofSeeds}. */
  public boolean hasSeeds() {
    return first == 1 && (rule.home() != 1 || last > rule.span());
  }

  /** The same place in a table that was renamed or rebuilt. */
  public Block of(long otherNumber, String otherTable) {
    return new Block(otherNumber, otherTable, rule, first, last, used);
  }

  /**
   * The block in which the table goes on.
   *
   * @param largest key that a row has or had
   * @param counter what {@code sqlite_sequence} says
   */
  public Block past(long largest, long counter) {
    long reached = Math.max(used, largest);
    long key = Math.max(reached, counter);
    if (counter != first - 1 && !rule.beginsAfter(counter)) {
      reached = key;
    }
    if (key < last) {
      return new Block(number, table, rule, first, last, reached);
    }
    long floor = rule.hasRoomAfter(key) ? key + 1 - rule.span() : key;
    long begin = rule.after(floor);
    return new Block(number, table, rule, begin, begin + rule.span() - 1, reached);
  }

  /** The next block, because another node has inserted rows into this one. */
  public Block left() {
    return above(number, table, rule, hasSeeds() ? rule.seeds() : last, used);
  }

  /**
   * Whether the application has set the counter, as far as that can be told from inserts.
   *
   * @param largest key that a row has or had
   */
  public boolean isStartValue(long largest, long counter) {
    long known = Math.max(used, largest);
    long reached = Math.max(known, first - 1);
    if (counter <= reached || (counter < last && counter - reached <= SKIPPED)) {
      return false;
    }
    if (!rule.owns(counter) && !rule.beginsAfter(counter)) {
      return true;
    }
    long beyondNext = counter + 1 - rule.after(known);
    return counter - reached > SKIPPED
        && (beyondNext < 0 || beyondNext > (rule.hasRoomAfter(known) ? 0 : SKIPPED));
  }
}
