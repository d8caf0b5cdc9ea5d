package dev.marmot.sqlite.file.bookkeeping;

import dev.marmot.sqlite.ForgottenRange;
import dev.marmot.sqlite.file.db.Query;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.OptionalLong;

/**
 * Keeps stored writers beyond the writer window while a lagging node may need them
 * (docs/internals/conflicts.md#lagging-nodes). Does nothing until {@link #keepFrom} is called.
 * Confined to the thread of its connection, that method excepted.
 */
public final class WriterRetention implements AutoCloseable {
  /** In {@code __marmot_meta}: the position from which writers are not deleted. */
  static final String KEPT_FROM = "writers-kept-from";

  /** About four million keys. A lookup needs as much heap. */
  public static final long MAX_BYTES = 32 << 20;

  /** Rows that one transaction deletes at most. */
  private static final int DELETE_STEP = 20_000;

  /** Commits without a lookup after which the history leaves the heap. */
  private static final int IDLE_COMMITS = 2_000;

  private final Query store;
  private final WriterHistory history;
  private volatile OptionalLong wanted = OptionalLong.empty();
  private int idleCommits;

  public WriterRetention(Connection connection) throws SQLException {
    this.store =
        new Query(
            connection,
            "INSERT OR REPLACE INTO main.__marmot_meta SELECT ?1,?2 WHERE NOT EXISTS("
                + "SELECT 1 FROM main.__marmot_meta WHERE key=?1 AND value=?2)");
    this.history = new WriterHistory(connection);
  }

  /**
   * The argument for {@link #keepFrom} that keeps all writers after a position; on any connection.
   * The row at or before the position stays, too: it proves that nothing after it is missing.
   */
  public static long cut(Connection connection, long base) throws SQLException {
    try (Query query =
        new Query(
            connection,
            "SELECT max(position) FROM (SELECT position FROM main.__marmot_writers"
                + " WHERE position<=?1 ORDER BY position LIMIT ?2)")) {
      return query.bind(1, base).bind(2, DELETE_STEP).number(Long.MIN_VALUE);
    }
  }

  /** The position after which the stored writers fit so many bytes; on any connection. */
  public static long fitsAfter(Connection connection, long maxBytes) throws SQLException {
    long[] bytes = {0};
    long[] position = {Long.MIN_VALUE};
    try (Query query =
        new Query(
            connection,
            "SELECT position,length(entries) FROM main.__marmot_writers ORDER BY position DESC")) {
      query.whileTrue(
          row -> {
            bytes[0] += row.number(1);
            position[0] = row.number(0);
            return bytes[0] <= maxBytes;
          });
    }
    return bytes[0] > maxBytes ? position[0] : Long.MIN_VALUE;
  }

  /** Takes effect with the next commit, so that it needs no transaction of its own. Thread-safe. */
  public void keepFrom(long position) {
    wanted = OptionalLong.of(position);
  }

  /** See {@link WriterHistory#mayBeUnseen}. */
  public boolean mayBeUnseen(long keyHash, ForgottenRange range) throws SQLException {
    idleCommits = 0;
    return wanted.isEmpty() || history.mayBeUnseen(keyHash, range);
  }

  /** Call before each commit. */
  public void save() throws SQLException {
    if (++idleCommits == IDLE_COMMITS) {
      history.release();
    }
    OptionalLong position = wanted;
    if (position.isPresent()) {
      store.bind(1, KEPT_FROM).bind(2, position.getAsLong()).update();
    }
  }

  @Override
  public void close() throws SQLException {
    store.close();
  }
}
