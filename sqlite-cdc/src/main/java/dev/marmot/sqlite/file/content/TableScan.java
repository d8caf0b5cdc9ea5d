package dev.marmot.sqlite.file.content;

import com.dynatrace.hash4j.hashing.HashStream128;
import com.dynatrace.hash4j.hashing.HashValue128;
import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.db.Slices;
import dev.marmot.sqlite.file.table.ColumnSlices;
import dev.marmot.sqlite.file.table.RowReader;
import dev.marmot.sqlite.file.table.RowReader.StoredRow;
import dev.marmot.sqlite.schema.Sql;
import dev.marmot.sqlite.schema.TableSchema;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.sqlite.SQLiteConnection;
import org.sqlite.SQLiteErrorCode;
import org.sqlite.SQLiteLimits;
import org.sqlite.core.DB;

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
  private final int sliceBytes;

  public TableScan(Connection connection, TableSchema table) {
    this(connection, table, SLICE_BYTES);
  }

  public TableScan(Connection connection, TableSchema table, int sliceBytes) {
    this.connection = connection;
    this.table = table;
    this.sliceBytes = sliceBytes;
    this.slices = new ColumnSlices(connection, table);
    this.reader = RowReader.upTo(connection, table, sliceBytes);
    this.rowHash = new RowHash(table);
  }

  /** Reads the table once. */
  public void forEach(Visitor visitor) throws SQLException {
    OptionalLong read = table.shadow().isEmpty() ? forEachSmall(visitor) : OptionalLong.of(0);
    if (read.isEmpty()) {
      return;
    }
    String rest = reader.selectAll() + " NOT INDEXED LIMIT -1 OFFSET " + read.getAsLong();
    try (Query all = new Query(connection, rest)) {
      all.forEach(
          row -> {
            StoredRow stored = reader.read(row);
            visitor.visit(stored.key(), hash(stored));
          });
    }
  }

  /**
   * Asking for the size of each value takes SQLite longer than reading it. So this lets SQLite fail
   * at the first large value, and then returns the number of rows before it.
   */
  private OptionalLong forEachSmall(Visitor visitor) throws SQLException {
    int keys = RowReader.keyArity(table);
    int columns = table.columns().size();
    String names =
        Stream.concat(RowReader.keyNames(table).stream(), rowHash.ordered(table.columns()).stream())
            .map(name -> "t." + Sql.quote(name))
            .collect(Collectors.joining(","));
    String sql =
        "SELECT %s FROM main.%s AS t NOT INDEXED".formatted(names, Sql.quote(table.name()));
    DB database = ((SQLiteConnection) connection).getDatabase();
    int length = SQLiteLimits.SQLITE_LIMIT_LENGTH.getId();
    long[] read = {0};
    try (Query all = new Query(connection, sql)) {
      int usual = database.limit(length, sliceBytes / (keys + columns));
      try {
        all.forEach(
            row -> {
              List<SqliteValue> key = row.values(0, keys);
              visitor.visit(key, rowHash.of(key, row));
              read[0]++;
            });
      } finally {
        database.limit(length, usual);
      }
      return OptionalLong.empty();
    } catch (SQLException e) {
      if (e.getErrorCode() != SQLiteErrorCode.SQLITE_TOOBIG.code) {
        throw e;
      }
      return OptionalLong.of(read[0]);
    }
  }

  /** The hash of the rows whose keys count. */
  TableHash hash(Predicate<List<SqliteValue>> counts) throws SQLException {
    TableHash.Sum sum = new TableHash.Sum(1);
    forEach(
        (key, hash) -> {
          if (counts.test(key)) {
            sum.add(0, hash);
          }
        });
    return sum.total();
  }

  private HashValue128 hash(StoredRow row) throws SQLException {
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

  /** Looks at one row. It must not use the connection. */
  public interface Visitor {
    void visit(List<SqliteValue> key, HashValue128 hash) throws SQLException;
  }
}
