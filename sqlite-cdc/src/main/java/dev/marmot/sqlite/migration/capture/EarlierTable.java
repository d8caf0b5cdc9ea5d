package dev.marmot.sqlite.migration.capture;

import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.TableShape;
import dev.marmot.sqlite.file.db.LargeValues;
import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.table.RowReader;
import dev.marmot.sqlite.file.table.RowReader.StoredRow;
import dev.marmot.sqlite.schema.TableSchema;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The rows that a table had before a schema change. Confined to one thread. */
interface EarlierTable extends AutoCloseable {
  TableShape shape();

  /** Null if there was none. */
  @Nullable StoredRow find(List<SqliteValue> key) throws SQLException;

  default boolean has(List<SqliteValue> key) throws SQLException {
    return find(key) != null;
  }

  /** Visits all rows until the visitor has enough. Their large values can only be compared. */
  void forEach(StoredRowVisitor visitor) throws SQLException;

  /** Whether the file may have had another row, or none, under this key. */
  default boolean isUnreliable(List<SqliteValue> key) throws SQLException {
    return false;
  }

  @Override
  void close() throws SQLException;

  /** Looks at a row; says whether it wants more. */
  interface StoredRowVisitor {
    boolean visit(StoredRow row) throws SQLException;
  }

  /** The table in a read snapshot of the file. */
  record InSnapshot(Connection connection, TableShape shape, RowReader reader, RowReader compared)
      implements EarlierTable {
    InSnapshot(Connection connection, TableSchema table, LargeValues large) {
      this(
          connection,
          table.shape(),
          new RowReader(connection, table, large),
          new RowReader(connection, table, LargeValues.COMPARED));
    }

    @Override
    public @Nullable StoredRow find(List<SqliteValue> key) throws SQLException {
      return reader.find(key);
    }

    @Override
    public boolean has(List<SqliteValue> key) throws SQLException {
      return compared.find(key) != null;
    }

    @Override
    public void forEach(StoredRowVisitor visitor) throws SQLException {
      try (Query all = new Query(connection, reader.selectAll())) {
        all.whileTrue(row -> visitor.visit(compared.read(row)));
      }
    }

    @Override
    public void close() throws SQLException {
      reader.close();
      compared.close();
    }
  }
}
