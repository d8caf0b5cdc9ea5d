package dev.marmot.sqlite.apply;

import dev.marmot.sqlite.RowKey;
import dev.marmot.sqlite.schema.TableSchema;
import java.sql.SQLException;

/**
 * Tells the pending keys that an application wrote from those that Marmot only resends. Confined to
 * the apply transaction.
 *
 * @param applied newest row of the change log that was applied before the transaction
 */
public record PendingResends(WriteSide side, long applied) {
  /**
   * Whether the key is pending, but not because the application wrote it, nor as a repair, which
   * has to win.
   *
   * @param covered the log is applied up to this row, too
   */
  public boolean isOnlyResent(TableSchema table, RowKey key, long covered) throws SQLException {
    long newest = side.pending().newestSeq(table.id(), key.canonical()).orElse(0);
    return newest > 0
        && side.changeLog().causeAt(newest).resent()
        && side.pending().writtenBeforeResend(table.id(), key.canonical())
            <= Math.max(applied, covered)
        && !side.kept().skipped().contains(key);
  }

  /** Takes the key out of the change log if it {@link #isOnlyResent}; returns whether it did. */
  public boolean cancel(TableSchema table, RowKey key, long keyHash, long covered)
      throws SQLException {
    if (!isOnlyResent(table, key, covered)) {
      return false;
    }
    long seq = side.pending().newestSeq(table.id(), key.canonical()).orElseThrow();
    side.changeLog().cancel(seq);
    side.merging().cancelled(keyHash, seq);
    side.pending().settle(table.id(), key.canonical());
    return true;
  }
}
