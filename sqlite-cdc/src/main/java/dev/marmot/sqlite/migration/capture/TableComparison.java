package dev.marmot.sqlite.migration.capture;

import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.file.db.LargeValues;
import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.file.table.RowReader;
import dev.marmot.sqlite.file.table.RowReader.StoredRow;
import dev.marmot.sqlite.schema.Sql;
import dev.marmot.sqlite.schema.TableSchema;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * One table as it was and as it is, each through its own connection and its own read transaction,
 * row by row: any size takes little memory and no lock. Confined to one thread.
 *
 * <p>SQLite finds the counterpart of each row by its key, so it alone decides which keys are equal.
 */
final class TableComparison implements AutoCloseable {

  private final Connection now;

  private final TableSchema after;
  private final EarlierTable former;
  private final RowReader present;

  /** Prepares; both tables have the same key. */
  TableComparison(EarlierTable former, Connection now, TableSchema after) {

    this.now = now;

    this.after = after;
    this.former = former;
    this.present = new RowReader(now, after, LargeValues.COMPARED);
  }

  /**
   * Shows some columns of all rows that are still there, until the visitor has enough.
   *
   * @param columns names before, outside the key
   * @param presentColumns names now
   */
  void values(List<String> columns, List<String> presentColumns, Visitor visitor)
      throws SQLException {
    int[] was = columns.stream().mapToInt(former.shape().columns()::indexOf).toArray();
    int[] is = presentColumns.stream().mapToInt(after.columns()::indexOf).toArray();
    pairs((row, found) -> found == null || visitor.visit(pick(row, was), pick(found, is)));
  }

  private static List<SqliteValue> pick(StoredRow row, int[] places) {
    SqliteValue[] values = new SqliteValue[places.length];
    for (int i = 0; i < places.length; i++) {
      values[i] = row.values().get(places[i]);
    }
    return List.of(values);
  }

  /** Whether both states have the same number of rows, apart from those with these keys. */
  static boolean hasAsManyBesides(
      Connection then, TableSchema before, Connection now, LoggedKeys logged) throws SQLException {
    TableSchema after = logged.table();
    long[] surplus = {count(now, after) - count(then, before)};
    try (RowReader keysThen = new RowReader(then, keyOnly(before), LargeValues.COMPARED);
        RowReader keysNow = new RowReader(now, keyOnly(after), LargeValues.COMPARED);
        Query keys = new Query(now, logged.select())) {
      keys.forEach(
          row -> {
            List<SqliteValue> key = row.values(0, RowReader.keyArity(after));
            surplus[0] +=
                (keysThen.find(key) == null ? 0 : 1) - (keysNow.find(key) == null ? 0 : 1);
          });
    }
    return surplus[0] == 0;
  }

  private static long count(Connection file, TableSchema table) throws SQLException {
    return Statements.number(file, "SELECT count(*) FROM main." + Sql.quote(table.name()));
  }

  /** The former row under a key, if the table no longer has one. */
  Optional<StoredRow> vanished(List<SqliteValue> key) throws SQLException {
    return present.find(key) == null ? Optional.ofNullable(former.find(key)) : Optional.empty();
  }

  /**
   * Tells the keys of all rows that are not what the mapping makes of the former ones: others, gone
   * or new.
   *
   * @param rowids whether a row differs if only its rowid does
   */
  void differences(RowMapping mapping, boolean rowids, Sink keys) throws SQLException {
    long[] common = new long[1];
    long[] largest = new long[1];
    pairs(
        (was, is) -> {
          common[0] += is == null ? 0 : 1;
          largest[0] =
              was.key().get(0) instanceof SqliteValue.Int key
                  ? Math.max(largest[0], key.value())
                  : largest[0];
          if ((is == null || !same(mapping, was, is) || (rowids && was.rowid() != is.rowid()))
              && !former.isUnreliable(was.key())) {
            keys.add(is == null ? was.key() : is.key());
          }
          return true;
        });
    if (count(now, after) != common[0]) {
      added(keys, after.keyKind() == TableSchema.KeyKind.ROWID_ALIAS ? largest[0] : Long.MAX_VALUE);
    }
  }

  private void pairs(Pairs visitor) throws SQLException {
    former.forEach(was -> visitor.visit(was, present.find(was.key())));
  }

  private static boolean same(RowMapping mapping, StoredRow was, StoredRow is) throws SQLException {
    return was.key().equals(is.key()) && mapping.values(was).equals(is.values());
  }

  private void added(Sink keys, long largest) throws SQLException {
    try (RowReader keysNow = new RowReader(now, keyOnly(after), LargeValues.COMPARED);
        Query all = new Query(now, keysNow.selectAll())) {
      all.forEach(
          row -> {
            List<SqliteValue> key = keysNow.read(row).key();
            if (former.has(key) || former.isUnreliable(key)) {
              return;
            }
            if (key.get(0) instanceof SqliteValue.Int number && number.value() > largest) {
              keys.appended(key);
            } else {
              keys.add(key);
            }
          });
    }
  }

  private static TableSchema keyOnly(TableSchema table) {
    return new TableSchema(
        table.id(),
        table.name(),
        table.keyKind(),
        table.key(),
        table.rowidName(),
        List.of(),
        List.of(),
        List.of(),
        false,
        List.of());
  }

  @Override
  public void close() throws SQLException {
    former.close();
    present.close();
  }

  /** Looks at values of a row before and now; says whether it wants more. */
  interface Visitor {
    boolean visit(List<SqliteValue> was, List<SqliteValue> is);
  }

  /** Takes the key of a row that differs. */
  interface Sink {
    void add(List<SqliteValue> key) throws SQLException;

    /** The same for a new row above all former ones, whose key SQLite may have chosen. */
    default void appended(List<SqliteValue> key) throws SQLException {
      add(key);
    }
  }

  private interface Pairs {
    boolean visit(StoredRow was, @Nullable StoredRow is) throws SQLException;
  }
}
