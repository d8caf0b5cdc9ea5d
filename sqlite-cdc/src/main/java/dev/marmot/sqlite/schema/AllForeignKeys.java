package dev.marmot.sqlite.schema;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * The foreign keys of a file, in the order of their tables' names. Immutable.
 *
 * <p>SQLite takes long to list them all, and a change of the schema seldom concerns more than one
 * table. So the next reading takes over those whose texts are unchanged.
 *
 * @param byChild by the folded name of each ordinary table
 * @param texts of those tables
 */
record AllForeignKeys(
    List<ForeignKey> keys, Map<String, List<ForeignKey>> byChild, Map<String, String> texts) {
  /** For more tables, one statement is quicker than one for each. */
  private static final int FEW = 10;

  private static volatile AllForeignKeys last = new AllForeignKeys(List.of(), Map.of(), Map.of());

  static AllForeignKeys read(Connection connection, SchemaText text) throws SQLException {
    List<SchemaText.Row> tables =
        text.rows().stream()
            .filter(row -> row.kind() == SchemaText.Kind.TABLE)
            .sorted(Comparator.comparing(SchemaText.Row::name))
            .toList();
    Map<String, String> texts = new HashMap<>();
    tables.forEach(row -> texts.put(Sql.fold(row.name()), row.sql()));
    AllForeignKeys former = last;
    List<String> changed =
        tables.stream()
            .map(SchemaText.Row::name)
            .filter(it -> !former.holdsFor(it, texts))
            .toList();
    Map<String, List<ForeignKey>> read = new HashMap<>();
    changed.forEach(name -> read.put(Sql.fold(name), List.of()));
    for (String child : changed.size() > FEW ? List.of("") : changed) {
      read.putAll(
          ForeignKey.of(connection, child).stream()
              .collect(Collectors.groupingBy(ForeignKey::child)));
    }
    Map<String, List<ForeignKey>> byChild = new LinkedHashMap<>();
    for (SchemaText.Row table : tables) {
      String name = Sql.fold(table.name());
      byChild.put(name, read.getOrDefault(name, former.byChild.getOrDefault(name, List.of())));
    }
    AllForeignKeys all =
        new AllForeignKeys(
            byChild.values().stream().flatMap(List::stream).toList(), byChild, texts);
    last = all;
    return all;
  }

  /** A key depends on its own table, and on the parent for the names of columns. */
  private boolean holdsFor(String table, Map<String, String> present) {
    String child = Sql.fold(table);
    Predicate<String> same = name -> Objects.equals(texts.get(name), present.get(name));
    return same.test(child)
        && byChild.getOrDefault(child, List.of()).stream().map(ForeignKey::parent).allMatch(same);
  }
}
