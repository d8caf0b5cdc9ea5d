package dev.marmot.node.simulation.schema;

import com.google.common.base.Splitter;
import com.google.common.collect.HashMultimap;
import com.google.common.collect.SetMultimap;
import dev.marmot.node.simulation.schema.RaceTrial.Row;
import dev.marmot.sqlite.Conflict;
import dev.marmot.sqlite.RowImage;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The rows that applications have deleted in one race, and whether each could have stayed. Confined
 * to the test's thread.
 */
final class RaceDeletes {
  private static final List<String> COLUMNS = List.of(RaceTable.COLUMNS.split(", "));

  private final List<RaceTable> tables;

  /** By row, what any application's file has had. */
  private final SetMultimap<String, Row> versions = HashMultimap.create();

  /** By node. */
  private final SetMultimap<Integer, String> deleted = HashMultimap.create();

  RaceDeletes(List<RaceTable> tables) {
    this.tables = tables;
  }

  void saw(String name, Row row) {
    versions.put(name, row);
  }

  void deleted(int node, Set<String> names) {
    deleted.putAll(node, names);
  }

  /**
   * The deleted rows that are still there, although the log has neither their delete nor the row
   * that was to get their key.
   */
  List<Row> undoneSilently(Map<String, Row> after, List<Conflict> entries) {
    return deleted.values().stream()
        .filter(name -> entries.stream().noneMatch(it -> isDeleteOf(it.losing(), name)))
        .flatMap(name -> Stream.ofNullable(after.get(name)))
        .toList();
  }

  private boolean isDeleteOf(RowImage image, String name) {
    return image.table().equals(table(name).name())
        && (image.tombstone() || !RaceValues.text(image, "born").equals(name))
        && values(name, "id").contains(RaceValues.text(image.key().getLast()));
  }

  /** The deleted parents whose children have lost, although the schema restricts that delete. */
  List<String> ofUsedParents(Connection file, Set<String> present, List<Conflict> entries)
      throws SQLException {
    List<String> parents = new ArrayList<>();
    for (Conflict entry : entries) {
      if (entry.reason() == Conflict.Reason.ORPHANED) {
        String child = RaceValues.text(entry.losing(), "born");
        Set<String> named = namedParents(child, RaceValues.text(entry.losing(), "ref"));
        String parent = named.stream().findFirst().orElse("");
        if (table(child).restrictsDeletes()
            && named.size() == 1
            && deleted.containsValue(parent)
            && !present.contains(parent)
            && !isCascade(parent, child)
            && canReturn(file, parent, present)) {
          parents.add(parent);
        }
      }
    }
    return parents;
  }

  private Set<String> namedParents(String child, String reference) {
    return versions.get(child).stream()
        .filter(it -> value(it, "ref").equals(reference))
        .map(Row::parent)
        .collect(Collectors.toSet());
  }

  /** Whether a node that has deleted the parent has deleted another child of it. */
  private boolean isCascade(String parent, String child) {
    return deleted.asMap().values().stream()
        .filter(it -> it.contains(parent))
        .flatMap(Collection::stream)
        .anyMatch(other -> !other.equals(child) && parents(other).contains(parent));
  }

  /**
   * A row returns only as it was: its key and values must be free, and its own parent unchanged.
   */
  private boolean canReturn(Connection file, String name, Set<String> present) throws SQLException {
    return !hasChangedReferencedValues(name)
        && parents(name).stream()
            .filter(versions::containsKey)
            .allMatch(
                it ->
                    present.contains(it)
                        && !deleted.containsValue(it)
                        && !hasChangedReferencedValues(it))
        && uniqueColumns(file, table(name)).stream().noneMatch(it -> isClaimed(name, it));
  }

  private boolean hasChangedReferencedValues(String name) {
    return tables.stream()
        .filter(it -> it.parent().equals(table(name).name()))
        .flatMap(it -> it.link().used() ? Stream.of("id", "live") : Stream.of(it.target()))
        .anyMatch(column -> values(name, column).size() > 1);
  }

  /** Whether another row has had a value of this one in each of the columns. */
  private boolean isClaimed(String name, List<String> columns) {
    return versions.keySet().stream()
        .filter(other -> !other.equals(name) && table(other).equals(table(name)))
        .anyMatch(
            other ->
                columns.stream()
                    .noneMatch(it -> Collections.disjoint(values(name, it), values(other, it))));
  }

  /** The columns of each index that can keep a row out. */
  private static List<List<String>> uniqueColumns(Connection file, RaceTable table)
      throws SQLException {
    List<List<String>> all = new ArrayList<>(List.of(List.of("id")));
    if (table.uniqueCode()) {
      all.add(List.of("code"));
    }
    for (List<String> index :
        Shop.read(
            file,
            "SELECT sql FROM sqlite_schema WHERE sql GLOB 'CREATE UNIQUE*' AND tbl_name='%s'"
                .formatted(table.name()))) {
      all.add(Stream.of("ref", "code", "place").filter(index.getFirst()::contains).toList());
    }
    return all;
  }

  private RaceTable table(String row) {
    String name = versions.get(row).iterator().next().table();
    return tables.stream().filter(it -> it.name().equals(name)).findFirst().orElseThrow();
  }

  private Set<String> parents(String name) {
    return versions.get(name).stream().map(Row::parent).collect(Collectors.toSet());
  }

  private Set<String> values(String name, String column) {
    return versions.get(name).stream()
        .map(it -> value(it, column))
        .map(it -> column.equals("code") ? it.toLowerCase(Locale.ROOT) : it)
        .collect(Collectors.toSet());
  }

  private static String value(Row row, String column) {
    return Splitter.on(',').splitToList(row.text()).get(COLUMNS.indexOf(column)).replace("'", "");
  }
}
