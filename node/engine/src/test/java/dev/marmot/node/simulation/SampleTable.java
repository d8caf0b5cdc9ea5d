package dev.marmot.node.simulation;

import dev.marmot.sqlite.KeyReference;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.RowKey;
import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.TableShape;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The tables of the simulated applications: an integer key, some columns that are UNIQUE (each by
 * itself), and the token of the write that made the row. Immutable.
 */
final class SampleTable {
  /** Where the keys of a table come from. */
  private enum Key {
    /** The application has some, and gives them again and again. */
    GIVEN,
    /** None is declared: SQLite chooses the rowid. */
    ROWID,
    /** SQLite chooses the INTEGER PRIMARY KEY. */
    CHOSEN
  }

  static final SampleTable PLAIN = new SampleTable(1, "plain", Key.GIVEN, 4, 0);
  static final SampleTable SINGLE = new SampleTable(2, "single", Key.GIVEN, 3, 1);
  static final SampleTable TWOFOLD = new SampleTable(3, "twofold", Key.GIVEN, 3, 2);
  static final SampleTable KEYLESS = new SampleTable(4, "keyless", Key.ROWID, 0, 0);

  /** The same with a column that is UNIQUE. */
  static final SampleTable LISTED = new SampleTable(5, "listed", Key.ROWID, 0, 1);

  /** Its column u0 references a row of the same table, or is NULL. */
  static final SampleTable THREAD = new SampleTable(6, "thread", Key.CHOSEN, 0, 0);

  /** Its column u0 references a row of that table, or is NULL, and is UNIQUE. */
  static final SampleTable DETAIL = new SampleTable(7, "detail", Key.GIVEN, 3, 1);

  private static final List<KeyReference> TO_THREADS = List.of(new KeyReference(0, "thread"));

  private static final Map<String, SampleTable> BY_NAME =
      Stream.of(PLAIN, SINGLE, TWOFOLD, KEYLESS, LISTED, THREAD, DETAIL)
          .collect(Collectors.toMap(table -> table.shape.table(), table -> table));

  /** Every row whose key the application gives, but for those of {@link #DETAIL}. */
  static final List<RowKey> KEYS =
      Stream.of(PLAIN, SINGLE, TWOFOLD).flatMap(table -> table.allKeys().stream()).toList();

  private final int number;
  private final TableShape shape;
  private final Key key;
  private final int keys;
  private final int uniqueColumns;

  private SampleTable(int number, String name, Key key, int keys, int uniqueColumns) {
    this.number = number;
    this.key = key;
    List<String> columns = new ArrayList<>(key == Key.CHOSEN ? List.of("u0") : List.of());
    for (int i = 0; i < uniqueColumns; i++) {
      columns.add("u" + i);
    }
    columns.add("token");
    boolean rowid = key == Key.ROWID;
    this.shape = new TableShape(name, rowid, rowid ? List.of() : List.of("k"), columns);
    this.keys = keys;
    this.uniqueColumns = uniqueColumns;
  }

  static SampleTable named(String table) {
    return Objects.requireNonNull(BY_NAME.get(table), table);
  }

  static SampleTable of(RowImage image) {
    return named(image.table());
  }

  static RowKey key(RowImage image) {
    return of(image).key(image.rowid().orElseThrow());
  }

  /** The key's number. */
  static long number(RowKey key) {
    return ByteBuffer.wrap(key.canonical()).getLong();
  }

  /** The token of the write that made a row; the row must not be a tombstone. */
  static long token(RowImage row) {
    return ((SqliteValue.Int) row.values().get(row.values().size() - 1)).value();
  }

  /** Whether two rows with different keys cannot both be stored. */
  static boolean collide(RowImage one, RowImage other) {
    if (one.tombstone() || other.tombstone() || !one.table().equals(other.table())) {
      return false;
    }
    for (int i = 0; i < of(one).uniqueColumns; i++) {
      SqliteValue value = one.values().get(i);
      if (value != SqliteValue.Null.NULL && value.equals(other.values().get(i))) {
        return true;
      }
    }
    return false;
  }

  /** Whether two rows have the same values in all UNIQUE columns. */
  static boolean sameUniqueValues(RowImage one, RowImage other) {
    int unique = of(one).uniqueColumns;
    return !one.tombstone()
        && !other.tombstone()
        && one.values().subList(0, unique).equals(other.values().subList(0, unique));
  }

  /** Whether the application gives the keys; then rows never get others. */
  boolean givesKeys() {
    return key == Key.GIVEN;
  }

  /** Whether SQLite chooses the keys. */
  boolean choosesKeys() {
    return key == Key.ROWID || key == Key.CHOSEN;
  }

  /** Where rows hold the keys of others. */
  List<KeyReference> references() {
    return this == THREAD || this == DETAIL ? TO_THREADS : List.of();
  }

  /** The column that holds the key, or the rowid. */
  String keyColumn() {
    return key == Key.ROWID ? "rowid" : "k";
  }

  int keys() {
    return keys;
  }

  int uniqueColumns() {
    return uniqueColumns;
  }

  RowKey key(long key) {
    return new RowKey(shape.table(), ByteBuffer.allocate(Long.BYTES).putLong(key).array());
  }

  RowImage row(long key, List<SqliteValue> unique, long token) {
    List<SqliteValue> values = new ArrayList<>(unique);
    values.add(new SqliteValue.Int(token));
    return image(key, List.copyOf(values), false);
  }

  RowImage tombstone(long key) {
    return image(key, List.of(), true);
  }

  static RowImage tombstone(RowKey key) {
    return named(key.table()).tombstone(number(key));
  }

  /** The row as if it had been inserted under another key. */
  RowImage under(RowImage image, long other) {
    return image.under(other, keyHash(other));
  }

  /**
   * The image as a capture makes it.
   *
   * @param chosen whether the row was inserted, and SQLite chose its key
   */
  static RowImage captured(RowImage image, boolean over, boolean chosen) {
    return new RowImage(
        image.shape(),
        image.key(),
        image.values(),
        image.tombstone(),
        over,
        image.keyHash(),
        chosen,
        false,
        chosen);
  }

  static RowImage withOver(RowImage image, boolean over) {
    return captured(image, over, false);
  }

  /** A row as one reads it in a report: {@code single/2=[x, 17]}. */
  static String show(RowKey key) {
    return key.table() + "/" + number(key);
  }

  private RowImage image(long key, List<SqliteValue> values, boolean tombstone) {
    return new RowImage(
        shape, List.of(new SqliteValue.Int(key)), values, tombstone, false, keyHash(key));
  }

  private long keyHash(long key) {
    return number * 0x9E3779B97F4A7C15L + key * 0xC2B2AE3D27D4EB4FL;
  }

  private List<RowKey> allKeys() {
    List<RowKey> all = new ArrayList<>();
    for (int i = 0; i < keys; i++) {
      all.add(key(i));
    }
    return all;
  }

  /** One of the few values over which UNIQUE columns collide. */
  static SqliteValue uniqueValue(int choice) {
    return new SqliteValue.Text(("value" + choice).getBytes(StandardCharsets.UTF_8));
  }
}
