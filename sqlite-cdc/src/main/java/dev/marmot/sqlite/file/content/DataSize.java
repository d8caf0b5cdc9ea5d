package dev.marmot.sqlite.file.content;

import dev.marmot.sqlite.file.db.DatabaseFile;
import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.schema.Sql;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** How much data of an application a database has. Stateless. */
public final class DataSize {
  private static final Duration LOCK_WAIT = Duration.ofSeconds(5);

  private DataSize() {}

  /** The bytes of its used pages; 0 if no table of the application has a row. */
  public static long ofDatabase(Path database) {
    if (database.toFile().length() == 0) {
      return 0;
    }
    DatabaseFile file = new DatabaseFile(database, LOCK_WAIT);
    try (Connection connection = file.connectReadOnly();
        Query tables =
            new Query(
                connection,
                "SELECT name FROM pragma_table_list WHERE schema='main' AND type!='view' AND name NOT GLOB 'sqlite_*' AND type!='virtual'")) {
      List<String> names = new ArrayList<>();
      tables.forEach(row -> names.add(row.text(0)));
      for (String name : names) {
        if (!Sql.isOwn(name) && hasRows(connection, name)) {
          return Statements.number(
              connection,
              "SELECT (page_count-freelist_count)*page_size FROM pragma_page_count, pragma_freelist_count, pragma_page_size");
        }
      }
      return 0;
    } catch (SQLException e) {
      throw file.explained("read", e);
    }
  }

  private static boolean hasRows(Connection connection, String table) {
    try {
      return Statements.number(
              connection, "SELECT EXISTS(SELECT 1 FROM main." + Sql.quote(table) + " NOT INDEXED)")
          > 0;
    } catch (SQLException e) {
      return true; // reading it needs a collation of the application
    }
  }
}
