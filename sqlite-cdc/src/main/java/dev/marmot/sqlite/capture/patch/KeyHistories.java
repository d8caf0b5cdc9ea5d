package dev.marmot.sqlite.capture.patch;

import dev.marmot.sqlite.file.db.Query;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The histories of any number of keys. Those beyond a limit of memory wait in a temporary database.
 * Guarded by the lock of {@link BeforeImages}.
 *
 * <p>Invariant: a history in memory is newer than its copy on disk, and only {@link #trim} moves
 * one there.
 */
final class KeyHistories implements AutoCloseable {
  /** While the average history is larger than this, so many bytes stay in memory. */
  private static final long LARGE_BYTES = 64 << 10;

  private static final long MAX_LARGE_BYTES = 4 << 20;

  private final long maxBytes;

  /** Roughly in the order of their newest change log rows. */
  private Map<Long, KeyHistory> recent = new LinkedHashMap<>();

  private @Nullable Overflow overflow;
  private long bytes;
  private long applied;

  KeyHistories(long maxBytes) {
    this.maxBytes = maxBytes;
  }

  long bytes() {
    return bytes;
  }

  /** Null if the key has none. Call {@link #changed} after changing it. */
  @Nullable KeyHistory get(long keyHash) throws SQLException {
    KeyHistory history = recent.get(keyHash);
    if (history == null && overflow != null) {
      history = overflow.read(keyHash);
    }
    return history == null || history.newest() <= applied ? null : history;
  }

  /** Stores a new or changed history. */
  void changed(KeyHistory history) {
    KeyHistory former = recent.put(history.keyHash(), history);
    bytes -= former == null ? 0 : former.bytes();
    bytes += history.countBytes();
  }

  /** The same for one that has the newest row of the change log. */
  void logged(KeyHistory history) {
    removeRecent(history.keyHash());
    changed(history);
  }

  void remove(long keyHash) throws SQLException {
    removeRecent(keyHash);
    if (overflow != null) {
      overflow.delete.bind(1, keyHash).update();
    }
  }

  private void removeRecent(long keyHash) {
    KeyHistory removed = recent.remove(keyHash);
    bytes -= removed == null ? 0 : removed.bytes();
  }

  /** Those in memory. */
  List<KeyHistory> recent() {
    return List.copyOf(recent.values());
  }

  /** See {@link KeyHistory#dropAfter}. */
  void dropAfter(long maxSeq) {
    for (KeyHistory history : recent()) {
      history.dropAfter(maxSeq);
      changed(history);
    }
    if (overflow != null) {
      overflow.drops.add(maxSeq);
    }
  }

  /** Forgets those without a change log row behind this one. */
  void applied(long maxSeq) throws SQLException {
    applied = maxSeq;
    while (!recent.isEmpty() && oldest().newest() <= maxSeq) {
      removeRecent(oldest().keyHash());
    }
    if (recent.isEmpty()) {
      recent = new LinkedHashMap<>(); // gives the table of a large map back
    }
    if (overflow != null && overflow.newest <= maxSeq) {
      closeOverflow();
    }
  }

  private KeyHistory oldest() {
    return recent.values().iterator().next();
  }

  /** Moves the oldest to disk until the rest is within the limit. */
  void trim() throws SQLException {
    while (bytes > maxBytes || holdsLargeRows()) {
      if (overflow == null) {
        overflow = new Overflow();
      }
      overflow.write(oldest());
      removeRecent(oldest().keyHash());
    }
  }

  /**
   * Large rows need the heap while they are applied, and cost little to read again. The long
   * history of a small row would be read again for each of its many writes.
   */
  private boolean holdsLargeRows() {
    return bytes > MAX_LARGE_BYTES
        && bytes > LARGE_BYTES * recent.size()
        && recent.values().stream().anyMatch(history -> history.versionBytes() > LARGE_BYTES);
  }

  private void closeOverflow() throws SQLException {
    Overflow open = overflow;
    overflow = null;
    if (open != null) {
      open.connection.close();
    }
  }

  /** Forgets all. It can be used again afterwards. */
  @Override
  public void close() throws SQLException {
    recent = new LinkedHashMap<>();
    bytes = 0;
    closeOverflow();
  }

  private static final class Overflow {
    /**
     * Histories are read in about the order in which they are written, so only the index is by
     * hash.
     */
    private final Connection connection =
        SpillDatabase.open("history(k UNIQUE, tbl, drops, content)");

    private final Query insert;
    private final Query select;
    private final Query delete;
    private final List<TrackedTable> tables = new ArrayList<>();

    /** The calls of {@link KeyHistories#dropAfter}; a history gets those that it has missed. */
    private final List<Long> drops = new ArrayList<>();

    private long newest;

    Overflow() throws SQLException {

      insert =
          new Query(
              connection,
              "INSERT INTO history VALUES(?1,?2,?3,?4) ON CONFLICT DO UPDATE SET tbl=?2,drops=?3,content=?4");
      select = new Query(connection, "SELECT tbl,drops,content FROM history WHERE k=?1");
      delete = new Query(connection, "DELETE FROM history WHERE k=?1");
    }

    void write(KeyHistory history) throws SQLException {
      if (!tables.contains(history.packedAs())) {
        tables.add(history.packedAs());
      }
      insert
          .bind(1, history.keyHash())
          .bind(2, tables.indexOf(history.packedAs()))
          .bind(3, drops.size())
          .bind(4, history.encode())
          .updateOnce();
      newest = Math.max(newest, history.newest());
    }

    @Nullable KeyHistory read(long keyHash) throws SQLException {
      KeyHistory[] found = new KeyHistory[1];
      select
          .bind(1, keyHash)
          .forEach(
              row -> {
                found[0] =
                    KeyHistory.decode(tables.get((int) row.number(0)), keyHash, row.bytes(2));
                drops.subList((int) row.number(1), drops.size()).forEach(found[0]::dropAfter);
              });
      return found[0];
    }
  }
}
