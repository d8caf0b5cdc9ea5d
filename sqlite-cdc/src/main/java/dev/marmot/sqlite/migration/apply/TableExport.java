package dev.marmot.sqlite.migration.apply;

import dev.marmot.sqlite.file.db.PrivateFiles;
import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.schema.Sql;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;

/** Saves a table in a SQLite file of its own beside the database. Pure functions. */
final class TableExport {
  private TableExport() {}

  /** Outside a transaction. Returns the file; one from an earlier attempt is left as it is. */
  static Path save(Connection connection, String table, long position)
      throws SQLException, IOException {
    String database =
        Statements.text(connection, "SELECT file FROM pragma_database_list WHERE name='main'")
            .orElseThrow();
    Path file = Path.of(database + ".before-" + position);
    if (!Files.exists(file)) {
      var unused = PrivateFiles.create(file);
    }
    try (Query attach = new Query(connection, "ATTACH ?1 AS export")) {
      attach.bind(1, file.toString()).update();
    }
    try {
      Statements.execute(
          connection,
          "CREATE TABLE IF NOT EXISTS export.%1$s AS SELECT * FROM main.%1$s"
              .formatted(Sql.quote(table)));
    } finally {
      Statements.execute(connection, "DETACH export");
    }
    return file;
  }
}
