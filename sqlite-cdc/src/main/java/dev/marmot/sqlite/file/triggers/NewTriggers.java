package dev.marmot.sqlite.file.triggers;

import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.db.SchemaEdit;
import dev.marmot.sqlite.file.db.Statements;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;

/**
 * Creates triggers. SQLite reads all of {@code sqlite_schema} for each CREATE: minutes of the write
 * lock for ten thousand tables. So many are written there directly, and parsed once
 * (sqlite.org/pragma.html#pragma_writable_schema). Confined to one transaction.
 */
final class NewTriggers {
  static final int MANY = 300;

  private final List<Text> texts = new ArrayList<>();

  private record Text(String name, String table, String sql) {}

  void add(String name, String table, String sql) {
    texts.add(new Text(name, table, sql));
  }

  /**
   * In the order in which they were added; after a failure the transaction is to be rolled back.
   */
  void create(Connection connection) throws SQLException {
    if (texts.size() < MANY) {
      for (Text text : texts) {
        Statements.execute(connection, text.sql());
      }
      return;
    }
    SchemaEdit.run(connection, texts.size(), () -> insert(connection));
  }

  private void insert(Connection connection) throws SQLException {
    try (Query insert =
        new Query(connection, "INSERT INTO main.sqlite_schema VALUES('trigger',?1,?2,0,?3)")) {
      for (Text text : texts) {
        insert.bind(1, text.name()).bind(2, text.table()).bind(3, text.sql()).update();
      }
    }
  }
}
