package dev.marmot.sqlite.file.db;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.marmot.sqlite.OpenTransactions;
import java.io.IOException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Asks Linux whether another process holds a read lock in a database's WAL index, as every open
 * transaction does (sqlite.org/walformat.html, section 2.3). Takes microseconds, and sees into
 * other containers, unlike {@link WalLocks}. Thread-safe.
 */
final class ReadLocks {
  private static final Logger log = LoggerFactory.getLogger(ReadLocks.class);

  private final Path database;

  @GuardedBy("this")
  private @Nullable ShmFile index;

  ReadLocks(Path database) {
    this.database = database;
  }

  synchronized OpenTransactions look() {
    try {
      if (index == null || !index.isOpen()) {
        index = ShmFile.find(database).orElse(null);
      }
      if (index == null) {
        return OpenTransactions.UNKNOWN;
      }
      return index.isLockedElsewhere(ShmFile.FIRST_READ_LOCK, WalLocks.LAST_READERS_LOCK)
          ? OpenTransactions.SOME
          : OpenTransactions.NONE;
    } catch (IOException e) {
      log.atDebug().setCause(e).log("locks not read"); // the next use of the file reports why
    }
    return OpenTransactions.UNKNOWN;
  }
}
