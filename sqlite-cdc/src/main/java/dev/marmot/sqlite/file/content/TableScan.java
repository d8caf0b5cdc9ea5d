package dev.marmot.sqlite.file.content;

import com.dynatrace.hash4j.hashing.HashStream128;
import com.dynatrace.hash4j.hashing.HashValue128;
import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.db.Slices;
import dev.marmot.sqlite.file.table.ColumnSlices;
import dev.marmot.sqlite.file.table.RowReader;
import dev.marmot.sqlite.file.table.RowReader.StoredRow;
import dev.marmot.sqlite.schema.TableSchema;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * All rows of a table with their hashes, in no order. Large values are hashed in slices, so a row
 * of any size takes little memory here. Confined to the thread of its connection.
 */
public final class TableScan implements AutoCloseable {
  static final int SLICE_BYTES = 1 << 20;

  private final Connection connection;
  private final TableSchema table;
  private final ColumnSlices slices;
  private final RowReader reader;
  private final RowHash rowHash;

  public TableScan(Connection connection, TableSchema table) {
    this(connection, table, SLICE_BYTES);
  }

  public TableScan(Connection connection, TableSchema table, int sliceBytes) {
    this.connection = connection;
    this.table = table;
    this.slices = new ColumnSlices(connection, table);
    this.reader = RowReader.upTo(connection, table, sliceBytes);
    this.rowHash = new RowHash(table);
  }

  /** Reads the table once. Of a row that is larger than a slice, only the key is given. */
  public void forEach(Visitor visitor) throws SQLException {
    try (Query all = new Query(connection, reader.selectAll())) {
      all.forEach(
          row -> {
            StoredRow stored = reader.read(row);
            visitor.visit(stored, hash(stored));
          });
    }
  }

  /** The hash of those rows that count. */
  TableHash hash(Predicate<StoredRow> counts) throws SQLException {
    TableHash.Sum sum = new TableHash.Sum(1);
    forEach(
        (row, hash) -> {
          if (counts.test(row)) {
            sum.add(0, hash);
          }
        });
    return sum.total();
  }

  HashValue128 hash(StoredRow row) throws SQLException {
    boolean whole =
        row.values().size() == table.columns().size() && !row.key().contains(SqliteValue.Null.NULL);
    return whole ? rowHash.of(row.key(), row.values()) : inSlices(row);
  }

  private HashValue128 inSlices(StoredRow row) throws SQLException {
    HashStream128 hash = RowHash.stream();
    for (String name : RowReader.keyNames(table)) {
      append(row, name, hash);
    }
    for (String name : rowHash.ordered(table.columns())) {
      append(row, name, hash);
    }
    return hash.get();
  }

  private void append(StoredRow row, String name, HashStream128 hash) throws SQLException {
    Optional<Slices> value = slices.of(row, name);
    if (value.isEmpty()) {
      RowHash.append(slices.value(row, name), hash);
    } else {
      RowHash.appendLength(value.get().text(), value.get().length(), hash);
      value.get().source().forEach(hash::putBytes);
    }
  }

  @Override
  public void close() throws SQLException {
    reader.close();
    slices.close();
  }

  /** Looks at one row. */
  public interface Visitor {
    void visit(StoredRow row, HashValue128 hash) throws SQLException;
  }
}
