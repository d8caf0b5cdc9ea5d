package dev.marmot.sqlite.file.db;

import com.google.common.hash.Hasher;
import com.google.common.hash.Hashing;
import dev.marmot.sqlite.LargeValue;
import dev.marmot.sqlite.SqliteValue;
import java.nio.ByteBuffer;
import java.sql.SQLException;

/** A TEXT or BLOB in a table. It can be read while its row is under the cursor. */
public record Slices(boolean text, long length, Source source) {
  /** Tells the bytes in order. */
  public interface Source {
    void forEach(SqlConsumer<byte[]> slices) throws SQLException;
  }

  /** Reads it once, and keeps nothing. */
  LargeValue digest() throws SQLException {
    Hasher hash = Hashing.sha256().newHasher();
    source.forEach(hash::putBytes);
    return new LargeValue(text, length, hash.hash().toString());
  }

  SqliteValue inMemory() throws SQLException {
    ByteBuffer all = ByteBuffer.allocate(Math.toIntExact(length));
    source.forEach(all::put);
    return text ? new SqliteValue.Text(all.array()) : new SqliteValue.Blob(all.array());
  }
}
