package dev.marmot.sqlite.machine;

import dev.marmot.sqlite.ChangeSet;
import dev.marmot.sqlite.ProtocolRules;
import dev.marmot.sqlite.ProtocolRules.Rule;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.RowMove;
import dev.marmot.sqlite.TableShape;
import dev.marmot.sqlite.apply.ApplyTransaction;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Gives new keys to the rows that one change set moves, and remembers the last one of each table
 * (docs/internals/protocol.md#new-keys). A function of what is ordered. Confined to that change
 * set.
 */
record MoveTargets(
    ApplyTransaction tx, InsertedKeys inserted, ProtocolRules rules, ChangeSet changes) {
  /** No node has this id. Its moves are the newest of their tables. */
  private static final int NOBODY = 0;

  // In place of the old key, which kind of range the move belongs to.
  private static final long FIXED = 0;
  private static final long RESERVED = 1;

  /** Keys in a reserved range. Its ends are multiples of this. */
  static final long RANGE = 50_000_000;

  /** A node can choose so many keys that are not ordered yet before it meets a reserved range. */
  private static final long GAP = 100_000_000;

  /**
   * Keys that stay free between two change sets. A rebuilt table goes on after its largest key
   * until it has its triggers again.
   */
  private static final long PAUSE = 1_000;

  /** Above this key there is no room for a range. */
  static final long LAST = 1L << 60;

  /**
   * The new keys, in the order of the rows.
   *
   * @param rows of one table, in the order of their keys
   */
  long[] of(List<RowImage> rows) {
    RowImage last = rows.get(rows.size() - 1);
    if (last.ownership() == RowImage.KeyOwnership.NONE) {
      return fixed(rows);
    }
    long largest = Math.max(last.rowid().orElseThrow(), inserted.largest(last));
    return largest > LAST || !rules.keep(Rule.MOVED_ROWS_ASCEND)
        ? fixed(rows)
        : reserved(last, rows.size(), largest);
  }

  /** SQLite goes on above the largest key of a table without blocks, so these keys count down. */
  private long[] fixed(List<RowImage> rows) {
    String table = rows.get(0).table();
    OptionalLong last = tx.moveOf(NOBODY, table, FIXED).stream().mapToLong(RowMove::to).findFirst();
    long[] keys = new long[rows.size()];
    for (int i = 0; i < keys.length; i++) {
      keys[i] = FreeKeys.next(last, rows.get(i).rowid().orElseThrow());
      last = OptionalLong.of(keys[i]);
    }
    tx.move(new RowMove(NOBODY, 0, table, FIXED, last.orElseThrow(), 0));
    if (rules.keep(Rule.MOVED_ROWS_ASCEND)) {
      Arrays.sort(keys);
    }
    return keys;
  }

  private long[] reserved(RowImage row, int count, long largest) {
    long last =
        open(row.table())
            .filter(it -> it % RANGE + PAUSE + count < RANGE)
            .filter(it -> largest < it - GAP / 2 || largest >= end(it))
            .map(it -> it + PAUSE)
            .orElseGet(() -> end(largest + GAP));
    long[] keys = new long[count];
    Arrays.setAll(keys, i -> last + 1 + i);
    tx.move(new RowMove(NOBODY, term(), row.table(), RESERVED, last + count, 0));
    tx.keyUsed(tx.under(row.keyOnly(), end(last)), false); // so every node goes on above the range
    return keys;
  }

  private static long end(long key) {
    return key - key % RANGE + RANGE;
  }

  private long term() {
    return tx.state().writers().number();
  }

  /** The last key that was given from the table's range. A single writer does not skip it. */
  private Optional<Long> open(String table) {
    return tx.moveOf(NOBODY, table, RESERVED)
        .filter(it -> it.file() == term() && it.to() > 0)
        .map(RowMove::to);
  }

  /**
   * Gives up each range in which the change set inserts a row, as it can after a rebuild of the
   * table. Call before {@link #of}.
   */
  void closeEntered() {
    TableShape shape = null;
    long last = 0;
    for (RowImage row : changes.rows()) {
      long key = row.ownership() == RowImage.KeyOwnership.NONE ? 0 : row.rowid().orElse(0);
      if (key > GAP && !row.shape().equals(shape)) {
        shape = row.shape();
        last = open(row.table()).orElse(0L);
      }
      if (key > GAP && last > 0 && key > last && key < end(last)) {
        tx.move(new RowMove(NOBODY, 0, row.table(), RESERVED, 0, 0));
        last = 0;
      }
    }
  }
}
