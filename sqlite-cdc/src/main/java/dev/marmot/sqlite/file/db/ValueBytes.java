package dev.marmot.sqlite.file.db;

import com.github.luben.zstd.Zstd;
import dev.marmot.proto.v1.ValuePiece;
import dev.marmot.sqlite.FileFaults;
import dev.marmot.sqlite.LargeValue;
import dev.marmot.sqlite.ProtocolRules;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.SqliteValue;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/** Reads the bytes of large values from the {@link ValueFiles}. Stateless. */
public final class ValueBytes {
  /** A stored row has its values with it up to this size, so that it needs no files. */
  public static final int MAX_ROW_BYTES = 8 << 20;

  private static final int PIECE_BYTES = ProtocolRules.PIECE_BYTES;

  private ValueBytes() {}

  public static boolean exist(LargeValue value) {
    return ValueFiles.find(value.digest()).isPresent();
  }

  /** Whether the bytes of all large values of a row exist. */
  public static boolean exist(RowImage row) {
    List<LargeValue> large = LargeValue.among(row.values());
    return large.isEmpty() || large.stream().allMatch(ValueBytes::exist);
  }

  /** At most so many bytes from an offset on. */
  public static byte[] read(LargeValue value, long offset, int most) {
    Path file = ValueFiles.find(value.digest()).orElseThrow(() -> missing(value));
    int length = Math.clamp(value.length() - offset, 0, most);
    try (InputStream in = Files.newInputStream(file)) {
      in.skipNBytes(offset);
      byte[] bytes = in.readNBytes(length);
      if (bytes.length < length) {
        throw new IOException("the file is too short");
      }
      return bytes;
    } catch (IOException e) {
      throw new SqliteReplicationException(
          "cannot read the large value %s: %s".formatted(file, FileFaults.advice(e)), e);
    }
  }

  /** Whether a value has these bytes from an offset on. */
  static boolean has(LargeValue value, long offset, byte[] bytes) {
    for (int from = 0; from < bytes.length; from += PIECE_BYTES) {
      int to = Math.min(bytes.length, from + PIECE_BYTES);
      byte[] stored = read(value, offset + from, to - from);
      if (!Arrays.equals(stored, 0, stored.length, bytes, from, to)) {
        return false;
      }
    }
    return true;
  }

  static SqliteReplicationException missing(LargeValue value) {
    return new SqliteReplicationException(
        "cannot find a value of %,d bytes (SHA-256 %s) on this node; the node that wrote its row has it"
            .formatted(value.length(), value.digest()),
        null);
  }

  /** The value with its bytes. */
  public static SqliteValue inMemory(LargeValue value) {
    return value.with(read(value, 0, Integer.MAX_VALUE));
  }

  /** Gives large values their bytes, as far as these exist and take at most so many together. */
  public static List<SqliteValue> inMemory(List<SqliteValue> values, long mostBytes) {
    if (LargeValue.among(values).isEmpty()) {
      return values;
    }
    List<SqliteValue> all = new ArrayList<>(values);
    long left = mostBytes;
    for (int i = 0; i < all.size(); i++) {
      if (all.get(i) instanceof LargeValue large && large.length() <= left && exist(large)) {
        all.set(i, inMemory(large));
        left -= large.length();
      }
    }
    return List.copyOf(all);
  }

  /** The same for the values of a row. The former values of a patch stay as they are. */
  public static RowImage inMemory(RowImage row, long mostBytes) {
    return LargeValue.among(row.values()).isEmpty()
        ? row
        : row.with(inMemory(row.values(), mostBytes));
  }

  /** The bytes of one of its {@linkplain LargeValue#pieces pieces}. */
  public static byte[] slice(LargeValue value, int index) {
    return read(value, (long) index * PIECE_BYTES, PIECE_BYTES);
  }

  /** The value to which a piece belongs. */
  public static LargeValue of(ValuePiece piece) {
    return LargeValue.of(piece.getValue().toByteArray(), 0);
  }

  public static byte[] bytes(ValuePiece piece) {
    return Zstd.decompress(piece.getBytes().toByteArray(), PIECE_BYTES);
  }
}
