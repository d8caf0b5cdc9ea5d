package dev.marmot.sqlite.migration.capture;

import dev.marmot.sqlite.file.bookkeeping.Bookkeeping;
import dev.marmot.sqlite.file.bookkeeping.StoreOptions;
import dev.marmot.sqlite.file.db.Extensions;
import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.db.SqliteError;
import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.file.ddl.FileSchema;
import dev.marmot.sqlite.file.ddl.state.KnownFile;
import dev.marmot.sqlite.file.triggers.Hooks;
import dev.marmot.sqlite.file.triggers.Hooks.Gaps;
import dev.marmot.sqlite.schema.Sql;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * What a migration script makes of a file's schema. It is tried on a copy without rows, which is
 * removed. Immutable.
 */
public record TriedScript(FileSchema before, FileSchema after) {
  /**
   * Tries it.
   *
   * @param file only read
   * @param script SQL statements, separated by semicolons
   * @throws SQLException when SQLite refuses one of them
   * @throws IOException when there is no place for the copy
   */
  public static TriedScript run(Connection file, StoreOptions options, String script)
      throws SQLException, IOException {
    Path directory = Files.createTempDirectory("marmot-plan");
    Path copy = directory.resolve("schema.db");
    try (Connection then = Extensions.connect(copy.toString());
        Connection now = Extensions.connect(copy.toString())) {
      Statements.execute(now, "PRAGMA journal_mode=WAL");
      Statements.execute(now, "PRAGMA synchronous=OFF");
      for (String sql : texts(file)) {
        create(now, sql);
      }
      Bookkeeping.create(now, new SecureRandom());
      Hooks hooks = new Hooks(options.schemaReader(), () -> {}, Gaps.COMPARED);
      var unused = hooks.install(now, false, 0);
      KnownFile before = Recognition.first(now, options);
      Statements.execute(then, "BEGIN");
      Statements.number(then, "SELECT count(*) FROM sqlite_schema");
      try (Statement statement = now.createStatement()) {
        statement.executeUpdate(script); // the driver runs all of them
      }
      unused = hooks.install(now, true, 0);
      try (DifferingKeys none = new DifferingKeys(now);
          Recognition changed = new Recognition(before, Optional.of(then), now, options, none)) {
        return new TriedScript(before.schema(), changed.run().schema());
      }
    } finally {
      for (String suffix : List.of("", "-wal", "-shm")) {
        Files.deleteIfExists(directory.resolve("schema.db" + suffix));
      }
      Files.deleteIfExists(directory);
    }
  }

  private static List<String> texts(Connection file) throws SQLException {
    List<String> texts = new ArrayList<>();
    try (Query query =
        new Query(
            file,
            "SELECT name,sql FROM main.sqlite_schema WHERE sql NOT NULL"
                + " AND name NOT GLOB 'sqlite_*' ORDER BY rowid")) {
      query.forEach(
          row -> {
            if (!Sql.isOwn(row.text(0))) {
              texts.add(row.text(1));
            }
          });
    }
    return texts;
  }

  /** Tables of a virtual one are there already, and its module may be missing here. */
  private static void create(Connection copy, String sql) throws SQLException {
    try {
      Statements.execute(copy, sql);
    } catch (SQLException e) {
      if (!SqliteError.isStatementFault(e)) {
        throw e;
      }
    }
  }
}
