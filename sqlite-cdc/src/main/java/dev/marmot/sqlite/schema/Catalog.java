package dev.marmot.sqlite.schema;

import dev.marmot.sqlite.file.db.Extensions;
import dev.marmot.sqlite.file.db.Query;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The file's list of objects, in maps: files with thousands of tables exist. Immutable. */
public final class Catalog {
  private static final Pattern HOOK = Pattern.compile("__marmot_(\\d{1,18})_[iud]");

  private final List<String> userTables = new ArrayList<>();
  private final Map<String, List<Entry>> triggers = new HashMap<>();

  private final Map<String, String> indexSql = new HashMap<>();
  private final Map<String, List<Entry>> definitions = new HashMap<>();
  private final Map<String, Long> hookIds = new HashMap<>();
  private final Set<String> virtual = new HashSet<>();

  private boolean keyBlocks;

  private Catalog(SchemaText text) {
    text.rows().forEach(this::add);
  }

  /** As the connection sees it now. */
  public static Catalog read(Connection connection) throws SQLException {
    return SchemaText.of(connection).derived(Catalog.class, Catalog::new);
  }

  private void add(SchemaText.Row row) {
    Entry entry = new Entry(row.name(), row.sql());
    switch (row.kind()) {
      case TABLE, VIRTUAL -> {
        keyBlocks |= row.name().equals(Sql.KEY_BLOCKS);
        if (row.kind() == SchemaText.Kind.VIRTUAL) {
          virtual.add(Sql.fold(row.name()));
        }
        if (!row.own() && !Sql.fold(row.name()).startsWith("sqlite_")) {
          userTables.add(row.name());
          define(row.table(), entry);
        }
      }
      case TRIGGER -> {
        Matcher hook = HOOK.matcher(row.name());
        if (!row.own()) {
          triggers.computeIfAbsent(Sql.fold(row.table()), _ -> new ArrayList<>()).add(entry);
        } else if (hook.matches()) {
          hookIds.merge(Sql.fold(row.table()), Long.parseLong(hook.group(1)), Math::min);
        }
      }
      case INDEX -> {
        if (!row.own()) {
          indexSql.put(Sql.fold(row.name()), row.sql());
          define(row.table(), entry);
        }
      }
      case VIEW -> {} // nothing of it replicates, what it shows does
    }
  }

  private void define(String table, Entry entry) {
    definitions.computeIfAbsent(Sql.fold(table), t -> new ArrayList<>()).add(entry);
  }

  /** The texts of the table and of its indexes: all that its columns, keys and indexes come of. */
  List<Entry> definition(String table) {
    return List.copyOf(definitions.getOrDefault(Sql.fold(table), List.of()));
  }

  /** The CREATE TABLE text. */
  String tableSql(String table) {
    return definition(table).stream()
        .filter(entry -> Sql.fold(entry.name()).equals(Sql.fold(table)))
        .map(Entry::sql)
        .findFirst()
        .orElse("");
  }

  /** Names of the application's tables of all kinds, in the order of the file. */
  List<String> userTables() {
    return Collections.unmodifiableList(userTables);
  }

  boolean hasVirtualTables() {
    return !virtual.isEmpty();
  }

  boolean virtual(String table) {
    return virtual.contains(Sql.fold(table));
  }

  /** Folded names of the shadow tables. They depend on the connection's modules. */
  Set<String> shadows(Connection connection) throws SQLException {
    Set<String> shadows = new HashSet<>();
    if (hasVirtualTables()) {
      try (Query names =
          new Query(
              connection,
              "SELECT name FROM pragma_table_list WHERE schema='main' AND type='shadow'")) {
        names.forEach(row -> shadows.add(Sql.fold(row.text(0))));
      }
      Extensions.shadowTables(connection).forEach(name -> shadows.add(Sql.fold(name)));
    }
    return shadows;
  }

  /** The application's triggers on the table, in firing order. */
  List<Entry> userTriggers(String table) {
    return List.copyOf(triggers.getOrDefault(Sql.fold(table), List.of()));
  }

  /** Whether a trigger on a table writes this one. A trigger on a view only stands for a write. */
  boolean isWrittenByTrigger(String table) {
    return userTables.stream()
        .flatMap(on -> userTriggers(on).stream())
        .anyMatch(trigger -> TriggerSql.parse(trigger.sql()).writes().contains(Sql.fold(table)));
  }

  /** The CREATE INDEX text; empty for an index of a constraint. */
  Optional<String> indexSql(String index) {
    return Optional.ofNullable(indexSql.get(Sql.fold(index))).filter(sql -> !sql.isEmpty());
  }

  /**
   * The number in the names of our triggers on the table, 0 when it has none. Triggers follow a
   * renamed table and die with a dropped one, so they tell what the name alone cannot.
   */
  long hookId(String table) {
    return hookIds.getOrDefault(Sql.fold(table), 0L);
  }

  /** Those numbers, by the folded names of the tables that have one. */
  public Map<String, Long> hookIds() {
    return Collections.unmodifiableMap(hookIds);
  }

  /** An object and its text. */
  record Entry(String name, String sql) {}

  boolean hasKeyBlocks() {
    return keyBlocks;
  }
}
