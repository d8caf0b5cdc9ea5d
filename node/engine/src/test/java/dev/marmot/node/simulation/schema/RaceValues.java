package dev.marmot.node.simulation.schema;

import com.google.common.collect.Sets;
import dev.marmot.sqlite.Conflict;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.SqliteValue;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * The values that applications have written in one race, column by column. Confined to the test's
 * thread.
 */
final class RaceValues {
  private final List<RaceTable> tables;
  private final Set<Value> initial;
  private final Set<Value> written = new HashSet<>();

  /** Those that an application has seen, and has overwritten or deleted. */
  private final Set<Value> replaced = new HashSet<>();

  /**
   * @param row its column {@code born}
   */
  record Value(String table, String row, String column, String text) {}

  RaceValues(List<RaceTable> tables, Connection file) throws SQLException {
    this.tables = tables;
    this.initial = read(file);
  }

  /** Without keys and references, which follow their parents, and without counters. */
  Set<Value> read(Connection file) throws SQLException {
    Set<Value> values = new HashSet<>();
    for (RaceTable table : tables) {
      List<String> columns =
          table.link().used()
              ? List.of("code", "place", "note")
              : List.of("code", "place", "note", "live");
      for (String column : columns) {
        for (List<String> row :
            Shop.read(
                file, "SELECT born, ifnull(%s, 'NULL') FROM %s".formatted(column, table.name()))) {
          values.add(new Value(table.name(), row.get(0), column, row.get(1)));
        }
      }
    }
    return values;
  }

  void committed(Set<Value> before, Set<Value> after) {
    written.addAll(Sets.difference(after, before));
    replaced.addAll(Sets.difference(before, after));
  }

  /** The values that nobody has written. */
  Set<Value> invented(Set<Value> after) {
    return Sets.difference(after, Sets.union(initial, written));
  }

  /** The rows whose added columns hold neither a default nor the row's own backfill. */
  List<List<String>> backfilledFromOthers(Connection file) throws SQLException {
    List<List<String>> rows = new ArrayList<>();
    for (RaceTable table : tables) {
      for (List<String> added :
          Shop.read(
              file,
              "SELECT name FROM pragma_table_info('%s') WHERE name GLOB 'c[0-9]*'"
                  .formatted(table.name()))) {
        rows.addAll(
            Shop.read(
                file,
                "SELECT born, %2$s FROM %1$s WHERE %2$s NOT IN (born, 7)"
                    .formatted(table.name(), added.getFirst())));
      }
    }
    return rows;
  }

  /** The written values that are neither in their rows nor in the conflict log. */
  List<Value> lost(Set<Value> after, List<Conflict> entries) {
    return written.stream()
        .filter(it -> !after.contains(it) && !replaced.contains(it))
        .filter(it -> entries.stream().noneMatch(entry -> shows(entry.losing(), it)))
        .toList();
  }

  private static boolean shows(RowImage image, Value value) {
    return !image.tombstone()
        && text(image, "born").equals(value.row())
        && text(image, value.column()).equals(value.text());
  }

  static String text(RowImage image, String column) {
    int key = image.shape().keyColumns().indexOf(column);
    return text(
        key < 0
            ? image.values().get(image.shape().columns().indexOf(column))
            : image.key().get(key));
  }

  static String text(SqliteValue value) {
    return switch (value) {
      case SqliteValue.Int number -> String.valueOf(number.value());
      case SqliteValue.Text text -> new String(text.bytes(), StandardCharsets.UTF_8);
      default -> "NULL";
    };
  }
}
