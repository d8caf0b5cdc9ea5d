package dev.marmot.sqlite.capture.patch;

import dev.marmot.sqlite.ColumnGroups;
import dev.marmot.sqlite.MergeRule;
import dev.marmot.sqlite.file.bookkeeping.StoreOptions;
import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.ddl.TableText;
import dev.marmot.sqlite.schema.DatabaseSchema;
import dev.marmot.sqlite.schema.DeclaredColumns;
import dev.marmot.sqlite.schema.ForeignKey;
import dev.marmot.sqlite.schema.Sql;
import dev.marmot.sqlite.schema.SqlTokens;
import dev.marmot.sqlite.schema.SqlTokens.Token;
import dev.marmot.sqlite.schema.TableSchema;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * What the declaration of a table ties together. All names are in lower case. Immutable.
 *
 * @param columns the stored ones outside the key
 * @param tied the columns of each CHECK, composite foreign key and polymorphic reference
 * @param referenced the columns that each foreign key references together in this table
 * @param checked the columns of all CHECKs
 * @param unique the columns on which UNIQUE indexes depend
 * @param references the columns of all foreign keys
 * @param integers the columns with INTEGER affinity
 * @param numeric the NUMERIC columns, which are counters only if a rule names them
 */
public record ColumnTies(
    TableSchema table,
    List<String> columns,
    List<Set<String>> tied,
    List<Set<String>> referenced,
    Set<String> checked,
    Set<String> unique,
    Set<String> references,
    Set<String> integers,
    Set<String> numeric) {
  private static final Pattern TYPE_COLUMN =
      Pattern.compile("(?<django>.*)content_type_id|(?<name>.+)_type");

  public static ColumnTies read(Connection connection, TableSchema table) throws SQLException {
    List<Set<String>> foreignKeys =
        ForeignKey.of(connection, table.name()).stream().map(it -> Set.copyOf(it.from())).toList();
    List<Set<String>> tied = new ArrayList<>(foreignKeys);
    List<Set<String>> checks = checks(TableText.parse(text(connection, table)));
    tied.addAll(checks);
    DeclaredColumns declared = DeclaredColumns.read(connection, table.name());
    List<String> columns = table.columns().stream().map(Sql::fold).toList();
    tied.addAll(polymorphicReferences(columns));
    return new ColumnTies(
        table,
        columns,
        tied,
        referenced(connection, table),
        checks.stream().flatMap(Set::stream).collect(Collectors.toSet()),
        table.uniqueIndexes().stream()
            .flatMap(index -> index.columns().stream())
            .map(Sql::fold)
            .collect(Collectors.toSet()),
        foreignKeys.stream().flatMap(Set::stream).collect(Collectors.toSet()),
        columns.stream().filter(declared::isInteger).collect(Collectors.toSet()),
        columns.stream().filter(declared::isNumeric).collect(Collectors.toSet()));
  }

  /**
   * The pairs of a type and a key: {@code NAME_type} with {@code NAME_id} in Rails and Laravel, and
   * Django's {@code content_type_id} with {@code object_id} or {@code object_pk}.
   */
  private static List<Set<String>> polymorphicReferences(List<String> columns) {
    List<Set<String>> pairs = new ArrayList<>();
    for (String column : columns) {
      Matcher type = TYPE_COLUMN.matcher(column);
      if (type.matches()) {
        (type.group("django") == null
                ? Stream.of(type.group("name") + "_id")
                : Stream.of("object_id", "object_pk").map(key -> type.group("django") + key))
            .filter(columns::contains)
            .forEach(key -> pairs.add(Set.of(column, key)));
      }
    }
    return pairs;
  }

  /** A mix of two writes would be a value that no child has. */
  private static List<Set<String>> referenced(Connection connection, TableSchema table)
      throws SQLException {
    if (table.uniqueIndexes().stream().allMatch(index -> index.columns().size() < 2)) {
      return List.of();
    }
    Map<String, Set<String>> keys = new TreeMap<>();
    try (Query query =
        new Query(
            connection,
            "SELECT f.id||' '||t.name, f.[to] FROM main.sqlite_schema t, pragma_foreign_key_list(t.name,'main') f"
                + " WHERE t.type='table' AND f.[table]=?1 COLLATE NOCASE AND f.[to] NOT NULL")) {
      query
          .bind(1, table.name())
          .forEach(
              row ->
                  keys.computeIfAbsent(row.text(0), key -> new HashSet<>())
                      .add(Sql.fold(row.text(1))));
    }
    return List.copyOf(keys.values());
  }

  /** The table's CREATE statement. */
  static String text(Connection connection, TableSchema table) throws SQLException {
    List<String> found = new ArrayList<>(1);
    try (Query query =
        new Query(
            connection, "SELECT sql FROM main.sqlite_schema WHERE type='table' AND name=?1")) {
      query.bind(1, table.name()).forEach(row -> found.add(row.text(0)));
    }
    if (found.isEmpty()) {
      throw new SQLException("no such table: " + table.name());
    }
    return found.get(0);
  }

  /** A generated column stands for the columns that it is computed from. */
  private static List<Set<String>> checks(TableText text) {
    Map<String, Set<String>> inputs = new HashMap<>();
    for (TableText.Definition column : text.columns()) {
      namesAfter("AS", column.tokens())
          .forEach(names -> inputs.putIfAbsent(Sql.fold(column.tokens().get(0).value()), names));
    }
    List<Set<String>> checks =
        Stream.concat(text.columns().stream(), text.constraints().stream())
            .flatMap(definition -> namesAfter("CHECK", definition.tokens()).stream())
            .toList();
    for (Set<String> names : checks) {
      boolean grown = true;
      while (grown) {
        grown =
            names.addAll(
                names.stream()
                    .flatMap(name -> inputs.getOrDefault(name, Set.of()).stream())
                    .toList());
      }
    }
    return checks;
  }

  /** The names in each pair of brackets that follows a keyword; those of functions are left out. */
  private static List<Set<String>> namesAfter(String keyword, List<Token> tokens) {
    List<Set<String>> found = new ArrayList<>();
    for (int at = 0; at + 1 < tokens.size(); at++) {
      if (tokens.get(at).is(keyword) && tokens.get(at + 1).symbol('(')) {
        Set<String> names = new HashSet<>();
        int end = SqlTokens.afterBrackets(tokens, at + 1);
        for (int i = at + 2; i + 1 < end; i++) {
          if (tokens.get(i).name() && !tokens.get(i + 1).symbol('(')) {
            names.add(Sql.fold(tokens.get(i).value()));
          }
        }
        found.add(names);
      }
    }
    return found;
  }

  /** Why a column cannot be a counter; empty if it can. */
  public Optional<String> whyNoCounter(String column) {
    if (unique.contains(column) || references.contains(column)) {
      return Optional.of("a UNIQUE index or a foreign key uses " + column);
    }
    return integers.contains(column) || numeric.contains(column)
        ? Optional.empty()
        : Optional.of(column + " is not declared as an integer or as NUMERIC");
  }

  ColumnGroups groups(MergePolicy policy, StoreOptions options) {
    boolean merges = policy.merges(table.name());
    List<Set<String>> declared =
        !merges
            ? List.of(Set.copyOf(columns))
            : policy.of(PolicyRule.Kind.GROUP, table.name()).stream()
                .map(rule -> Set.copyOf(rule.columns().isEmpty() ? columns : rule.columns()))
                .toList();
    Set<String> counters = new HashSet<>();
    for (PolicyRule rule : policy.of(PolicyRule.Kind.COUNTER, table.name())) {
      counters.addAll(rule.columns());
      columns.stream()
          .filter(
              column ->
                  rule.columns().isEmpty()
                      && integers.contains(column)
                      && declared.stream().noneMatch(group -> group.contains(column)))
          .forEach(counters::add);
    }
    counters.removeIf(
        column -> !merges || whyNoCounter(column).isPresent() || !options.keeps(MergeRule.DELTAS));
    List<Set<String>> ties = new ArrayList<>(declared);
    ties.addAll(options.keeps(MergeRule.GROUPS) ? tied : List.of());
    columns.forEach(column -> ties.add(Set.of(column)));
    return new ColumnGroups(
        unite(Stream.concat(Stream.of(unique), ties.stream()), counters),
        unite(Stream.concat(referenced.stream(), ties.stream()), counters),
        places(counters),
        table.uniqueIndexes().stream()
            .map(
                index ->
                    places(index.columns().stream().map(Sql::fold).collect(Collectors.toSet())))
            .toList());
  }

  private List<List<Integer>> unite(Stream<Set<String>> ties, Set<String> counters) {
    List<Integer> counted = places(counters);
    return ColumnGroups.unite(
        ties.map(tie -> places(tie).stream().filter(it -> !counted.contains(it)).toList())
            .toList());
  }

  List<String> counters(ColumnGroups groups) {
    return groups.counters().stream().map(table.columns()::get).toList();
  }

  /** The counter columns of each table that merges and has any. */
  public static Map<TableSchema, List<String>> counters(
      Connection connection, DatabaseSchema schema, MergePolicy policy, StoreOptions options)
      throws SQLException {
    Map<TableSchema, List<String>> found = new HashMap<>();
    for (TableSchema table : schema.tables().values()) {
      if (policy.merges(table.name()) && policy.says(PolicyRule.Kind.COUNTER, table.name())) {
        ColumnTies ties = read(connection, table);
        found.put(table, ties.counters(ties.groups(policy, options)));
      }
    }
    found.values().removeIf(List::isEmpty);
    return found;
  }

  private List<Integer> places(Set<String> names) {
    return names.stream().map(columns::indexOf).filter(place -> place >= 0).sorted().toList();
  }
}
