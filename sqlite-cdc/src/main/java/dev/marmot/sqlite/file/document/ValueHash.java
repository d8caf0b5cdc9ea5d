package dev.marmot.sqlite.file.document;

import com.dynatrace.hash4j.hashing.HashStream64;
import dev.marmot.sqlite.LargeValue;
import dev.marmot.sqlite.SqliteValue;

/** Hashes a value with its storage class. Files store the result, so it must not change. Pure. */
public final class ValueHash {
  private ValueHash() {}

  public static void add(SqliteValue value, HashStream64 hash) {
    if (value instanceof SqliteValue.Int integer) {
      hash.putInt(1).putLong(integer.value());
    } else if (value instanceof SqliteValue.Real real) {
      hash.putInt(2).putDouble(real.value());
    } else if (value instanceof SqliteValue.Text text) {
      hash.putInt(3).putByteArray(text.bytes());
    } else if (value instanceof SqliteValue.Blob blob) {
      hash.putInt(4).putByteArray(blob.bytes());
    } else if (value instanceof LargeValue large) {
      hash.putInt(5).putByteArray(large.reference());
    } else {
      hash.putInt(0);
    }
  }
}
