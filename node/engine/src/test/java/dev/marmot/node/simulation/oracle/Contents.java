package dev.marmot.node.simulation.oracle;

import com.google.common.collect.Sets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * What an application sees in a file. A plain file chooses other keys than a node, so rows are
 * identified by their tokens, and each reference is replaced by its parent's token.
 *
 * @param tables by table and token, the values of each row by column
 * @param keys by token, the integer key of each row that declares one
 */
record Contents(
    Set<String> schema,
    Map<String, Map<String, Map<String, String>>> tables,
    Map<String, String> keys) {

  static Contents read(AppConnection file, Predicate<String> wanted) {
    List<String> names = file.tables();
    Contents contents = new Contents(new TreeSet<>(), new TreeMap<>(), new HashMap<>());
    contents.schema.addAll(
        file.column(
            "SELECT o.type, o.name, o.tbl_name, c.name, c.type, c.dflt_value FROM "
                + AppConnection.OBJECTS
                + " o LEFT JOIN pragma_table_info(o.name) c"));
    names.stream().filter(wanted).forEach(table -> contents.readTable(file, table, names));
    return contents;
  }

  private void readTable(AppConnection file, String table, List<String> parents) {
    String columns =
        file.column("SELECT name FROM pragma_table_info('" + table + "') ORDER BY name").stream()
            .map(
                it ->
                    parents.contains(it)
                        ? "ifnull((SELECT token FROM %1$s WHERE id=t.%1$s), 'missing'||t.%1$s) %1$s"
                            .formatted(it)
                        : it)
            .collect(Collectors.joining(", "));
    Map<String, Map<String, String>> rows = new LinkedHashMap<>();
    for (Map<String, String> row :
        file.rows("SELECT " + columns + " FROM " + table + " t ORDER BY token, 1")) {
      String token = Objects.requireNonNull(row.get("token"));
      while (rows.containsKey(token)) {
        token += " again";
      }
      rows.put(token, row);
      if (row.containsKey("id")) {
        keys.put(token, row.remove("id"));
      }
    }
    tables.put(table, rows);
  }

  Map<String, Map<String, String>> rows(String table) {
    return tables.getOrDefault(table, Map.of());
  }

  /** Where another node's file is not exactly the same. */
  List<Finding> differences(Contents other, String name) {
    List<Finding> findings = new ArrayList<>();
    if (!schema.equals(other.schema)) {
      findings.add(
          new Finding(
              Finding.Kind.UNEQUAL_NODES,
              "",
              "",
              name + ": " + Sets.symmetricDifference(schema, other.schema)));
    }
    for (String table : tables.keySet()) {
      for (String row : Sets.union(rows(table).keySet(), other.rows(table).keySet())) {
        List<?> here = Arrays.asList(keys.get(row), rows(table).get(row));
        List<?> there = Arrays.asList(other.keys.get(row), other.rows(table).get(row));
        if (!here.equals(there)) {
          findings.add(
              new Finding(
                  Finding.Kind.UNEQUAL_NODES, table, row, here + ", on " + name + " " + there));
        }
      }
    }
    return findings;
  }

  /** Every value in these tables. */
  Set<String> values(List<String> of) {
    return of.stream()
        .flatMap(table -> rows(table).values().stream())
        .flatMap(row -> row.values().stream())
        .collect(Collectors.toSet());
  }
}
