package dev.marmot.sqlite.apply.merge;

import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.apply.merge.MergeNotes.Written;
import dev.marmot.sqlite.file.content.RowHash;
import dev.marmot.sqlite.file.table.RowReader.StoredRow;
import java.sql.SQLException;
import java.util.EnumSet;
import java.util.Set;

/**
 * Decides what becomes of the rows of one table of a source, regardless of their parents. Confined
 * to the transaction of the merge.
 */
final class RowComparison {
  private final TablePair table;
  private final MergeNotes notes;
  private final RowIdentity identity;
  private final boolean wasEqual;

  /**
   * @param wasEqual whether the two change logs name every row that differs
   */
  RowComparison(TablePair table, MergeNotes notes, RowIdentity identity, boolean wasEqual) {
    this.table = table;
    this.notes = notes;
    this.identity = identity;
    this.wasEqual = wasEqual;
  }

  /** Notes the outcome of each row; returns those that occurred, except for the usual one. */
  Set<RowOutcome> run() throws SQLException {
    Set<RowOutcome> occurred = EnumSet.noneOf(RowOutcome.class);
    if (wasEqual && !notes.isWritten(table.id())) {
      return occurred;
    }
    if (table.isKeyless() && !wasEqual) {
      countTarget();
    }
    table.forEachInSource(
        (row, key) -> {
          RowOutcome outcome = unlessUniqueIsTaken(row, outcome(row, key));
          if (outcome != RowOutcome.PRESENT) {
            notes.decide(table.id(), key, outcome);
            occurred.add(outcome);
          }
        });
    return occurred;
  }

  /** A row that was inserted since the first start is a copy of no other file's row. */
  private void countTarget() throws SQLException {
    notes.forgetUnmatched();
    table.forEachInTarget(
        (row, key) -> {
          if (notes.written(false, table.id(), key) != Written.INSERTED) {
            notes.addUnmatched(RowHash.ofValues(row.values()));
          }
        });
  }

  private RowOutcome outcome(StoredRow row, byte[] key) throws SQLException {
    Written here = notes.written(false, table.id(), key);
    Written there = notes.written(true, table.id(), key);
    if (table.isKeyless() && (there == Written.INSERTED || !wasEqual)) {
      boolean present = there != Written.INSERTED && notes.match(RowHash.ofValues(row.values()));
      return present ? RowOutcome.PRESENT : RowOutcome.ADD;
    }
    boolean unchanged = wasEqual && there == Written.NOT;
    if (unchanged && here == Written.NOT) {
      return RowOutcome.PRESENT;
    }
    StoredRow mine = table.inTarget(row.key());
    if (mine == null) {
      if (unchanged) {
        return RowOutcome.OBSOLETE;
      }
      return here == Written.NOT ? RowOutcome.ADD : RowOutcome.DELETED;
    }
    return mine.values().equals(row.values()) && mine.key().equals(row.key())
        ? RowOutcome.PRESENT
        : differing(mine, row, here, there);
  }

  private RowOutcome differing(StoredRow mine, StoredRow row, Written here, Written there) {
    boolean commonBase = wasEqual && here != Written.INSERTED && there != Written.INSERTED;
    boolean oneRow = identity.isOneRow(mine, row, commonBase);
    if (wasEqual && there == Written.NOT) {
      return oneRow ? RowOutcome.PRESENT : RowOutcome.OBSOLETE;
    } else if (!oneRow) {
      return RowOutcome.KEY_TAKEN;
    }
    return wasEqual && here == Written.NOT ? RowOutcome.UPDATE : RowOutcome.OVERWRITTEN;
  }

  private RowOutcome unlessUniqueIsTaken(StoredRow row, RowOutcome outcome) throws SQLException {
    if (!outcome.writes() || table.schema().uniqueIndexes().isEmpty()) {
      return outcome;
    }
    RowImage image = table.image(row);
    if (outcome == RowOutcome.ADD && table.isKeyless()) {
      image = image.under(Long.MIN_VALUE, 0); // the row under its own rowid may be in its way
    }
    if (table.writer().unique().colliders(image).isEmpty()) {
      return outcome;
    }
    return outcome == RowOutcome.ADD ? RowOutcome.UNIQUE_TAKEN : RowOutcome.OVERWRITTEN;
  }
}
