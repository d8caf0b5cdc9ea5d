package dev.marmot.sqlite.upgrade;

import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.db.SchemaEdit;
import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.file.triggers.HookSql;
import dev.marmot.sqlite.file.triggers.HookTables;
import dev.marmot.sqlite.schema.SchemaReader;
import dev.marmot.sqlite.schema.Sql;
import dev.marmot.sqlite.schema.TableSchema;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/**
 * Rewrites the tables and triggers that an earlier release created: columns without a type, the
 * default and the ranges of the change log's {@code mark}, its missing {@code time}, and the
 * triggers for displaced rows. Stateless.
 *
 * <p>The texts are edited in {@code sqlite_schema}, which changes no row. The triggers keep their
 * places there ({@code TriggerMarker}), and the remembered schema cookie advances with the file's,
 * so capture does not take the edit for a migration.
 */
final class OlderTexts {
  private static final Pattern UNTYPED = Pattern.compile("(?<=[(, ])(value|x|k\\d+)(?=[,)])");
  private static final Pattern UNMARKED =
      Pattern.compile(
          "(INSERT INTO " + HookSql.LOG + "\\()(tbl(?:,k\\d+)+\\) (?:VALUES\\(|SELECT ))");

  private static final Pattern UNTIMED =
      Pattern.compile(
          "(INSERT INTO "
              + HookSql.LOG
              + "\\(mark,)(tbl(?:,k\\d+)+\\) (?:VALUES\\(|SELECT )[^,]+,)");
  private static final Pattern FORMER_KEY =
      Pattern.compile("(?<=SELECT )" + Pattern.quote(HookSql.MARK) + "(?=,\\d+,OLD\\.)");

  /** The triggers that found displaced rows through the table of notes. */
  private static final Pattern NOTING = Pattern.compile("__marmot_\\d+_(q\\d+[iu]|r[iu]|n[iud])");

  private OlderTexts() {}

  /** Does nothing to a file of this release. In a write transaction. */
  static void rewrite(Connection connection) throws SQLException {
    rewriteFormatTwo(connection);
    OlderBlocks.rewrite(connection);
    addTimes(connection);
  }

  /**
   * The rows that the change log has already get no time, so they are older than any that has one.
   */
  private static void addTimes(Connection connection) throws SQLException {
    Map<String, String> texts = new HashMap<>();
    boolean hasColumn = HookTables.hasTimes(connection);
    try (Query query =
        new Query(
            connection,
            "SELECT name, sql FROM main.sqlite_schema WHERE name=?1 OR (type='trigger' AND name GLOB '__marmot_*')")) {
      query
          .bind(1, HookSql.LOG)
          .forEach(
              row -> {
                String old = row.text(1);
                String text =
                    row.text(0).equals(HookSql.LOG) && !hasColumn
                        ? old.substring(0, old.lastIndexOf(')')) + ", time BLOB)"
                        : UNTIMED.matcher(old).replaceAll("$1time,$2" + HookSql.TIME + ",");
                if (!text.equals(old)) {
                  texts.put(row.text(0), text);
                }
              });
    }
    if (!texts.isEmpty()) {
      SchemaEdit.run(connection, 1, () -> write(connection, texts, Map.of(), List.of()));
      Statements.execute(connection, "UPDATE main.__marmot_schema SET cookie=cookie+1");
    }
  }

  private static void rewriteFormatTwo(Connection connection) throws SQLException {
    Map<String, String> texts = new HashMap<>();
    Map<String, Deque<String>> probes = new HashMap<>();
    try (Query query =
        new Query(
            connection,
            """
            SELECT name, sql, type='table', tbl_name FROM main.sqlite_schema
            WHERE (type='trigger' AND name GLOB '__marmot_[0-9]*') OR (type='table' AND name IN
              ('__marmot_meta','__marmot_change_log','__marmot_guard','__marmot_note'))
            """)) {
      query.forEach(
          row -> {
            String old = row.text(1);
            String text = row.number(2) == 1 ? typed(old) : marking(row.text(0), old);
            if (NOTING.matcher(row.text(0)).matches()) {
              probes
                  .computeIfAbsent(Sql.fold(row.text(3)), table -> new ArrayDeque<>())
                  .add(row.text(0));
            } else if (!text.equals(old)) {
              texts.put(row.text(0), text);
            }
          });
    }
    if (texts.isEmpty() && probes.isEmpty()) {
      return;
    }
    Collection<TableSchema> tables = new SchemaReader().read(connection).tables().values();
    SchemaEdit.run(connection, 1, () -> write(connection, texts, probes, tables));
    Statements.execute(connection, "UPDATE main.__marmot_schema SET cookie=cookie+1");
  }

  private static String typed(String table) {
    return UNTYPED
        .matcher(table.replace(" DEFAULT (" + HookSql.MARK + ")", ""))
        .replaceAll("$1 BLOB");
  }

  private static String marking(String name, String trigger) {
    String marked = UNMARKED.matcher(trigger).replaceAll("$1mark,$2" + HookSql.MARK + ",");
    if (name.endsWith("_u")) {
      return FORMER_KEY.matcher(marked).replaceFirst(HookSql.MOVED_MARK);
    }
    return name.endsWith("_d")
        ? marked.replace("VALUES(" + HookSql.MARK, "VALUES(" + HookSql.DELETE_MARK)
        : marked;
  }

  /**
   * @param probes names of the older triggers by table; the fewer new ones take their places
   */
  private static void write(
      Connection connection,
      Map<String, String> texts,
      Map<String, Deque<String>> probes,
      Collection<TableSchema> tables)
      throws SQLException {
    try (Query update =
            new Query(connection, "UPDATE main.sqlite_schema SET name=?2, sql=?3 WHERE name=?1");
        Query delete = new Query(connection, "DELETE FROM main.sqlite_schema WHERE name=?1")) {
      for (Map.Entry<String, String> text : texts.entrySet()) {
        update.bind(1, text.getKey()).bind(2, text.getKey()).bind(3, text.getValue()).update();
      }
      for (TableSchema table : tables) {
        Deque<String> places = probes.getOrDefault(Sql.fold(table.name()), new ArrayDeque<>());
        for (Map.Entry<String, String> hook : HookSql.of(table).entrySet()) {
          if (hook.getKey().contains("_q") && !places.isEmpty()) {
            update
                .bind(1, places.remove())
                .bind(2, hook.getKey())
                .bind(3, hook.getValue())
                .update();
          }
        }
      }
      for (String name : probes.values().stream().flatMap(Deque::stream).toList()) {
        delete.bind(1, name).update();
      }
    }
  }
}
