package dev.marmot.sqlite.file.triggers;

import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.db.SchemaEdit;
import dev.marmot.sqlite.schema.Sql;
import dev.marmot.sqlite.schema.TableSchema;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The statement by which an update trigger logs what was added to the table's counters. Its row
 * names no table and directly precedes the key's. Pure functions.
 *
 * <p>This keeps counters exact while a node lacks its mirror. It logs a difference, because an old
 * value would become wrong when other nodes' increments arrive. It logs no other column, because
 * SQLite could then refuse to drop that column.
 */
public final class IncrementSql {
  private static final String START = " BEGIN INSERT INTO " + HookSql.LOG + "(mark,k0,k1,tbl) ";
  private static final String KEY_STATEMENT = "; INSERT INTO " + Sql.OWN_PREFIX;

  private IncrementSql() {}

  /** The row's {@code k0}. It tells which counters the differences in {@code k1} belong to. */
  public static long signature(List<String> counters) {
    return (1L << 62) + Sql.fold(String.join("\0", counters)).hashCode();
  }

  /** The text of a trigger without that statement. */
  static String without(String trigger) {
    int start = trigger.indexOf(START);
    int end = start < 0 ? -1 : trigger.indexOf(KEY_STATEMENT, start);
    return end < 0 ? trigger : trigger.substring(0, start) + " BEGIN" + trigger.substring(end + 1);
  }

  /**
   * The update triggers whose text has to change, by name.
   *
   * @param counters the counter columns of each table that has any
   */
  public static Map<String, String> due(
      Connection connection, Map<TableSchema, List<String>> counters) throws SQLException {
    Map<String, String> statements = new HashMap<>();
    counters.forEach(
        (table, columns) ->
            statements.put(HookSql.name(table.id(), "u"), statement(table, columns)));
    Map<String, String> texts = new HashMap<>();
    try (Query query =
        new Query(
            connection,
            "SELECT name,sql FROM main.sqlite_schema WHERE name GLOB '__marmot_[0-9]*_u'")) {
      query.forEach(
          row -> {
            String wanted = with(without(row.text(1)), statements.get(row.text(0)));
            if (!wanted.equals(row.text(1))) {
              texts.put(row.text(0), wanted);
            }
          });
    }
    return texts;
  }

  /** Writes what is {@link #due}. The triggers keep their places. In a write transaction. */
  public static void write(Connection connection, Map<String, String> texts) throws SQLException {
    SchemaEdit.run(
        connection,
        1,
        () -> {
          try (Query update =
              new Query(connection, "UPDATE main.sqlite_schema SET sql=?2 WHERE name=?1")) {
            for (Map.Entry<String, String> text : texts.entrySet()) {
              update.bind(1, text.getKey()).bind(2, text.getValue()).update();
            }
          }
        });
  }

  private static String with(String trigger, @Nullable String statement) {
    int body = trigger.indexOf(" BEGIN INSERT INTO __marmot_");
    return statement == null || body < 0
        ? trigger
        : trigger.substring(0, body)
            + statement
            + ";"
            + trigger.substring(body + " BEGIN".length());
  }

  /** A row that gets another key has no earlier value under that key. */
  private static String statement(TableSchema table, List<String> counters) {
    List<String> columns = counters.stream().map(Sql::quote).toList();
    String differences =
        columns.stream()
            .map(
                "quote(CASE WHEN NEW.%1$s IS OLD.%1$s THEN 0 ELSE NEW.%1$s-OLD.%1$s END)"
                    ::formatted)
            .collect(Collectors.joining("||','||"));
    return "%sSELECT %s,%d,%s,%d WHERE NOT(%s)"
        .formatted(
            START,
            HookSql.MARK,
            signature(counters),
            DroppableColumns.aroundBothRows("(SELECT " + differences + ")", columns),
            Hooks.NO_TABLE,
            HookSql.keyChanged(table));
  }
}
