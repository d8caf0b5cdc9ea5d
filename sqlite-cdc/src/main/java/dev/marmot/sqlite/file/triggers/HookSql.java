package dev.marmot.sqlite.file.triggers;

import dev.marmot.sqlite.file.db.OwnTable;
import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.keys.BlockRule;
import dev.marmot.sqlite.schema.Sql;
import dev.marmot.sqlite.schema.TableSchema;
import dev.marmot.sqlite.schema.TableSchema.KeyKind;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The text of a table's hooks. Pure.
 *
 * <p>The triggers {@code _i}, {@code _u} and {@code _d} log keys and name no other column, so they
 * survive the application's ALTER TABLE. Those of {@link ProbeSql} add the rows that a REPLACE
 * displaces.
 *
 * <p>{@code UPDATE t SET rowid=5} fires no {@code UPDATE OF id} trigger, so the update trigger
 * compares the old key with the new one. {@code VACUUM} renumbers the rows of a table without a
 * declared key unless it has an index, so such a table gets an empty one.
 */
public final class HookSql {
  public static final String LOG = "__marmot_change_log";

  /** Added to a table's number in the change log: Marmot sends the row, no application wrote it. */
  public static final long RESENT = 1L << 40;

  /** The same where a write collided with the row: it is a delete only if the row is gone. */
  public static final long POSSIBLE = 1L << 42;

  /** Taken from the number of an inserted row whose declared key SQLite chose. */
  public static final long NUMBERED = RESENT;

  /**
   * The same where the application supplied a key above all that were used, so the row replaces
   * none.
   */
  public static final long LARGEST = 2 * NUMBERED;

  /** The expression for the {@code mark} of a new row of the change log. */
  public static final String MARK = "random()>>32";

  /**
   * The {@code mark} by which Marmot logs a key without a look at its row. Format 3 reads it like
   * any other.
   */
  public static final String OWN_MARK = "(random()>>34)+" + (3L << 30);

  /** Added to the {@code mark} of a delete. Marks are compared by their low 32 bits. */
  public static final long DELETED = 1L << 33;

  /** The {@code mark} of a row up to which the writes of its key are lost. */
  public static final String LOST_MARK = "(mark&4294967295)-" + 2 * DELETED;

  /** The same for a new row of the log: the row under its key is based on no earlier one. */
  public static final String REPLACED_MARK = "(random()&4294967295)-" + 2 * DELETED;

  public static final String DELETE_MARK = "(" + MARK + ")+" + DELETED;

  /** The {@code mark} of an unchanged row that is resent for its rowid. It reads as a write. */
  public static final String ROWID_MARK = "(random()>>34)-" + (3L << 30);

  /** The condition for that mark, whose range lies between those of repairs and writes. */
  public static final String HAS_ROWID_MARK = "(mark>>29 IN (-7,-6))";

  /** The {@code mark} of the key that an update has left. The new key is logged just before it. */
  public static final String MOVED_MARK = "(random()>>35)-" + (15L << 28);

  /** Whether a mark is of that range, which lies just below that of {@link #ROWID_MARK}. */
  public static boolean isMoved(long mark) {
    return mark >> 29 == -8;
  }

  /** The expression for the {@code time} of a row that a trigger logs. */
  public static final String TIME = "julianday()";

  static final String GUARD = "__marmot_guard";
  static final String NOTE = "__marmot_note";

  /**
   * The triggers that log keys ask nothing: a look at the guard would be a quarter of their cost
   * for the application. An apply deletes what it logs before it commits.
   */
  private static final String ALWAYS = "";

  private final TableSchema table;
  private final List<KeyPart> key;
  private final String columns;

  private final Map<String, String> hooks = new LinkedHashMap<>();

  private HookSql(TableSchema table) {
    this.table = table;
    this.key = KeyPart.of(table);
    this.columns = KeyPart.logColumns(key);
  }

  /** The hooks by name, each a CREATE statement, in the order in which to create them. */
  public static Map<String, String> of(TableSchema table) {
    HookSql sql = new HookSql(table);
    sql.keyHooks();
    if (table.keyKind() == KeyKind.ROWID) {
      sql.keepIndex();
    }
    List<ProbeSql.Probe> probes = ProbeSql.of(table);
    if (table.numbering() == TableSchema.Numbering.BLOCKS) {
      probes = sql.withBlockCall(probes);
    }
    probes.forEach(probe -> sql.trigger(probe.suffix(), probe.event(), ALWAYS, probe.body()));
    return sql.hooks;
  }

  /** Logs the key of every row of the table. */
  public static String logAllKeys(TableSchema table) {
    return logAllKeys(table, MARK);
  }

  /** The same with another of the marks. */
  public static String logAllKeys(TableSchema table, String mark) {
    HookSql sql = new HookSql(table);
    return "INSERT INTO %s(mark,tbl%s) SELECT %s,%d%s FROM %s"
        .formatted(LOG, sql.columns, mark, RESENT + table.id(), sql.key(""), sql.quotedTable());
  }

  /** The largest key that the change log says SQLite has chosen, by the number of its table. */
  public static Map<Long, Long> largestChosen(Connection connection) throws SQLException {
    Map<Long, Long> largest = new HashMap<>();
    if (OwnTable.CHANGE_LOG.exists(connection)) {
      try (Query query =
          new Query(
              connection,
              "SELECT -tbl-%2$d,max(k0) FROM main.%1$s WHERE -tbl BETWEEN %2$d AND %3$d AND k0<=%4$d GROUP BY tbl"
                  .formatted(LOG, NUMBERED, LARGEST, BlockRule.LAST))) {
        query.forEach(row -> largest.put(row.number(0), row.number(1)));
      }
    }
    return largest;
  }

  /** The condition under which an update has given its row another key. */
  static String keyChanged(TableSchema table) {
    return new HookSql(table).differs("OLD.", "NEW.");
  }

  /** Number of key columns that the change log needs for this table. */
  static int keySize(TableSchema table) {
    return Math.max(1, table.key().size());
  }

  /** Names of the triggers that log keys, in the order insert, update, delete. */
  static List<String> keyHookNames(long id) {
    return List.of(name(id, "i"), name(id, "u"), name(id, "d"));
  }

  private void keyHooks() {
    String number = String.valueOf(table.id());
    if (table.numbering() == TableSchema.Numbering.BLOCKS) {
      trigger("i", "AFTER INSERT", ALWAYS, List.of(BlockSql.afterInsert(table.id(), rowid())));
      trigger("u", "AFTER UPDATE", ALWAYS, List.of(BlockSql.afterUpdate(table.id(), rowid())));
    } else {
      String inserted = table.movable() ? numberOfInserted() : String.valueOf(-table.id());
      trigger("i", "AFTER INSERT", ALWAYS, List.of(logKey(inserted, "NEW.")));
      String moved =
          "INSERT INTO %s(mark,time,tbl%s) SELECT %s,%s,%d%s WHERE %s"
              .formatted(
                  LOG, columns, MOVED_MARK, TIME, table.id(), key("OLD."), differs("OLD.", "NEW."));
      trigger("u", "AFTER UPDATE", ALWAYS, List.of(logKey(number, "NEW."), moved));
    }
    trigger("d", "AFTER DELETE", ALWAYS, List.of(logKey(DELETE_MARK, number, "OLD.")));
  }

  /**
   * A row that SQLite numbers may get another key when it is ordered. One that the application
   * numbers must not, so before the insert its key is noted, under the negative of the table's
   * number. Without a declared key it is then logged like a row that was there.
   */
  private String numberOfInserted() {
    String rowid = "NEW." + rowid();
    long mark = -table.id();
    boolean declared = table.keyKind() != KeyKind.ROWID;
    long given = declared ? mark : table.id();
    long chosen = declared ? mark - NUMBERED : mark;
    trigger(
        "x",
        "BEFORE INSERT",
        "WHEN " + rowid + " IS NOT -1 AND NOT EXISTS(SELECT 1 FROM " + GUARD + ")",
        List.of(
            "DELETE FROM " + NOTE + " WHERE tbl=" + mark,
            "INSERT INTO " + NOTE + "(tbl,k0) VALUES(" + mark + "," + rowid + ")"));
    return "(SELECT CASE WHEN EXISTS(SELECT 1 FROM %s WHERE tbl=%d AND k0=%s) THEN %d ELSE %d END)"
        .formatted(NOTE, mark, rowid, given, chosen);
  }

  private String rowid() {
    return key.getFirst().sql();
  }

  /** One trigger before inserts serves for both, since every connection parses all triggers. */
  private List<ProbeSql.Probe> withBlockCall(List<ProbeSql.Probe> probes) {
    String event = "BEFORE INSERT";
    List<String> body =
        new ArrayList<>(List.of(BlockSql.beforeInsert(table.id(), table.name(), rowid())));
    probes.stream().filter(it -> it.event().equals(event)).forEach(it -> body.addAll(it.body()));
    return Stream.concat(
            Stream.of(new ProbeSql.Probe("x", event, body)),
            probes.stream().filter(it -> !it.event().equals(event)))
        .toList();
  }

  /** VACUUM renumbers the rows of a key-less table unless it has an index; an empty one will do. */
  private void keepIndex() {
    String name = name(table.id(), "keep");
    hooks.put(name, "CREATE INDEX %s ON %s((1)) WHERE 0".formatted(Sql.quote(name), quotedTable()));
  }

  private void trigger(String suffix, String event, String when, List<String> body) {
    String name = name(table.id(), suffix);
    hooks.put(
        name,
        "CREATE TRIGGER %s %s ON %s%s BEGIN %s; END"
            .formatted(
                Sql.quote(name),
                event,
                quotedTable(),
                when.isEmpty() ? "" : " " + when,
                String.join("; ", body)));
  }

  /** An inserted row is logged under the negative of the table's number. */
  private String logKey(String number, String row) {
    return logKey(MARK, number, row);
  }

  private String logKey(String mark, String number, String row) {
    return "INSERT INTO %s(mark,time,tbl%s) VALUES(%s,%s,%s%s)"
        .formatted(LOG, columns, mark, TIME, number, key(row));
  }

  private String key(String row) {
    return join("", part -> "," + row + part.sql());
  }

  private String differs(String left, String right) {
    return join(
        " OR ",
        part ->
            "%s%s%s IS NOT %s%s".formatted(left, part.sql(), part.collate(), right, part.sql()));
  }

  private String join(String separator, Function<KeyPart, String> text) {
    return key.stream().map(text).collect(Collectors.joining(separator));
  }

  private String quotedTable() {
    return Sql.quote(table.name());
  }

  public static String name(long id, String suffix) {
    return Sql.OWN_PREFIX + id + "_" + suffix;
  }
}
