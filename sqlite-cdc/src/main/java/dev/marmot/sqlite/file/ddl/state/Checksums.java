package dev.marmot.sqlite.file.ddl.state;

import com.dynatrace.hash4j.hashing.HashStream64;
import com.dynatrace.hash4j.hashing.Hashing;
import dev.marmot.proto.v1.TableChecksum;
import dev.marmot.sqlite.LargeValue;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.db.ValueBytes;
import dev.marmot.sqlite.file.ddl.FileSchema;
import dev.marmot.sqlite.file.ddl.MigratedColumn;
import dev.marmot.sqlite.file.ddl.MigratedTable;
import dev.marmot.sqlite.file.ddl.TableText;
import dev.marmot.sqlite.schema.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Row count and order-independent hash of a table. Values count with storage class and bits, those
 * above 8 MiB by their length. Pure functions of a connection.
 */
public final class Checksums {
  private static final int MOST_BYTES = 8 << 20;

  private final HashStream64 stream = Hashing.xxh3_64().hashStream();
  private final MigratedTable table;
  private final int[] key;
  private long rows;
  private long sum;

  private Checksums(MigratedTable table) {
    this.table = table;
    List<Long> ids = table.columns().stream().map(MigratedColumn::id).toList();
    this.key =
        table.rowidKey()
            ? new int[] {ids.size()}
            : table.key().stream().mapToInt(ids::indexOf).toArray();
  }

  /** Of a table of a schema, as the connection sees it. */
  public static TableChecksum of(Connection connection, FileSchema schema, MigratedTable table)
      throws SQLException {
    return after(List.of(), connection, schema, table, table.name());
  }

  /**
   * What it will be once some images are applied.
   *
   * @param images of any tables, in the columns of this schema
   * @param place name of the table that holds the rows now
   */
  public static TableChecksum after(
      List<RowImage> images,
      Connection connection,
      FileSchema schema,
      MigratedTable table,
      String place)
      throws SQLException {
    Checksums sums = new Checksums(table);
    Set<List<SqliteValue>> replaced = new HashSet<>();
    for (RowImage image : images) {
      if (image.table().equals(table.name())) {
        replaced.add(image.key());
        sums.add(image);
      }
    }
    sums.scan(connection, place, replaced);
    return TableChecksum.newBuilder()
        .setTable(table.id())
        .setSchemaVersion(schema.version())
        .setRows(sums.rows)
        .setHash(sums.sum)
        .build();
  }

  private void scan(Connection connection, String place, Set<List<SqliteValue>> without)
      throws SQLException {
    List<String> columns = new ArrayList<>();
    for (MigratedColumn column : table.columns()) {
      columns.add(
          "iif(octet_length(%1$s)>%2$d,octet_length(%1$s),%1$s)"
              .formatted(Sql.quote(column.name()), MOST_BYTES));
    }
    if (table.rowidKey()) {
      TableText text = TableText.parse(table.sql());
      columns.add(
          Stream.of("rowid", "_rowid_", "oid")
              .filter(name -> text.columns().stream().noneMatch(c -> c.is(name)))
              .findFirst()
              .orElseThrow());
    }
    try (Query all =
        new Query(
            connection, "SELECT " + String.join(",", columns) + " FROM main." + Sql.quote(place))) {
      all.forEach(
          row -> {
            List<SqliteValue> values = row.values(0, columns.size());
            if (without.isEmpty()
                || !without.contains(IntStream.of(key).mapToObj(values::get).toList())) {
              add(values);
            }
          });
    }
  }

  private void add(RowImage image) {
    if (!image.tombstone()) {
      List<SqliteValue> values = new ArrayList<>();
      for (MigratedColumn column : table.columns()) {
        int part = table.key().indexOf(column.id());
        int other = image.shape().columns().indexOf(column.name());
        values.add(
            part >= 0
                ? image.key().get(part)
                : other >= 0 ? image.values().get(other) : column.fill());
      }
      if (table.rowidKey()) {
        values.addAll(image.key());
      }
      add(values);
    }
  }

  private static SqliteValue counted(LargeValue value) {
    return value.length() > MOST_BYTES
        ? new SqliteValue.Int(value.length())
        : ValueBytes.inMemory(value);
  }

  private void add(List<SqliteValue> row) {
    for (int part : key) {
      if (row.get(part) == SqliteValue.Null.NULL) {
        return; // such a row does not replicate
      }
    }
    stream.reset();
    for (SqliteValue given : row) {
      SqliteValue value = given instanceof LargeValue large ? counted(large) : given;
      if (value instanceof SqliteValue.Int number) {
        stream.putByte((byte) 1).putLong(number.value());
      } else if (value instanceof SqliteValue.Real number) {
        stream.putByte((byte) 2).putDouble(number.value());
      } else if (value instanceof SqliteValue.Text text) {
        stream.putByte((byte) 3).putByteArray(text.bytes());
      } else if (value instanceof SqliteValue.Blob blob) {
        stream.putByte((byte) 4).putByteArray(blob.bytes());
      } else {
        stream.putByte((byte) 0);
      }
    }
    rows++;
    sum += stream.getAsLong();
  }
}
