package dev.marmot.sqlite.apply;

import dev.marmot.sqlite.KeyReference;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.RowKey;
import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.triggers.HookSql;
import dev.marmot.sqlite.schema.CanonicalKey;
import dev.marmot.sqlite.schema.TableSchema;
import java.sql.SQLException;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.stream.LongStream;

/**
 * Keys under which this file has a new row of its own, and the order log that of another node. The
 * own row is going to move. Until then, rows of other nodes that hold such a key would belong to
 * it. Confined to one apply transaction.
 */
public final class ContestedKeys {
  private final WriteSide side;
  private final long applied;
  private final long newest;

  /** The keys that SQLite chose for pending rows, sorted, by the number of their table. */
  private final Map<Long, long[]> chosen = new HashMap<>();

  /**
   * @param applied the pending rows of the change log are behind this one, up to {@code newest}
   */
  ContestedKeys(WriteSide side, long applied, long newest) {
    this.side = side;
    this.applied = applied;
    this.newest = newest;
  }

  /** Newest row of the change log that was ordered before this transaction. */
  long applied() {
    return applied;
  }

  /** Whether a row holds such a key. */
  boolean anyIn(RowImage row, List<KeyReference> references) throws SQLException {
    for (KeyReference reference : references) {
      OptionalLong key = reference.keyIn(row);
      if (key.isPresent() && contain(reference.table(), key.getAsLong())) {
        return true;
      }
    }
    return false;
  }

  public boolean contain(String table, long key) throws SQLException {
    return side.kept().hidden().get(new RowKey(table, CanonicalKey.ofRowid(key))).isPresent()
        && isChosen(table, key);
  }

  /** Whether a pending row has this key from SQLite, in a table with key blocks. */
  public boolean isChosen(String name, long key) throws SQLException {
    TableWriter table = side.tables().named(name);
    return table != null && Arrays.binarySearch(chosen(table.schema()), key) >= 0;
  }

  /** All such keys of a table, sorted. */
  public long[] chosen(TableSchema table) throws SQLException {
    long[] keys = chosen.get(table.id());
    if (keys == null) {
      keys = table.numbering() == TableSchema.Numbering.BLOCKS ? read(table) : new long[0];
      chosen.put(table.id(), keys);
    }
    return keys;
  }

  private long[] read(TableSchema table) throws SQLException {
    LongStream.Builder keys = LongStream.builder();
    try (Query query =
        new Query(
            side.connection(),
            "SELECT k0 FROM main.__marmot_change_log WHERE seq>?1 AND seq<=?2 AND tbl=?3")) {
      query
          .bind(1, applied)
          .bind(2, newest)
          .bind(3, -table.id() - HookSql.NUMBERED)
          .forEach(row -> keys.add(row.number(0)));
    }
    return keys.build().sorted().toArray();
  }
}
