package dev.marmot.sqlite.apply;

import com.sun.management.OperatingSystemMXBean;
import dev.marmot.sqlite.file.db.Statements;
import java.lang.management.ManagementFactory;
import java.sql.Connection;
import java.sql.SQLException;

/** How the write connection is set. Stateless. */
final class WriteSettings {
  /** Bytes of pages that a large transaction may keep: a share of the machine's memory. */
  private static final long CACHE_BYTES =
      Math.max(8L << 20, Math.min(128L << 20, memoryBytes() / 64));

  private static final long TRIMMED_BYTES = 2 << 20;

  private WriteSettings() {}

  private static long memoryBytes() {
    return ManagementFactory.getPlatformMXBean(OperatingSystemMXBean.class).getTotalMemorySize();
  }

  static void set(Connection connection) throws SQLException {
    Statements.trustRows(connection);
    Statements.execute(connection, "PRAGMA synchronous=NORMAL");
    // Large transactions into tables with indexes touch many pages: with SQLite's usual 2 MiB
    // they would be written and read again while the write lock is held.
    cache(connection, CACHE_BYTES);
  }

  /**
   * Frees the cache of all but the newest pages. Pages that were filled with neighbouring rows are
   * not needed again, and fresh memory for the next ones costs a page fault each.
   */
  static void trimCache(Connection connection) throws SQLException {
    cache(connection, TRIMMED_BYTES);
    cache(connection, CACHE_BYTES);
  }

  private static void cache(Connection connection, long bytes) throws SQLException {
    Statements.execute(connection, "PRAGMA main.cache_size=-" + (bytes >> 10));
  }
}
