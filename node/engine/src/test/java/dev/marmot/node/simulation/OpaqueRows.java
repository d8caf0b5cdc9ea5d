package dev.marmot.node.simulation;

import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.TableShape;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The rows of the simulation: a key, and the token of the write that made the row. Stateless. */
final class OpaqueRows {
  static final int KEYS = 10;

  private static final TableShape SHAPE = new TableShape("t", false, List.of("k"), List.of("v"));

  private OpaqueRows() {}

  /** A row as it travels; without a token it is a tombstone. */
  static RowImage image(int key, @Nullable Long token) {
    return new RowImage(
        SHAPE,
        List.of(new SqliteValue.Int(key)),
        token == null ? List.of() : List.of(new SqliteValue.Int(token)),
        token == null,
        false,
        hash(key));
  }

  /** Neighbouring keys travel through different shards. */
  static long hash(int key) {
    return key + 1L;
  }

  static int key(RowImage row) {
    return Math.toIntExact(row.keyHash() - 1);
  }

  static long token(RowImage row) {
    return ((SqliteValue.Int) row.values().get(0)).value();
  }

  /** The last writer wins. */
  static void write(Map<Integer, Long> rows, RowImage row) {
    if (row.tombstone()) {
      rows.remove(key(row));
    } else {
      rows.put(key(row), token(row));
    }
  }
}
