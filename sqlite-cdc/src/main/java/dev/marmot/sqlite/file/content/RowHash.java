package dev.marmot.sqlite.file.content;

import com.dynatrace.hash4j.hashing.HashStream128;
import com.dynatrace.hash4j.hashing.HashValue128;
import com.dynatrace.hash4j.hashing.Hasher128;
import com.dynatrace.hash4j.hashing.Hashing;
import dev.marmot.sqlite.LargeValue;
import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.db.ValueBytes;
import dev.marmot.sqlite.schema.Sql;
import dev.marmot.sqlite.schema.TableSchema;
import java.sql.SQLException;
import java.util.Comparator;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.IntStream;

/**
 * Hash of the rows of one table: value by value, with storage class and bits. The columns outside
 * the key count in the order of their names, so that files whose columns stand in another order
 * compare. Confined to one thread.
 */
public final class RowHash {
  private static final Hasher128 XXH3 = Hashing.xxh3_128();

  private static final byte INTEGER = 1;
  private static final byte REAL = 2;
  private static final byte TEXT = 3;
  private static final byte BLOB = 4;

  private final int[] order;
  private final HashStream128 stream = stream();
  private final Consumer<SqliteValue> adding = this::add;

  RowHash(TableSchema table) {
    List<String> columns = table.columns();
    this.order =
        IntStream.range(0, columns.size())
            .boxed()
            .sorted(Comparator.comparing(i -> Sql.fold(columns.get(i))))
            .mapToInt(i -> i)
            .toArray();
  }

  static HashStream128 stream() {
    return XXH3.hashStream();
  }

  /** Of values in the given order. */
  public static byte[] ofValues(List<SqliteValue> values) {
    HashStream128 hash = stream();
    values.forEach(value -> append(value, hash));
    return hash.get().toByteArray();
  }

  /** The columns outside the key as they count. */
  List<String> ordered(List<String> columns) {
    return IntStream.of(order).mapToObj(columns::get).toList();
  }

  /** Adds a value to the hash of a row. */
  static void append(SqliteValue value, HashStream128 hash) {
    if (value instanceof SqliteValue.Int integer) {
      appendNumber(INTEGER, integer.value(), hash);
    } else if (value instanceof SqliteValue.Text text) {
      appendNumber(TEXT, text.bytes().length, hash);
      hash.putBytes(text.bytes());
    } else if (value instanceof SqliteValue.Real real) {
      appendNumber(REAL, Double.doubleToRawLongBits(real.value()), hash);
    } else if (value instanceof SqliteValue.Blob blob) {
      appendNumber(BLOB, blob.bytes().length, hash);
      hash.putBytes(blob.bytes());
    } else if (value instanceof LargeValue large) {
      appendLength(large.text(), large.length(), hash);
      IntStream.range(0, large.pieces()).forEach(i -> hash.putBytes(ValueBytes.slice(large, i)));
    } else {
      hash.putByte((byte) 0);
    }
  }

  /** Begins a value whose bytes follow. */
  static void appendLength(boolean text, long bytes, HashStream128 hash) {
    appendNumber(text ? TEXT : BLOB, bytes, hash);
  }

  /** Stored hashes have the highest byte first. */
  private static void appendNumber(byte tag, long number, HashStream128 hash) {
    hash.putByte(tag).putLong(Long.reverseBytes(number));
  }

  /** Of a row that has its key, and then its other columns {@linkplain #ordered as they count}. */
  HashValue128 of(List<SqliteValue> key, Query.Row row) throws SQLException {
    stream.reset();
    key.forEach(adding);
    row.forEachValue(key.size(), order.length, adding);
    return stream.get();
  }

  private void add(SqliteValue value) {
    append(value, stream);
  }

  HashValue128 of(List<SqliteValue> key, List<SqliteValue> values) {
    stream.reset();
    for (int i = 0; i < key.size(); i++) {
      append(key.get(i), stream);
    }
    for (int column : order) {
      append(values.get(column), stream);
    }
    return stream.get();
  }
}
