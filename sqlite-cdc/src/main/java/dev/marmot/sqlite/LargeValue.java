package dev.marmot.sqlite;

import com.google.common.hash.Hashing;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;

/**
 * A TEXT or BLOB that a row names by the SHA-256 of its bytes
 * (docs/internals/sqlite.md#large-values). It equals the same value in an array. Immutable.
 *
 * @param digest in lower-case hex
 */
public record LargeValue(boolean text, long length, String digest) implements SqliteValue {
  /** A longer value is never in a row that was read from a table. */
  public static final int MAX_INLINE_BYTES = 64 << 10;

  /** The same where a table has so many columns that its rows would not fit the heap. */
  public static final int MIN_INLINE_BYTES = 2 << 10;

  /** Begins each reference, so that a search finds those in any stored row. */
  public static final long MARK = 0x9e6d_61f2_8c07_b5d3L;

  private static final int DIGEST_BYTES = 32;
  public static final int REFERENCE_BYTES = 2 * Long.BYTES + DIGEST_BYTES + 1;

  /** Reads what {@link #reference} has written. */
  public static LargeValue of(byte[] stored, int offset) {
    ByteBuffer in = ByteBuffer.wrap(stored, offset + Long.BYTES, REFERENCE_BYTES - Long.BYTES);
    byte[] digest = new byte[DIGEST_BYTES];
    in.get(digest);
    return new LargeValue(in.get() != 0, in.getLong(), HexFormat.of().formatHex(digest));
  }

  /** Usually none. */
  public static List<LargeValue> among(List<SqliteValue> values) {
    List<LargeValue> found = List.of();
    for (int i = 0, count = values.size(); i < count; i++) {
      if (values.get(i) instanceof LargeValue large) {
        found = found.isEmpty() ? new ArrayList<>() : found;
        found.add(large);
      }
    }
    return found;
  }

  /** What stands for the value in logs and tables. */
  public byte[] reference() {
    return ByteBuffer.allocate(REFERENCE_BYTES)
        .putLong(MARK)
        .put(HexFormat.of().parseHex(digest))
        .put((byte) (text ? 1 : 0))
        .putLong(length)
        .array();
  }

  /** The same value with its bytes. */
  public SqliteValue with(byte[] bytes) {
    return text ? new Text(bytes) : new Blob(bytes);
  }

  private boolean has(byte[] bytes) {
    return bytes.length == length && Hashing.sha256().hashBytes(bytes).toString().equals(digest);
  }

  @Override
  public boolean equals(Object other) {
    return switch (other) {
      case LargeValue large -> text == large.text && digest.equals(large.digest);
      case Text(byte[] bytes) -> text && has(bytes);
      case Blob(byte[] bytes) -> !text && has(bytes);
      case null, default -> false;
    };
  }

  @Override
  public int hashCode() {
    return (int) length;
  }

  /** The hash code of a value in an array, which may equal a large one. */
  static int hashCodeOf(byte[] bytes) {
    return bytes.length > MIN_INLINE_BYTES ? bytes.length : Arrays.hashCode(bytes);
  }

  /** In how many pieces it travels. */
  public int pieces() {
    return Math.toIntExact(Math.ceilDiv(length, ProtocolRules.PIECE_BYTES));
  }
}
