package dev.marmot.sqlite.apply;

import com.sun.management.OperatingSystemMXBean;
import dev.marmot.sqlite.db.Statements;
import java.lang.management.ManagementFactory;
import java.sql.Connection;
import java.sql.SQLException;

/** How the write connection is set. Stateless. */
final class WriteSettings {
  /** Bytes of pages that a large transaction may keep: a share of the machine's memory. */
  private static final long CACHE_BYTES =
      Math.max(32L << 20, Math.min(128L << 20, memoryBytes() / 64));

  private WriteSettings() {}

  private static long memoryBytes() {
    return ManagementFactory.getPlatformMXBean(OperatingSystemMXBean.class).getTotalMemorySize();
  }

  static void set(Connection connection) throws SQLException {
    Statements.trustRows(connection);
    Statements.execute(connection, "PRAGMA synchronous=NORMAL");
    // Large transactions into tables with indexes touch many pages: with SQLite's usual 2 MiB
    // they would be written and read again while the write lock is held.
    Statements.execute(connection, "PRAGMA cache_size=-" + (CACHE_BYTES >> 10));
  }
}
