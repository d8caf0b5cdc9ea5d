package dev.marmot.sqlite.file.search;

import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.ddl.FileSchema;
import dev.marmot.sqlite.schema.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Map;
import java.util.TreeMap;

/** What a file records about a search index, as a row of {@code __marmot_meta}. */
public enum IndexNote {
  /** This file's schema change affects it; other nodes need its state. Holds the change's id. */
  TO_SEND,
  /** Marmot has filled it or may have left it stale; the author's state decides. */
  AWAITED,
  /** The same for a table that the application writes directly: replaced only while it is empty. */
  TO_COMPARE,
  /** It differs from the author's. Holds the reason. */
  DIFFERS;

  private String prefix() {
    return "index_" + Sql.fold(name()) + ":";
  }

  /** Selects name and value of all notes of this kind. */
  String select() {
    return "SELECT substr(key,%d),value FROM main.__marmot_meta WHERE key GLOB '%s*'"
        .formatted(prefix().length() + 1, prefix());
  }

  /** Values by the name of the index in lower case. */
  public Map<String, String> all(Connection connection) throws SQLException {
    Map<String, String> notes = new TreeMap<>();
    try (Query query = new Query(connection, select())) {
      query.forEach(row -> notes.put(row.text(0), row.text(1)));
    }
    return notes;
  }

  void set(Connection connection, String index, String value) throws SQLException {
    try (Query query =
        new Query(connection, "INSERT OR REPLACE INTO main.__marmot_meta VALUES(?1,?2)")) {
      query.bind(1, prefix() + index).bind(2, value).update();
    }
  }

  void remove(Connection connection, String index) throws SQLException {
    try (Query query = new Query(connection, "DELETE FROM main.__marmot_meta WHERE key=?1")) {
      query.bind(1, prefix() + index).update();
    }
  }

  /** Forgets the notes of the indexes that a schema change removes. */
  static void forgetDropped(Connection connection, FileSchema before, FileSchema after)
      throws SQLException {
    for (SearchIndex index : SearchIndex.all(before)) {
      if (!after.objects().contains(index.table())) {
        for (IndexNote note : values()) {
          note.remove(connection, index.key());
        }
      }
    }
  }
}
