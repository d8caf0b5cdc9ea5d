package dev.marmot.sqlite.hooks;

import dev.marmot.sqlite.db.Query;
import dev.marmot.sqlite.db.Statements;
import dev.marmot.sqlite.schema.SchemaReader;
import dev.marmot.sqlite.schema.TableSchema;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.Map;
import java.util.regex.Pattern;

/**
 * Rewrites the tables and triggers that an earlier release created: columns without a type, the
 * default of the change log's {@code mark}, and triggers that keep a column from being dropped.
 * Stateless.
 *
 * <p>The texts are edited in {@code sqlite_schema}, which changes no row. The triggers keep their
 * places there ({@link TriggerMarker}), and the remembered schema cookie advances with the file's,
 * so capture does not take the edit for a migration.
 */
public final class OlderTexts {
  private static final Pattern UNTYPED = Pattern.compile("(?<=[(, ])(value|x|k\\d+)(?=[,)])");
  private static final Pattern UNMARKED =
      Pattern.compile(
          "(INSERT INTO " + HookSql.LOG + "\\()(tbl(?:,k\\d+)+\\) (?:VALUES\\(|SELECT ))");

  private OlderTexts() {}

  /** Does nothing to a file of this release. In a write transaction. */
  public static void rewrite(Connection connection) throws SQLException {
    Map<String, String> texts = new HashMap<>();
    try (Query query =
        new Query(
            connection,
            """
            SELECT name, sql, type='table' FROM main.sqlite_schema
            WHERE (type='trigger' AND name GLOB '__marmot_[0-9]*') OR (type='table' AND name IN
              ('__marmot_meta','__marmot_change_log','__marmot_guard','__marmot_note'))
            """)) {
      query.forEach(
          row -> {
            String old = row.text(1);
            String text = row.number(2) == 1 ? typed(old) : marking(old);
            if (!text.equals(old)) {
              texts.put(row.text(0), text);
            }
          });
    }
    if (!texts.isEmpty()) {
      addProbes(connection, texts);
      write(connection, texts);
    }
  }

  private static String typed(String table) {
    return UNTYPED
        .matcher(table.replace(" DEFAULT (" + HookSql.MARK + ")", ""))
        .replaceAll("$1 BLOB");
  }

  private static String marking(String trigger) {
    return UNMARKED.matcher(trigger).replaceAll("$1mark,$2" + HookSql.MARK + ",");
  }

  private static void addProbes(Connection connection, Map<String, String> texts)
      throws SQLException {
    for (TableSchema table : new SchemaReader().read(connection).tables().values()) {
      HookSql.of(table)
          .forEach(
              (name, text) -> {
                if (name.contains("_q") || name.contains("_r")) {
                  texts.put(name, text);
                }
              });
    }
  }

  private static void write(Connection connection, Map<String, String> texts) throws SQLException {
    long cookie = Statements.number(connection, "PRAGMA main.schema_version");
    Statements.execute(connection, "PRAGMA writable_schema=ON");
    try (Query update =
        new Query(connection, "UPDATE main.sqlite_schema SET sql=?2 WHERE name=?1")) {
      for (Map.Entry<String, String> text : texts.entrySet()) {
        update.bind(1, text.getKey()).bind(2, text.getValue()).update();
      }
      Statements.execute(connection, "PRAGMA main.schema_version=" + (cookie + 1));
    } finally {
      Statements.execute(connection, "PRAGMA writable_schema=RESET");
    }
    Statements.execute(connection, "UPDATE main.__marmot_schema SET cookie=cookie+1");
  }
}
