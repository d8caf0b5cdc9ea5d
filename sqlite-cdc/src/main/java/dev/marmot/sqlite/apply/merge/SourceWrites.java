package dev.marmot.sqlite.apply.merge;

import dev.marmot.sqlite.Conflict;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.WriteResult;
import dev.marmot.sqlite.apply.WriteSide;
import dev.marmot.sqlite.apply.merge.MergeNotes.Written;
import dev.marmot.sqlite.file.db.SqliteReplicationException;
import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.file.table.RowReader.StoredRow;
import dev.marmot.sqlite.schema.Sql;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;

/**
 * Carries out what was decided for the rows of one source. Confined to the transaction of the
 * merge.
 */
final class SourceWrites {
  /** The order log has no entry yet. */
  private static final long POSITION = 0;

  private final WriteSide side;
  private final MergeNotes notes;
  private final int self;
  private final int node;
  private long written;
  private long logged;

  SourceWrites(WriteSide side, MergeNotes notes, int self, int node) {
    this.side = side;
    this.notes = notes;
    this.self = self;
    this.node = node;
  }

  MergeCounts counts() {
    return new MergeCounts(node, written, logged);
  }

  /** Writes or logs each row of the source's table that the target lacks. */
  void apply(TablePair table) throws SQLException {
    table.forEachInSource(
        (row, key) -> {
          RowOutcome outcome = notes.outcome(table.id(), key);
          Optional<Conflict.Reason> reason = outcome.reason();
          if (outcome.writes()) {
            write(table, row, outcome);
          } else if (reason.isPresent()) {
            logged++;
            side.kept()
                .conflicts()
                .add(
                    table.writer().rowKey(row.key()),
                    new Conflict(table.image(row), node, self, POSITION, reason.get()));
          }
        });
  }

  private void write(TablePair table, StoredRow row, RowOutcome outcome) throws SQLException {
    boolean added = outcome == RowOutcome.ADD;
    RowImage image = table.image(row);
    if (added && table.isKeyless()) {
      image = image.under(freeRowid(table, image.rowid().orElseThrow()), 0);
    }
    side.triggers().suspend(table.schema());
    if (table.writer().write(image, null) instanceof WriteResult.Refused refused) {
      throw new SqliteReplicationException(
          "cannot merge: table %s of node %d rejects a row of node %d: %s; declare the table alike in both files"
              .formatted(table.schema().name(), self, node, refused.reason()),
          null);
    }
    written++;
    // Without a key, a row from before the first start may be in the next source, too.
    boolean inserted =
        added
            && (!table.isKeyless()
                || notes.written(true, table.id(), table.canonical(row.key())) == Written.INSERTED);
    notes.write(
        false,
        table.id(),
        table.canonical(image.key()),
        inserted ? Written.INSERTED : Written.CHANGED);
  }

  private long freeRowid(TablePair table, long wanted) throws SQLException {
    if (table.inTarget(List.of(new SqliteValue.Int(wanted))) == null) {
      return wanted;
    }
    long rowid =
        Statements.number(
            side.connection(),
            "SELECT max(%s) FROM main.%s"
                .formatted(
                    Sql.rowid(table.schema().rowidName().orElseThrow()),
                    Sql.quote(table.schema().name())));
    while (table.inTarget(List.of(new SqliteValue.Int(rowid))) != null) {
      rowid = rowid == Long.MAX_VALUE ? 1 : rowid + 1;
    }
    return rowid;
  }

  /**
   * Deletes the target's row if the source has deleted it, and nothing else has written it or
   * references it.
   */
  void delete(TablePair table, List<SqliteValue> key, List<DeclaredReference> references)
      throws SQLException {
    byte[] canonical = table.canonical(key);
    if (table.isInSource(key)
        || notes.written(false, table.id(), canonical) != Written.NOT
        || table.inTarget(key) == null) {
      return;
    }
    for (DeclaredReference reference : references) {
      if (reference.parent().equals(Sql.fold(table.schema().name()))
          && reference.isUsed(side.connection(), table.schema(), key)) {
        return;
      }
    }
    side.triggers().suspend(table.schema());
    table.writer().delete(key);
    notes.write(false, table.id(), canonical, Written.CHANGED);
    written++;
  }
}
