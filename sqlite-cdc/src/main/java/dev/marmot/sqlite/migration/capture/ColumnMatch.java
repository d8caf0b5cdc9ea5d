package dev.marmot.sqlite.migration.capture;

import dev.marmot.sqlite.file.ddl.ColumnDeclarations;
import dev.marmot.sqlite.file.ddl.MigratedColumn;
import dev.marmot.sqlite.file.ddl.MigratedTable;
import dev.marmot.sqlite.file.ddl.StoredColumn;
import dev.marmot.sqlite.migration.capture.Layout.Table;
import dev.marmot.sqlite.schema.Sql;
import dev.marmot.sqlite.schema.TableSchema.KeyColumn;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/**
 * The columns of a known table that are still there, by name and by what the key says. Immutable.
 *
 * @param staying the known column by the present name
 */
record ColumnMatch(MigratedTable known, Table after, Map<String, MigratedColumn> staying) {
  ColumnMatch {
    staying = Map.copyOf(staying);
  }

  /**
   * Matches, unless the table has another key now: then it is another table, because nothing tells
   * which row is which.
   *
   * @param before the table as it was, where that can still be seen
   */
  static Optional<ColumnMatch> of(MigratedTable known, Optional<Table> before, Table after) {
    Map<String, MigratedColumn> staying = new HashMap<>();
    for (StoredColumn column : after.columns()) {
      known.column(column.name()).ifPresent(same -> staying.put(column.name(), same));
    }
    List<KeyColumn> key = after.schema().shape().rowidKey() ? List.of() : after.schema().key();
    if (known.key().size() != key.size()) {
      return Optional.empty();
    }
    for (int i = 0; i < key.size(); i++) {
      MigratedColumn was = known.column(known.key().get(i)).orElseThrow();
      MigratedColumn same = staying.get(key.get(i).name());
      boolean renamed = same == null && !staying.containsValue(was);
      if (!renamed && !was.equals(same)) {
        return Optional.empty();
      }
      staying.put(key.get(i).name(), was);
    }
    return before.map(table -> sameKey(table, after)).orElseGet(() -> sameKey(known, after.named()))
        ? Optional.of(new ColumnMatch(known, after, staying))
        : Optional.empty();
  }

  /** The same from the texts alone. */
  private static boolean sameKey(MigratedTable before, MigratedTable after) {
    return before.sql().equals(after.sql())
        || ColumnDeclarations.keyOrder(before).equals(ColumnDeclarations.keyOrder(after));
  }

  /** Collation and type decide which keys are equal, and what they are stored as. */
  private static boolean sameKey(Table before, Table after) {
    List<KeyColumn> was = before.schema().key();
    List<KeyColumn> is = after.schema().key();
    for (int i = 0; i < is.size(); i++) {
      String type = before.column(was.get(i).name()).orElseThrow().affinity();
      if (!Sql.fold(was.get(i).collation()).equals(Sql.fold(is.get(i).collation()))
          || !type.equals(after.column(is.get(i).name()).orElseThrow().affinity())) {
        return false;
      }
    }
    return true;
  }

  /** The match if columns were only renamed and appended; empty if that cannot be. */
  Optional<ColumnMatch> byPlace() {
    if (after.columns().size() < known.columns().size()) {
      return Optional.empty();
    }
    Map<String, MigratedColumn> places = new HashMap<>();
    for (int i = 0; i < known.columns().size(); i++) {
      places.put(after.columns().get(i).name(), known.columns().get(i));
    }
    boolean sameKey =
        after.schema().key().stream()
            .allMatch(part -> Objects.equals(places.get(part.name()), staying.get(part.name())));
    return sameKey ? Optional.of(new ColumnMatch(known, after, places)) : Optional.empty();
  }

  /** Known columns that nothing stands for yet. */
  List<MigratedColumn> gone() {
    return known.columns().stream().filter(column -> !staying.containsValue(column)).toList();
  }

  /** Present columns that stand for no known one yet. */
  List<StoredColumn> added() {
    return after.columns().stream().filter(c -> !staying.containsKey(c.name())).toList();
  }

  /** The same with more columns that are known by other names. */
  ColumnMatch with(Map<String, MigratedColumn> renamed) {
    Map<String, MigratedColumn> all = new HashMap<>(staying);
    all.putAll(renamed);
    return new ColumnMatch(known, after, all);
  }
}
