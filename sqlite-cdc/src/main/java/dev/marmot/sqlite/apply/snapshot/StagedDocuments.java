package dev.marmot.sqlite.apply.snapshot;

import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.file.bookkeeping.ChangeLog;
import dev.marmot.sqlite.file.db.ApplicationTransactions;
import dev.marmot.sqlite.file.db.CastQuery;
import dev.marmot.sqlite.file.db.DatabaseFile;
import dev.marmot.sqlite.file.db.Waiting;
import dev.marmot.sqlite.file.db.WriteTurn;
import dev.marmot.sqlite.file.document.DocumentHashes;
import dev.marmot.sqlite.file.document.HashTable;
import dev.marmot.sqlite.file.document.RowidRanges;
import dev.marmot.sqlite.file.triggers.HookSql;
import dev.marmot.sqlite.schema.DatabaseSchema;
import dev.marmot.sqlite.schema.TableSchema;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Arrays;
import java.util.List;

/** The changed documents in a copy of the live file, which no change log names yet. Stateless. */
final class StagedDocuments {
  /** Rows of the change log in one transaction: some milliseconds. */
  private static final int STEP = 5_000;

  private StagedDocuments() {}

  /**
   * Makes them pending in the copy. They are logged in the live file, too: the copy waits for their
   * records, and the application may undo a change before capture has seen it.
   */
  static void log(Connection copy, DatabaseSchema schema, DatabaseFile live) throws SQLException {
    for (TableSchema table : schema.documents().values()) {
      long[] changed;
      try (DocumentHashes hashes = new DocumentHashes(copy, table)) {
        changed = hashes.changed(RowidRanges.all());
      }
      for (int from = 0; from < changed.length; from += STEP) {
        long[] step = Arrays.copyOfRange(changed, from, Math.min(changed.length, from + STEP));
        String what = "log changed documents";
        var unused = Waiting.immediately(copy, what, () -> resend(copy, table, step));
        try (Connection file = live.connect()) {
          WriteTurn turn = ApplicationTransactions.of(file).turn(false);
          var unusedToo = turn.write(file, what, () -> resend(file, table, step));
        }
      }
    }
  }

  private static boolean resend(Connection file, TableSchema table, long[] rowids)
      throws SQLException {
    try (CastQuery insert = ChangeLog.insertion(file, HookSql.RESENT + table.id(), 1)) {
      for (long rowid : rowids) {
        insert.bind(List.of(new SqliteValue.Int(rowid))).update();
      }
    }
    return true;
  }

  /** For a copy whose changed documents nobody sends: whoever gets it must not send them either. */
  static void inherit(Connection copy, DatabaseSchema schema) throws SQLException {
    var unused =
        Waiting.immediately(
            copy,
            "hash the documents",
            () -> {
              HashTable.inheritChanged(copy, schema);
              return true;
            });
  }
}
