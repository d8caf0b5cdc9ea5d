package dev.marmot.sqlite.file.bookkeeping;

import dev.marmot.sqlite.ForgottenRange;
import dev.marmot.sqlite.WriterEntry;
import dev.marmot.sqlite.file.db.Query;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;

/**
 * Looks up keys among the stored writers that have left the writer window
 * (docs/internals/conflicts.md#lagging-nodes). Confined to the thread of its connection.
 */
public final class WriterHistory {
  private final Connection connection;

  /** All writers after {@link #from} up to {@link #to}, oldest first. */
  private final List<WriterSegment> segments = new ArrayList<>();

  private long from = Long.MAX_VALUE;
  private long to = Long.MIN_VALUE;

  public WriterHistory(Connection connection) {
    this.connection = connection;
  }

  /** False only if the history shows that no other file wrote the key last in the range. */
  public boolean mayBeUnseen(long keyHash, ForgottenRange range) throws SQLException {
    if (!load(range)) {
      return true;
    }
    for (int i = segments.size() - 1; i >= 0; i--) {
      WriterEntry writer = segments.get(i).lastWriter(keyHash);
      if (writer != null) {
        return writer.position() > range.base()
            && (writer.origin() != range.origin() || writer.file() != range.file());
      }
    }
    return false;
  }

  /** Frees the heap; the next lookup reads the table again. */
  public void release() {
    segments.clear();
    from = Long.MAX_VALUE;
    to = Long.MIN_VALUE;
  }

  /** Whether the segments cover the range afterwards. */
  private boolean load(ForgottenRange range) throws SQLException {
    long end = range.windowStart() - 1;
    if (from <= range.base() && to >= end) {
      return true;
    }
    boolean continues = from <= range.base() && to >= range.base();
    long after = continues ? to : range.base();
    // Rows are deleted oldest first, so everything after a stored position is stored, too.
    if (number("SELECT EXISTS(SELECT 1 FROM main.__marmot_writers WHERE position<=?1+1)", after)
            == 0
        || number("SELECT EXISTS(SELECT 1 FROM main.__marmot_writers WHERE position>=?1)", end)
            == 0) {
      return false;
    }
    if (!continues) {
      release();
    }
    while (!segments.isEmpty() && segments.get(0).lastPosition() <= range.base()) {
      from = segments.remove(0).lastPosition();
    }
    long loadedFrom = Math.min(from, after);
    from = Long.MAX_VALUE; // covers nothing if reading fails
    read(after);
    from = loadedFrom;
    return true;
  }

  private long number(String sql, long parameter) throws SQLException {
    try (Query query = new Query(connection, sql)) {
      return query.bind(1, parameter).number(0);
    }
  }

  private void read(long after) throws SQLException {
    WriterSegment.Builder next = new WriterSegment.Builder(segments::add);
    try (Query query =
        new Query(
            connection,
            "SELECT position,entries FROM main.__marmot_writers WHERE position>?1 ORDER BY position")) {
      query
          .bind(1, after)
          .forEach(
              row -> {
                WriterEntries.decode(row.bytes(1), next::add);
                to = row.number(0);
              });
    }
    next.flush();
  }
}
