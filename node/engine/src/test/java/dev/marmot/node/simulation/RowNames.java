package dev.marmot.node.simulation;

import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.RowKey;
import dev.marmot.sqlite.SqliteValue;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Rows as a script names them: a letter for the key, and behind it the value. No two of the rows x,
 * y and z can have the same value; a, b, c and d have nothing to do with each other. Rows without a
 * declared key are called r, and those whose declared key SQLite chooses t. Confined to one thread.
 */
final class RowNames {
  private static final String PLAIN = "abcd";
  private static final String UNIQUE = "xyz";

  /** What each write wrote: a row has its token. */
  private final Map<Long, String> written = new HashMap<>();

  /** Tables whose rows are not named by their keys. */
  private static final Map<String, SampleTable> NEW_ROWS =
      Map.of("r", SampleTable.KEYLESS, "t", SampleTable.THREAD);

  static RowKey key(String letter) {
    boolean unique = UNIQUE.contains(letter);
    int number = (unique ? UNIQUE : PLAIN).indexOf(letter);
    return (unique ? SampleTable.SINGLE : SampleTable.PLAIN).key(number);
  }

  /** Replaces a row such as "a 1"; inserts one such as "r 1" or "t 1". */
  static void write(Statements transaction, String row) {
    SampleTable table = NEW_ROWS.get(row.substring(0, 1));
    if (table != null) {
      List<SqliteValue> none =
          table == SampleTable.THREAD ? List.of(SqliteValue.Null.NULL) : List.of();
      transaction.insert(Statements.OnConflict.ABORT, table, none);
      return;
    }
    RowKey key = key(row.substring(0, 1));
    int value = Integer.parseInt(row.substring(2));
    List<SqliteValue> unique =
        UNIQUE.contains(row.substring(0, 1)) ? List.of(SampleTable.uniqueValue(value)) : List.of();
    transaction.insert(Statements.OnConflict.REPLACE, key, unique);
  }

  /** Remembers what a transaction has made of a row. */
  void written(MemoryFile file, String row) {
    SampleTable table = NEW_ROWS.get(row.substring(0, 1));
    RowImage stored = table == null ? file.rows.get(key(row.substring(0, 1))) : newest(file, table);
    if (stored != null) {
      written.put(SampleTable.token(stored), row);
    }
  }

  private static @Nullable RowImage newest(MemoryFile file, SampleTable table) {
    return file.rows.values().stream()
        .filter(row -> SampleTable.of(row) == table)
        .max(Comparator.comparing(SampleTable::token))
        .orElse(null);
  }

  /** The key of a row such as "r 1" in a file. */
  RowKey keyOf(MemoryFile file, String row) {
    return file.rows.values().stream()
        .filter(stored -> text(stored).equals(row))
        .map(SampleTable::key)
        .findFirst()
        .orElseThrow(() -> new IllegalArgumentException("there is no " + row));
  }

  /** A row that no application of a node has written. */
  RowImage foreign(String row) {
    long token = -1L - written.size();
    written.put(token, row);
    return SampleTable.PLAIN.row(PLAIN.indexOf(row.charAt(0)), List.of(), token);
  }

  /** The newest write of a row such as "a 1". */
  long token(String row) {
    return written.entrySet().stream()
        .filter(write -> write.getValue().equals(row))
        .mapToLong(Map.Entry::getKey)
        .max()
        .orElseThrow(() -> new IllegalArgumentException("nobody has written " + row));
  }

  /** A row that was written, as "a 1". */
  String text(RowImage row) {
    return written.getOrDefault(SampleTable.token(row), Trace.text(row));
  }

  /** Rows in the order of their names. */
  String text(Collection<RowImage> rows) {
    return rows.isEmpty()
        ? "nothing"
        : rows.stream().map(this::text).sorted().collect(Collectors.joining(", "));
  }
}
