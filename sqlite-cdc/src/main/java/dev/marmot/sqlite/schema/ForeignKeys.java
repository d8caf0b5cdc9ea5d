package dev.marmot.sqlite.schema;

import dev.marmot.sqlite.schema.TableSchema.KeyKind;
import dev.marmot.sqlite.schema.TableSchema.Reference;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Which columns hold keys of other rows, as the tables declare it, whether they replicate or not.
 * Confined to one call.
 */
public final class ForeignKeys {
  /** Column types that do not keep an integer as it is, unless they say INT, too. */
  private static final Pattern NO_INTEGERS = Pattern.compile("CHAR|CLOB|TEXT|REAL|FLOA|DOUB");

  /** A column of a table, both without ASCII case. */
  private record Column(String table, String name) {
    private static Column of(String table, String name) {
      return new Column(Sql.fold(table), Sql.fold(name));
    }
  }

  /** For each column that references others, those. */
  private final Map<Column, List<Column>> parents = new HashMap<>();

  /** Columns that reference others, and do not keep their keys as they are. */
  private final Set<Column> converting = new HashSet<>();

  private ForeignKeys() {}

  static ForeignKeys read(Connection connection) throws SQLException {
    ForeignKeys keys = new ForeignKeys();
    for (ForeignKey key : ForeignKey.all(connection)) {
      key.columns().stream().filter(it -> !it.to().isEmpty()).forEach(it -> keys.add(key, it));
    }
    return keys;
  }

  private void add(ForeignKey key, ForeignKey.Column declared) {
    Column column = new Column(key.child(), declared.from());
    parents
        .computeIfAbsent(column, unused -> new ArrayList<>())
        .add(new Column(key.parent(), declared.to()));
    String type = declared.type().toUpperCase(Locale.ROOT);
    if (!type.contains("INT") && NO_INTEGERS.matcher(type).find()) {
      converting.add(column);
    }
  }

  /**
   * Tells each table which of its columns hold an INTEGER PRIMARY KEY, directly or by way of others
   * that hold it, and whether its own may change.
   *
   * @param tables that replicate, by name
   * @param sequences tables with AUTOINCREMENT
   * @param bounded tables whose keys must have no gaps, and so no room to move
   * @param blocks whether the file is set up for key blocks, as it is while several nodes choose
   *     keys
   */
  void link(
      Map<String, TableSchema> tables, Set<String> sequences, Set<String> bounded, boolean blocks) {
    Map<Column, String> keys = new HashMap<>();
    for (TableSchema table : tables.values()) {
      if (table.keyKind() == KeyKind.ROWID_ALIAS) {
        keys.put(Column.of(table.name(), table.key().get(0).name()), table.name());
      }
    }
    Set<Column> fixed = blocks ? fixed(tables) : Set.of();
    Map<String, TableSchema.Numbering> numbering = new HashMap<>();
    keys.forEach(
        (column, table) -> {
          if (!blocks || bounded.contains(table)) {
            return;
          }
          if (sequences.contains(table)) {
            numbering.put(table, TableSchema.Numbering.BLOCKS);
          } else if (!fixed.contains(column) && !parents.containsKey(column)) {
            numbering.put(table, TableSchema.Numbering.MOVABLE);
          }
        });
    tables.replaceAll(
        (name, table) ->
            table.withKeys(
                numbering.getOrDefault(name, table.numbering()), references(table, keys)));
  }

  /**
   * What is held where a new key cannot follow: in a table that does not replicate, in a column
   * that converts it, or in the key of a row, under which other nodes may have another one.
   */
  private Set<Column> fixed(Map<String, TableSchema> tables) {
    Set<Column> follow = new HashSet<>();
    for (TableSchema table : tables.values()) {
      table.columns().forEach(column -> follow.add(Column.of(table.name(), column)));
    }
    follow.removeAll(converting);
    Set<Column> held = new HashSet<>();
    parents.keySet().stream()
        .filter(column -> !follow.contains(column))
        .forEach(column -> held.addAll(above(column)));
    return held;
  }

  private List<Reference> references(TableSchema table, Map<Column, String> keys) {
    List<Reference> found = new ArrayList<>();
    for (String column :
        Stream.concat(
                table.columns().stream(), table.key().stream().map(TableSchema.KeyColumn::name))
            .toList()) {
      above(Column.of(table.name(), column)).stream()
          .flatMap(held -> Optional.ofNullable(keys.get(held)).stream())
          .sorted()
          .forEach(other -> found.add(new Reference(column, other)));
    }
    return found;
  }

  /** What a column references, and what that references. */
  private Set<Column> above(Column column) {
    Set<Column> seen = new LinkedHashSet<>();
    Deque<Column> next = new ArrayDeque<>(parents.getOrDefault(column, List.of()));
    while (!next.isEmpty()) {
      Column parent = next.removeFirst();
      if (seen.add(parent)) {
        next.addAll(parents.getOrDefault(parent, List.of()));
      }
    }
    return seen;
  }

  /**
   * A column of a table that does not replicate.
   *
   * @param parent the table whose INTEGER PRIMARY KEY it holds
   * @param triggers of its table
   */
  public record LocalReference(
      String table, String column, String parent, List<TableSchema.UserTrigger> triggers) {}

  /** Where tables that do not replicate hold keys of those that do. */
  public static List<LocalReference> local(Connection connection, DatabaseSchema schema)
      throws SQLException {
    Catalog catalog = Catalog.read(connection);
    ForeignKeys keys = read(connection);
    List<LocalReference> found = new ArrayList<>();
    for (Column column : keys.parents.keySet()) {
      if (schema.table(column.table()).isEmpty()) {
        List<TableSchema.UserTrigger> triggers =
            catalog.userTriggers(column.table()).stream()
                .map(
                    it ->
                        new TableSchema.UserTrigger(
                            it.name(),
                            it.sql(),
                            TableSchema.UserTrigger.Event.UPDATE,
                            false,
                            List.of(),
                            List.of()))
                .toList();
        for (Column above : keys.above(column)) {
          schema
              .table(above.table())
              .filter(
                  parent ->
                      parent.keyKind() == KeyKind.ROWID_ALIAS
                          && Sql.fold(parent.key().get(0).name()).equals(above.name()))
              .ifPresent(
                  parent ->
                      found.add(
                          new LocalReference(
                              column.table(), column.name(), parent.name(), triggers)));
        }
      }
    }
    return found;
  }
}
