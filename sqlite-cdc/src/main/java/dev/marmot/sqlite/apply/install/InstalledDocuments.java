package dev.marmot.sqlite.apply.install;

import dev.marmot.sqlite.Conflict;
import dev.marmot.sqlite.Conflict.Reason;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.RowKey;
import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.apply.TableWriter;
import dev.marmot.sqlite.apply.WriteSide;
import dev.marmot.sqlite.file.bookkeeping.ChangeLog;
import dev.marmot.sqlite.file.db.CastQuery;
import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.file.document.DocumentHashes;
import dev.marmot.sqlite.file.document.HashTable;
import dev.marmot.sqlite.file.table.RowReader.StoredRow;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;

/**
 * What an installation does for full-text and R-Tree tables besides writing their rows. Inherited
 * documents are not in the order log, so a snapshot neither brings nor removes them, except in a
 * file that has to become the snapshot and in a table that is empty. Confined to the applier
 * thread.
 */
final class InstalledDocuments {
  private static final String THEIRS = DifferenceSql.SNAPSHOT + "." + HashTable.NAME;

  private final WriteSide side;
  private final Differences differences;
  private final boolean hashed;
  private final List<TableDifference> tables = new ArrayList<>();
  private final Set<Long> whole = new HashSet<>();

  /** Call after the comparison, without the write lock. */
  InstalledDocuments(WriteSide side, Differences differences) throws SQLException {
    this.side = side;
    this.differences = differences;
    this.hashed = HashTable.exists(differences.reading());
    for (TableDifference table : differences.tables()) {
      if (table.live().shadow().isPresent()) {
        tables.add(table);
        leaveInherited(table);
      }
    }
  }

  private void leaveInherited(TableDifference table) throws SQLException {
    long number = table.live().id();
    if (differences.mustInstall() || !HashTable.hasAny(side.connection(), number)) {
      whole.add(number);
    } else if (hashed) {
      table.forgetWhere(
          ("coalesce((SELECT inherited FROM %s WHERE tbl=%3$d AND id=d.k0),"
                  + "(SELECT inherited FROM main.%2$s WHERE tbl=%3$d AND id=d.k0))")
              .formatted(THEIRS, HashTable.NAME, number));
    } else {
      table.forgetWhere("1");
    }
  }

  private DocumentHashes hashes(TableDifference table) throws SQLException {
    return Objects.requireNonNull(side.tables().withId(table.live().id()))
        .documents()
        .orElseThrow();
  }

  /**
   * Makes the changed documents pending that the snapshot would replace. Call first in the
   * transaction.
   *
   * @param sends whether documents may be logged; otherwise they only stay
   */
  void keepChanged(boolean sends) throws SQLException {
    for (TableDifference table : tables) {
      DocumentHashes hashes = hashes(table);
      try (CastQuery insert = ChangeLog.insertion(side.connection(), table.live().id(), 1)) {
        for (long rowid : table.rowids()) {
          List<SqliteValue> key = List.of(new SqliteValue.Int(rowid));
          if (!hashes.isChanged(rowid)) {
            continue;
          }
          if (sends) {
            insert.bind(key).update();
            hashes.note(rowid, false);
          } else {
            table.forget(key);
          }
        }
      }
    }
    side.readLog();
  }

  /** Only this file has the inherited documents that are about to be replaced. */
  void keepReplaced(TableDifference table, TableWriter writer) throws SQLException {
    if (!tables.contains(table) || whole.contains(table.live().id())) {
      return;
    }
    DocumentHashes hashes = hashes(table);
    long position = differences.snapshot().state().position();
    for (long rowid : table.rowids()) {
      StoredRow row =
          hashes.isInherited(rowid) ? writer.find(List.of(new SqliteValue.Int(rowid))) : null;
      if (row != null) {
        RowKey key = writer.rowKey(row.key());
        RowImage image = writer.image(row, writer.keys().keyHash(key.canonical()));
        side.kept().conflicts().add(key, new Conflict(image, 0, 0, position, Reason.OVERWRITTEN));
      }
    }
  }

  /** Call after the rows are written. */
  void noteWritten() throws SQLException {
    for (TableDifference table : tables) {
      DocumentHashes hashes = hashes(table);
      for (long rowid : table.rowids()) {
        hashes.note(rowid, !hashed);
      }
      if (hashed) {
        long number = table.live().id();
        Statements.execute(
            side.connection(),
            ("UPDATE main.%s AS m SET inherited=s.inherited FROM %s AS s WHERE m.tbl=%d AND %s"
                    + " AND (s.tbl,s.id,s.hash)=(m.tbl,m.id,m.hash) AND s.inherited<>m.inherited")
                .formatted(
                    HashTable.NAME, THEIRS, number, whole.contains(number) ? "1" : "m.inherited"));
      }
    }
  }
}
