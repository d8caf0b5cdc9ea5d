package dev.marmot.sqlite.apply;

import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.file.db.CastQuery;
import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.table.RowReader;
import dev.marmot.sqlite.file.table.TableSet;
import dev.marmot.sqlite.schema.ForeignKey;
import dev.marmot.sqlite.schema.ForeignKey.Column;
import dev.marmot.sqlite.schema.Sql;
import dev.marmot.sqlite.schema.TableSchema;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** The foreign keys between the replicated tables of one schema. Confined to the applier thread. */
final class DeclaredForeignKeys implements AutoCloseable {
  /**
   * Parents in one query: without an index on the child's columns, each query reads its whole
   * table.
   */
  private static final int MOST_PARENTS = 100;

  private final Connection connection;
  private final TableSet<TableWriter> tables;
  private final Map<String, List<Declared>> byChild = new HashMap<>();
  private final Map<String, List<Declared>> byParent = new HashMap<>();
  private final IdentityHashMap<Declared, CastQuery> lookups = new IdentityHashMap<>();
  private final IdentityHashMap<Declared, CastQuery> childLookups = new IdentityHashMap<>();

  /**
   * @param from places of its columns in the child's key followed by its values
   * @param to the same in the parent, ascending
   * @param defaults the expressions of the child's columns
   */
  record Declared(
      TableSchema child,
      List<Integer> from,
      TableSchema parent,
      List<Integer> to,
      String onDelete,
      boolean cascadesUpdates,
      boolean nullable,
      List<String> defaults) {
    boolean toPrimaryKey() {
      return to.size() == RowReader.keyArity(parent) && to.get(to.size() - 1) == to.size() - 1;
    }
  }

  private DeclaredForeignKeys(Connection connection, TableSet<TableWriter> tables) {
    this.connection = connection;
    this.tables = tables;
  }

  static DeclaredForeignKeys read(Connection connection, TableSet<TableWriter> tables)
      throws SQLException {
    Map<String, TableSchema> byName = new HashMap<>();
    tables.schema().tables().values().forEach(table -> byName.put(Sql.fold(table.name()), table));
    DeclaredForeignKeys keys = new DeclaredForeignKeys(connection, tables);
    for (ForeignKey key : ForeignKey.all(connection)) {
      TableSchema child = byName.get(key.child());
      TableSchema parent = byName.get(key.parent());
      if (child != null && parent != null) {
        keys.add(child, parent, key);
      }
    }
    return keys;
  }

  /** A foreign key with a generated or missing column is left alone. */
  private void add(TableSchema child, TableSchema parent, ForeignKey declared) {
    List<Column> columns = new ArrayList<>(declared.columns());
    columns.sort(Comparator.comparingInt(column -> place(parent, column.to())));
    List<Integer> from = columns.stream().map(column -> place(child, column.from())).toList();
    List<Integer> to = columns.stream().map(column -> place(parent, column.to())).toList();
    if (!from.contains(-1) && !to.contains(-1)) {
      boolean nullable =
          columns.stream().noneMatch(Column::notNull)
              && Collections.min(from) >= RowReader.keyArity(child);
      Declared key =
          new Declared(
              child,
              from,
              parent,
              to,
              declared.onDelete(),
              declared.onUpdate().equals("CASCADE"),
              nullable,
              columns.stream().map(Column::fallback).toList());
      byChild.computeIfAbsent(child.name(), name -> new ArrayList<>()).add(key);
      byParent.computeIfAbsent(parent.name(), name -> new ArrayList<>()).add(key);
    }
  }

  private static List<String> names(TableSchema table) {
    return Stream.concat(RowReader.keyNames(table).stream(), table.columns().stream()).toList();
  }

  private static int place(TableSchema table, String column) {
    return names(table).stream().map(Sql::fold).toList().indexOf(Sql.fold(column));
  }

  @SuppressWarnings("ReferenceEquality") // each reading of the schema makes another object
  boolean areOf(TableSet<TableWriter> present) {
    return tables == present;
  }

  List<Declared> from(String child) {
    return byChild.getOrDefault(child, List.of());
  }

  List<Declared> to(String parent) {
    return byParent.getOrDefault(parent, List.of());
  }

  /**
   * The key of the stored row that these values reference. The parent's columns give affinity and
   * collation.
   */
  Optional<List<SqliteValue>> parent(Declared key, List<SqliteValue> values) throws SQLException {
    List<List<SqliteValue>> found = new ArrayList<>(1);
    lookups
        .computeIfAbsent(
            key,
            it ->
                new CastQuery(
                    connection,
                    p ->
                        "SELECT %s FROM main.%s WHERE %s=%s LIMIT 1"
                            .formatted(
                                keyColumns(key.parent()),
                                Sql.quote(key.parent().name()),
                                columns(key.parent(), key.to()),
                                parameters(p, 0, key.to().size()))))
        .bind(values)
        .forEach(row -> found.add(row.values(0, RowReader.keyArity(key.parent()))));
    return found.stream().findFirst();
  }

  private static String keyColumns(TableSchema table) {
    return RowReader.keyNames(table).stream().map(Sql::quote).collect(Collectors.joining(","));
  }

  /** Whether an attached database has the child's table, with its key and this reference. */
  boolean existsIn(String database, Declared key) throws SQLException {
    Set<String> columns = new HashSet<>();
    try (Query query = new Query(connection, "SELECT name FROM pragma_table_info(?1,?2)")) {
      query.bind(1, key.child().name()).bind(2, database).forEach(row -> columns.add(row.text(0)));
    }
    return !columns.isEmpty()
        && columns.containsAll(key.child().shape().keyColumns())
        && columns.containsAll(key.from().stream().map(names(key.child())::get).toList());
  }

  /** Visits the keys of the rows in a database whose reference has one of these values. */
  void children(
      String database,
      Declared key,
      List<List<SqliteValue>> parents,
      Consumer<List<SqliteValue>> found)
      throws SQLException {

    for (int first = 0; first < parents.size(); first += MOST_PARENTS) {
      List<List<SqliteValue>> some =
          parents.subList(first, Math.min(parents.size(), first + MOST_PARENTS));
      if (some.size() == 1 && database.equals("main")) {
        read(
            childLookups.computeIfAbsent(key, it -> childQuery(database, key, 1)),
            key,
            some,
            found);
      } else {
        try (CastQuery query = childQuery(database, key, some.size())) {
          read(query, key, some, found);
        }
      }
    }
  }

  private CastQuery childQuery(String database, Declared key, int parents) {
    int width = key.from().size();
    return new CastQuery(
        connection,
        p ->
            "SELECT %s FROM %s.%s WHERE %s IN (SELECT * FROM (VALUES %s))"
                .formatted(
                    keyColumns(key.child()),
                    database,
                    Sql.quote(key.child().name()),
                    columns(key.child(), key.from()),
                    IntStream.range(0, parents)
                        .mapToObj(i -> parameters(p, i * width, width))
                        .collect(Collectors.joining(","))));
  }

  private static void read(
      CastQuery query,
      Declared key,
      List<List<SqliteValue>> parents,
      Consumer<List<SqliteValue>> found)
      throws SQLException {
    query
        .bind(parents.stream().flatMap(List::stream).toList())
        .forEach(row -> found.accept(row.values(0, RowReader.keyArity(key.child()))));
  }

  /** What ON DELETE SET DEFAULT stores. */
  List<SqliteValue> defaults(Declared key) throws SQLException {
    List<SqliteValue> values = new ArrayList<>();
    try (Query query = new Query(connection, "SELECT " + String.join(",", key.defaults()))) {
      query.forEach(row -> values.addAll(row.values(0, key.defaults().size())));
    }
    return values;
  }

  private static String columns(TableSchema table, List<Integer> places) {
    List<String> names = names(table);
    return places.stream()
        .map(names::get)
        .map(Sql::quote)
        .collect(Collectors.joining(",", "(", ")"));
  }

  private static String parameters(CastQuery.Parameters parameters, int before, int count) {
    return IntStream.rangeClosed(before + 1, before + count)
        .mapToObj(i -> "+" + parameters.at(i))
        .collect(Collectors.joining(",", "(", ")"));
  }

  @Override
  public void close() throws SQLException {
    for (CastQuery query : lookups.values()) {
      query.close();
    }
    for (CastQuery query : childLookups.values()) {
      query.close();
    }
  }
}
