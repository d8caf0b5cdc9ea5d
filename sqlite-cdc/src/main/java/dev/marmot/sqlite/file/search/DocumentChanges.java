package dev.marmot.sqlite.file.search;

import dev.marmot.sqlite.file.db.OwnTable;
import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.file.ddl.FileSchema;
import dev.marmot.sqlite.file.document.HashTable;
import dev.marmot.sqlite.file.triggers.HookSql;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;

/**
 * What a schema change means for the documents of tables that the application writes directly. Such
 * a table ends when it is dropped, renamed or given triggers. Pure functions of a connection.
 */
public final class DocumentChanges {
  private DocumentChanges() {}

  /** The tables that the application writes directly under one schema, and not under the other. */
  public static List<SearchIndex> onlyIn(FileSchema one, FileSchema other) {
    return SearchIndex.all(one).stream()
        .filter(index -> index.isWrittenDirectly() && !index.isWrittenDirectlyIn(other))
        .toList();
  }

  static void forgetEnded(Connection connection, FileSchema before, FileSchema after)
      throws SQLException {
    for (SearchIndex index : onlyIn(before, after)) {
      HashTable.forget(connection, index.number());
      for (OwnTable kept : List.of(OwnTable.HIDDEN, OwnTable.SKIPPED, OwnTable.HELD)) {
        try (Query delete =
            new Query(connection, "DELETE FROM main." + kept.sqlName() + " WHERE tbl=?1")) {
          delete.bind(1, index.key()).update();
        }
      }
    }
  }

  /**
   * Documents of a former table with the same text may still be on their way. They are pending
   * again, so that they do not come back into the new table.
   */
  static void logAgain(Connection connection, FileSchema before, FileSchema after)
      throws SQLException {
    for (SearchIndex index : onlyIn(after, before)) {
      Statements.execute(
          connection,
          "INSERT INTO main.__marmot_change_log(mark,tbl,k0) SELECT %1$s,%2$d+%3$d,k0 FROM main.__marmot_change_log WHERE tbl%%%2$d=%3$d AND seq>(SELECT ifnull(max(max_seq),0) FROM main.__marmot_last WHERE file=(SELECT file FROM main.__marmot_state))"
              .formatted(HookSql.MARK, HookSql.RESENT, index.number()));
    }
  }
}
