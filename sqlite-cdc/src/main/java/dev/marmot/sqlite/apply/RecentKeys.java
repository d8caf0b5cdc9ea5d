package dev.marmot.sqlite.apply;

import dev.marmot.sqlite.RowKey;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * Pending keys in memory, as long as they are few. They are committed and rolled back with the
 * apply transaction. Confined to the applier thread.
 */
final class RecentKeys {
  /** Enough for a whole change set with small keys. */
  static final int MOST_BYTES = 4 << 20;

  /** What a key takes besides its own bytes. */
  private static final int ENTRY_BYTES = 110;

  private Map<Key, Newest> keys = new HashMap<>();

  /** What earlier transactions had left, and the present one has removed or replaced. */
  private final List<Map.Entry<Key, Newest>> former = new ArrayList<>();

  private long transaction;
  private long bytes;

  private record Key(long table, byte[] canonical) {
    @Override
    public boolean equals(Object other) {
      return other instanceof Key key
          && table == key.table
          && Arrays.equals(canonical, key.canonical);
    }

    @Override
    public int hashCode() {
      return RowKey.hash(Long.hashCode(table), canonical);
    }

    long bytes() {
      return ENTRY_BYTES + (long) canonical.length;
    }
  }

  /** The newest row of the log about a key, and the transaction that read it. */
  private record Newest(long seq, long transaction) {}

  boolean isEmpty() {
    return keys.isEmpty();
  }

  boolean hasAtLeast(int most) {
    return bytes >= most;
  }

  OptionalLong newestSeq(long table, byte[] key) {
    Newest newest = keys.get(new Key(table, key));
    return newest == null ? OptionalLong.empty() : OptionalLong.of(newest.seq());
  }

  void put(long table, byte[] canonical, long seq) {
    Key key = new Key(table, canonical);
    bytes += key.bytes();
    gone(key, keys.put(key, new Newest(seq, transaction)));
  }

  void remove(long table, byte[] canonical) {
    Key key = new Key(table, canonical);
    gone(key, keys.remove(key));
  }

  /** Removes the keys whose newest row is not behind this one. */
  void removeUpTo(long seq) {
    for (Iterator<Map.Entry<Key, Newest>> all = keys.entrySet().iterator(); all.hasNext(); ) {
      Map.Entry<Key, Newest> entry = all.next();
      if (entry.getValue().seq() <= seq) {
        gone(entry.getKey(), entry.getValue());
        all.remove();
      }
    }
  }

  /** Hands all keys over, and keeps none. */
  void moveTo(PendingKeys.Visitor heir) throws SQLException {
    for (Map.Entry<Key, Newest> entry : keys.entrySet()) {
      heir.visit(entry.getKey().table(), entry.getKey().canonical(), entry.getValue().seq());
    }
    removeUpTo(Long.MAX_VALUE);
  }

  private void gone(Key key, @Nullable Newest was) {
    if (was != null) {
      bytes -= key.bytes();
      if (was.transaction() != transaction) {
        former.add(Map.entry(key, was));
      }
    }
  }

  void commit() {
    former.clear();
    transaction++;
    if (keys.isEmpty()) {
      keys = new HashMap<>(); // to walk a map takes as long as it has ever been large
    }
  }

  void rollBack() {
    keys.values().removeIf(newest -> newest.transaction() == transaction);
    former.forEach(entry -> keys.put(entry.getKey(), entry.getValue()));
    former.clear();
    bytes = keys.keySet().stream().mapToLong(Key::bytes).sum();
  }
}
