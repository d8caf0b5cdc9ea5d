package dev.marmot.sqlite.apply.local;

import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.db.SqliteError;
import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.schema.DatabaseSchema;
import dev.marmot.sqlite.schema.ForeignKey;
import dev.marmot.sqlite.schema.LocalEffects;
import dev.marmot.sqlite.schema.Sql;
import dev.marmot.sqlite.schema.SqlTokens;
import dev.marmot.sqlite.schema.TableSchema;
import dev.marmot.sqlite.schema.TableSchema.UserTrigger.Event;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Has the tables that do not replicate follow what an apply transaction writes: runs the actions of
 * their foreign keys, and the statements of triggers that write them. Confined to the applier
 * thread, {@link #failures} excepted.
 *
 * <p>No change set has those effects, and SQLite cannot be left to cause them: the applier writes
 * rows in any order, and takes a row out for a moment to free its unique values. A cascade would
 * then delete the sessions of a user who stays. So the actions run for the net changes, just before
 * the commit.
 */
public final class LocalFollower {
  private static final String TRIGGER = "__marmot_local";

  private final Connection connection;
  private final Map<Long, TouchedRows> touched = new LinkedHashMap<>();
  private final Map<String, String> failures = new ConcurrentHashMap<>();
  private final List<String> triggers = new ArrayList<>();
  private @Nullable DatabaseSchema schema;
  private LocalEffects effects = LocalEffects.NONE;

  /** Finds out whether a row waits to be stored again. */
  public interface Waits {
    boolean test(TableSchema table, List<SqliteValue> key) throws SQLException;
  }

  public LocalFollower(Connection connection) {
    this.connection = connection;
  }

  /** Call at the beginning of each transaction of the application's file. */
  @SuppressWarnings("ReferenceEquality")
  public void begin(DatabaseSchema present) throws SQLException {
    touched.clear();
    triggers.clear();
    if (present != schema) {
      effects = LocalEffects.read(connection, present);
      schema = present;
    }
  }

  public boolean follow(String table) {
    return effects.follow(table);
  }

  /** By replicated table, why its last such statement has failed. Thread-safe. */
  public Map<String, String> failures() {
    return Map.copyOf(failures);
  }

  /** Call before a table is written. */
  public void watch(TableSchema table) throws SQLException {
    if (follow(table.name()) && table.shadow().isEmpty() && !touched.containsKey(table.id())) {
      Set<String> named = new HashSet<>();
      effects.keysTo(table.name()).forEach(it -> named.addAll(it.to()));
      effects
          .triggersOn(table.name())
          .forEach(
              it ->
                  SqlTokens.of(it.head() + " " + it.body())
                      .forEach(token -> named.add(Sql.fold(token.value()))));
      touched.put(table.id(), new TouchedRows(connection, table, named));
    }
  }

  /** See {@link TouchedRows#left}. */
  public void left(TableSchema table, List<SqliteValue> from, List<SqliteValue> to)
      throws SQLException {
    watch(table);
    TouchedRows rows = touched.get(table.id());
    if (rows != null) {
      rows.left(from, to);
    }
  }

  /** Call once all rows that have left their keys together are known. */
  public void applyMoves() throws SQLException {
    for (TouchedRows rows : touched.values()) {
      rows.applyMoves();
    }
  }

  /** Their triggers that must not run meanwhile, by table; empty if nothing is to be done. */
  public Map<String, List<TableSchema.UserTrigger>> leaking() {
    return touched.isEmpty() ? Map.of() : effects.leaking();
  }

  /** Call before the commit. */
  public void run(Optional<Waits> waits) throws SQLException {
    if (touched.isEmpty()) {
      return;
    }
    passOn();
    for (TouchedRows rows : touched.values()) {
      if (waits.isPresent()) {
        rows.forgetGone(waits.get());
      }
      runActions(rows);
      runTriggers(rows);
      rows.drop();
    }
    dropTriggers(0);
    Statements.trustRows(connection);
    touched.clear();
  }

  /**
   * Marmot's connection enforces no foreign keys, so triggers pass the actions on to further
   * tables.
   */
  private void passOn() throws SQLException {
    for (ForeignKey key : effects.keys()) {
      if (effects.leaking().containsKey(key.parent())) {
        ActionSql action = new ActionSql(key, Map.of());
        passOn(key, Event.DELETE, action.onDelete("SELECT " + action.values("OLD", "OLD")));
        passOn(key, Event.UPDATE, action.onUpdate("SELECT " + action.values("OLD", "NEW")));
        if (key.child().equals(key.parent())) {
          Statements.execute(connection, "PRAGMA recursive_triggers=ON");
        }
      }
    }
  }

  private void passOn(ForeignKey key, Event event, Optional<String> action) throws SQLException {
    if (action.isPresent()) {
      addTrigger(
          event.name(), "main." + Sql.quote(key.parent()), "BEGIN " + action.get() + "; END");
    }
  }

  private void runActions(TouchedRows rows) throws SQLException {
    for (ForeignKey key : effects.keysTo(rows.table().name())) {
      ActionSql action = new ActionSql(key, collations(rows.table()));
      String gone =
          "SELECT %s FROM %s WHERE %s"
              .formatted(action.values(rows.name(), rows.name()), rows.name(), rows.isGone());
      String kept =
          "SELECT %s FROM %s CROSS JOIN %s AS m ON %s WHERE %s"
              .formatted(
                  action.values(rows.name(), "m"),
                  rows.name(),
                  rows.source(),
                  rows.isSuccessor(),
                  TouchedRows.EXISTED);
      for (String sql :
          Stream.concat(action.onDelete(gone).stream(), action.onUpdate(kept).stream()).toList()) {
        attempt(rows, sql);
      }
    }
  }

  private static Map<String, String> collations(TableSchema table) {
    Map<String, String> found = new HashMap<>();
    table
        .uniqueIndexes()
        .forEach(
            index ->
                index.terms().stream()
                    .filter(TableSchema.UniqueIndex.Term::isImplied)
                    .forEach(it -> found.put(Sql.fold(it.sql()), it.collation())));
    table.key().forEach(it -> found.put(Sql.fold(it.name()), it.collation()));
    return found;
  }

  /** The TEMP table goes through the same changes, with copies of the triggers. */
  private void runTriggers(TouchedRows rows) throws SQLException {
    String inserted = rows.name() + "_new";
    List<LocalEffects.Trigger> all = effects.triggersOn(rows.table().name());
    if (all.isEmpty()) {
      return;
    }
    Statements.execute(
        connection, "CREATE TEMP TABLE %s AS %s".formatted(inserted, rows.inserted()));
    Map<Event, List<String>> writes = new EnumMap<>(Event.class);
    writes.put(
        Event.DELETE, List.of("DELETE FROM %s WHERE %s".formatted(rows.name(), rows.isGone())));
    writes.put(Event.UPDATE, updates(rows));
    writes.put(
        Event.INSERT,
        List.of(
            "INSERT INTO %s(%s) SELECT * FROM %s"
                .formatted(rows.name(), rows.columns(""), inserted)));
    int others = triggers.size();
    for (LocalEffects.Trigger trigger : all) {
      addTrigger(trigger.head(), "temp." + rows.name(), trigger.body());
    }
    for (Event event : List.of(Event.DELETE, Event.UPDATE, Event.INSERT)) {
      for (String sql : writes.getOrDefault(event, List.of())) {
        attempt(rows, sql);
      }
    }
    dropTriggers(others);
    Statements.execute(connection, "DROP TABLE temp." + inserted);
  }

  /** One for each set of changed columns, so that {@code UPDATE OF} fires only for those. */
  private List<String> updates(TouchedRows rows) throws SQLException {
    String changed =
        rows.columns().stream()
            .map(it -> "(m.%1$s COLLATE BINARY IS NOT %2$s.%1$s)".formatted(it, rows.name()))
            .collect(Collectors.joining("||", "''||", ""));
    String join =
        "%s AS m WHERE %s AND %s".formatted(rows.source(), TouchedRows.EXISTED, rows.isSuccessor());
    List<String> updates = new ArrayList<>();
    try (Query sets =
        new Query(
            connection,
            "SELECT DISTINCT %s FROM %s CROSS JOIN %s".formatted(changed, rows.name(), join))) {
      sets.forEach(
          row -> {
            String flags = row.text(0);
            String values =
                IntStream.range(0, flags.length())
                    .filter(i -> flags.charAt(i) == '1')
                    .mapToObj(i -> ",%1$s=m.%1$s".formatted(rows.columns().get(i)))
                    .collect(Collectors.joining());
            updates.add(
                "UPDATE %s SET %s=0%s FROM %s AND %s='%s'"
                    .formatted(rows.name(), TouchedRows.EXISTED, values, join, changed, flags));
          });
    }
    return updates;
  }

  private void addTrigger(String event, String table, String body) throws SQLException {
    String name = TRIGGER + triggers.size();
    Statements.execute(
        connection, "CREATE TEMP TRIGGER %s AFTER %s ON %s %s".formatted(name, event, table, body));
    triggers.add(name);
  }

  private void dropTriggers(int from) throws SQLException {
    while (triggers.size() > from) {
      Statements.execute(connection, "DROP TRIGGER temp." + triggers.removeLast());
    }
  }

  /** A table that does not replicate must not stop those that do. */
  private void attempt(TouchedRows rows, String sql) throws SQLException {
    try {
      Statements.execute(connection, sql);
    } catch (SQLException e) {
      if (!SqliteError.isStatementFault(e) && !SqliteError.refusesRow(e)) {
        throw e;
      }
      failures.put(rows.table().name(), SqliteError.reason(e));
    }
  }
}
