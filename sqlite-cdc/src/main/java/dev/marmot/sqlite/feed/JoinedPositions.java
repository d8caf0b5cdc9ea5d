package dev.marmot.sqlite.feed;

import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.UnrepairedRows;
import dev.marmot.sqlite.codec.ChangeSetCodec;
import dev.marmot.sqlite.db.Query;
import dev.marmot.sqlite.db.SqliteReplicationException;
import dev.marmot.sqlite.db.Statements;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.OptionalLong;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The transactions of the feed that span several positions, in tables of the mirror. Confined to
 * the thread of its connection.
 *
 * <p>Invariant: between two positions, the newest is open exactly if there are unrepaired rows.
 */
final class JoinedPositions implements UnrepairedRows {
  /** The end of the open one. */
  private static final long OPEN = Long.MAX_VALUE;

  /** The newest position that readers may see. */
  static final String PUBLISHED =
      "ifnull((SELECT first-1 FROM __marmot__feed_joined WHERE last="
          + OPEN
          + "),(SELECT position FROM __marmot_state))";

  private final Connection connection;
  private final Query add;
  private final Query rows;
  private final Query remove;
  private @Nullable BiConsumer<RowImage, RowImage> watcher;
  private OptionalLong since;
  private boolean any;

  JoinedPositions(Connection connection) throws SQLException {
    this.connection = connection;
    Statements.execute(
        connection,
        "CREATE TABLE IF NOT EXISTS __marmot__feed_joined(last INTEGER PRIMARY KEY, first, millis)");
    Statements.execute(
        connection,
        "CREATE TABLE IF NOT EXISTS __marmot__feed_unrepaired(k INTEGER PRIMARY KEY, image, position)");
    add = new Query(connection, "REPLACE INTO __marmot__feed_unrepaired VALUES(?1,?2,?3)");
    rows = new Query(connection, "SELECT k,image FROM __marmot__feed_unrepaired");
    remove = new Query(connection, "DELETE FROM __marmot__feed_unrepaired WHERE k=?1");
    long first =
        Statements.number(connection, "SELECT first FROM __marmot__feed_joined WHERE last=" + OPEN);
    any = first > 0;
    since = any ? OptionalLong.of(first) : OptionalLong.empty();
  }

  /** A column of the transaction that has a position among others; NULL if there is none. */
  static String around(String position, String column) {
    return "(SELECT iif(first<=%1$s,%2$s,NULL) FROM __marmot__feed_joined WHERE last>=%1$s ORDER BY last LIMIT 1)"
        .formatted(position, column);
  }

  @Override
  public void watch(BiConsumer<RowImage, RowImage> changes) {
    watcher = changes;
  }

  void changed(RowImage before, RowImage after) {
    if (watcher != null) {
      watcher.accept(before, after);
    }
  }

  @Override
  public void add(RowImage key, long position) {
    any = true;
    try {
      add.bind(1, key.keyHash())
          .bind(2, ChangeSetCodec.encode(List.of(key.keyOnly())))
          .bind(3, position)
          .update();
    } catch (SQLException e) {
      throw SqliteReplicationException.cannot("write the spool of the feed", e);
    }
  }

  @Override
  public void removeUpTo(long position) {
    try {
      Statements.execute(
          connection, "DELETE FROM __marmot__feed_unrepaired WHERE position<=" + position);
    } catch (SQLException e) {
      throw SqliteReplicationException.cannot("write the spool of the feed", e);
    }
  }

  @Override
  public void removeWhile(Predicate<RowImage> repaired) {
    try {
      if (any) {
        any = false;
        rows.whileTrue(
            row -> {
              any = !repaired.test(ChangeSetCodec.decode(row.bytes(1)).get(0));
              if (!any) {
                remove.bind(1, row.number(0)).update();
              }
              return !any;
            });
      }
    } catch (SQLException e) {
      throw SqliteReplicationException.cannot("write the spool of the feed", e);
    }
  }

  @Override
  public OptionalLong since() {
    return since;
  }

  /** That was all of a position. */
  void end(long position, long millis) throws SQLException {
    watcher = null;
    if (any && since.isEmpty()) {
      Statements.execute(
          connection, "INSERT INTO __marmot__feed_joined VALUES(" + OPEN + "," + position + ",0)");
      since = OptionalLong.of(position);
    } else if (!any && since.isPresent()) {
      Statements.execute(
          connection,
          "UPDATE __marmot__feed_joined SET last="
              + position
              + ",millis="
              + millis
              + " WHERE last="
              + OPEN);
      since = OptionalLong.empty();
    }
  }

  /** The feed ends. */
  void clear() throws SQLException {
    removeWhile(row -> true);
    Statements.execute(connection, "DELETE FROM __marmot__feed_joined");
    since = OptionalLong.empty();
  }
}
