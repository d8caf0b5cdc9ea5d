package dev.marmot.sqlite.file.document;

import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.schema.IndexDeclaration;
import dev.marmot.sqlite.schema.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.sqlite.SQLiteConnection;
import org.sqlite.SQLiteUpdateListener;

/**
 * Keeps the FTS5 indexes that Marmot writes right for an application with an older SQLite. Confined
 * to the thread of its connection.
 *
 * <p>An entry's delete flag says that an older segment may have the same term and rowid. When
 * SQLite before 3.44 merges segments, it drops a deletion together with an entry that lacks the
 * flag. Marmot's SQLite neither relies on the flag nor carries it through a merge, so deleted terms
 * would come back. A needless flag only keeps a deletion until the oldest segment is merged. So
 * every entry in the pages that a transaction has written gets it.
 */
public final class DeleteFlags {
  private static final Logger log = LoggerFactory.getLogger(DeleteFlags.class);
  private static final String DATA = "_data";

  // The id of a leaf is its segment, six bits that are clear, and its page number.
  private static final int SEGMENT_SHIFT = 37;
  private static final long MOST_SEGMENTS = 0xFFFF;
  private static final long NOT_LEAF = 0x3FL << 31;

  private final SQLiteConnection connection;
  private final SQLiteUpdateListener listener = (type, database, table, id) -> note(table, id);

  /** By table and segment, the range of the ids. */
  private final Map<String, Map<Long, LongSummaryStatistics>> written = new HashMap<>();

  private boolean watching;

  public DeleteFlags(Connection connection) {
    this.connection = (SQLiteConnection) connection;
  }

  /** Call before the transaction writes to a search index. */
  public void watch() {
    if (!watching) {
      connection.addUpdateListener(listener);
      watching = true;
    }
  }

  private void note(String table, long id) {
    long segment = id >>> SEGMENT_SHIFT;
    if (segment > 0 && segment <= MOST_SEGMENTS && (id & NOT_LEAF) == 0 && table.endsWith(DATA)) {
      written
          .computeIfAbsent(table, unused -> new HashMap<>())
          .computeIfAbsent(segment, unused -> new LongSummaryStatistics())
          .accept(id);
    }
  }

  /** Call after the transaction's last write. */
  public void set() throws SQLException {
    if (!watching) {
      return;
    }
    Statements.flushVirtualTables(connection);
    Map<String, Map<Long, LongSummaryStatistics>> tables = Map.copyOf(written);
    reset();
    for (Map.Entry<String, Map<Long, LongSummaryStatistics>> table : tables.entrySet()) {
      String index = table.getKey().substring(0, table.getKey().length() - DATA.length());
      if (takesFlags(index)) {
        for (LongSummaryStatistics ids : table.getValue().values()) {
          set(index, ids);
        }
      }
    }
  }

  /** The transaction is over. */
  public void reset() {
    if (watching) {
      connection.removeUpdateListener(listener);
      watching = false;
    }
    written.clear();
  }

  /** With {@code secure-delete} a flag would preserve a deleted term, and the format differs. */
  private boolean takesFlags(String index) throws SQLException {
    List<String> declared = new ArrayList<>();
    try (Query query =
        new Query(
            connection,
            "SELECT sql FROM main.sqlite_schema WHERE name=?1 AND type='table' AND rootpage=0")) {
      query.bind(1, index).forEach(row -> declared.add(row.text(0)));
    }
    if (declared.stream().noneMatch(IndexDeclaration::isFts5WithPositionLists)) {
      return false;
    }
    try (Query other =
        new Query(
            connection,
            "SELECT 1 FROM main."
                + Sql.quote(index + "_config")
                + " WHERE k='secure-delete' AND v<>0 OR k='version' AND v<>4")) {
      return other.number(0) == 0;
    }
  }

  private void set(String index, LongSummaryStatistics ids) throws SQLException {
    String table = "main." + Sql.quote(index + DATA);
    try (Query read =
            new Query(connection, "SELECT id,block FROM " + table + " WHERE id BETWEEN ?1 AND ?2");
        Query write = new Query(connection, "UPDATE " + table + " SET block=?2 WHERE id=?1")) {
      read.bind(1, ids.getMin())
          .bind(2, ids.getMax())
          .forEach(
              row -> {
                byte[] page = row.bytes(1);
                Optional<byte[]> flagged = IndexLeaf.withDeleteFlags(page);
                if (flagged.isEmpty()) {
                  log.atWarn().addKeyValue("index", index).log("search index has a damaged page");
                } else if (!Arrays.equals(page, flagged.get())) {
                  write.bind(1, row.number(0)).bind(2, flagged.get()).update();
                }
              });
    }
  }
}
