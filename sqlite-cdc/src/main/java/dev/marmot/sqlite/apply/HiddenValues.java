package dev.marmot.sqlite.apply;

import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.RowKey;
import dev.marmot.sqlite.SqliteValue;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * The hidden or the parked rows of one table by their unique values, in one transaction. Two nodes
 * that fill a table without a declared key hide thousands of each other's rows for a moment, and
 * each image is compared with them. Confined to the applier thread.
 */
final class HiddenValues {
  private record Value(int index, SqliteValue value) {}

  private final UniqueColumns unique;
  private final Map<Value, Set<RowKey>> keys = new HashMap<>();
  private final Map<Integer, Set<Class<?>>> classes = new HashMap<>();
  private final Set<RowKey> all = new LinkedHashSet<>();
  private boolean complete = true;

  HiddenValues(UniqueColumns unique, Map<RowKey, RowImage> hidden) {
    this.unique = unique;
    hidden.forEach(this::add);
  }

  /** One more is hidden. What is hidden no more may stay. */
  void add(RowKey key, RowImage image) {
    all.add(key);
    Optional<List<SqliteValue>> values = unique.deciding(image);
    complete &= values.isPresent();
    for (int i = 0; i < values.map(List::size).orElse(0); i++) {
      SqliteValue value = values.get().get(i);
      if (value != SqliteValue.Null.NULL) { // which no other value equals
        classes.computeIfAbsent(i, unused -> new HashSet<>()).add(value.getClass());
        keys.computeIfAbsent(new Value(i, value), unused -> new LinkedHashSet<>()).add(key);
      }
    }
  }

  /** Keys among which are those of all rows that exclude an image. */
  Collection<RowKey> candidates(RowImage image) {
    Optional<List<SqliteValue>> values = unique.deciding(image);
    if (!complete || values.isEmpty()) {
      return all;
    }
    Set<RowKey> found = new LinkedHashSet<>();
    for (int i = 0; i < values.get().size(); i++) {
      SqliteValue value = values.get().get(i);
      if (value == SqliteValue.Null.NULL) {
        continue;
      }
      Set<Class<?>> same = Set.of(value.getClass());
      if (value instanceof SqliteValue.Real || !classes.getOrDefault(i, same).equals(same)) {
        return all; // 1 and 1.0 are equal
      }
      found.addAll(keys.getOrDefault(new Value(i, value), Set.of()));
    }
    return found;
  }
}
