package dev.marmot.sqlite.upgrade;

import dev.marmot.proto.v1.FeedPiece;
import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.mirror.storage.PieceCutter;
import dev.marmot.sqlite.mirror.storage.Spool;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;

/**
 * Converts a spool of format 5, whose transactions spanned several positions while they waited for
 * repairs. A table listed them; afterwards their pieces name their ends. Stateless.
 */
final class FormatFiveSpool {
  private static final String JOINED = "__marmot__feed_joined";

  /** Stands for the end of the transaction that was still waiting. */
  private static final long OPEN = Long.MAX_VALUE;

  private record Joined(long first, long last, long millis) {}

  private FormatFiveSpool() {}

  /** In a write transaction. An open transaction of the feed ends at the mirror's position. */
  static void convert(Connection mirror) throws SQLException {
    if (Statements.number(mirror, "SELECT 1 FROM sqlite_schema WHERE name='" + JOINED + "'") == 0) {
      return;
    }
    Spool spool = new Spool(mirror, InstantSource.system());
    List<Joined> all = new ArrayList<>();
    try (Query list = new Query(mirror, "SELECT first,last,millis FROM " + JOINED)) {
      list.forEach(row -> all.add(new Joined(row.number(0), row.number(1), row.number(2))));
    }
    for (Joined joined : all) {
      mark(mirror, joined.last() == OPEN ? close(mirror, spool, joined.first()) : joined);
    }
    Statements.execute(mirror, "DROP TABLE " + JOINED);
    Statements.execute(mirror, "DROP TABLE IF EXISTS __marmot__decision_floor");
    Statements.execute(mirror, "DROP TABLE IF EXISTS __marmot__feed_unrepaired");
  }

  private static Joined close(Connection mirror, Spool spool, long first) throws SQLException {
    long position = Statements.number(mirror, "SELECT position FROM __marmot_state");
    FeedPiece[] newest = {FeedPiece.getDefaultInstance()};
    try (Query select =
        new Query(
            mirror,
            "SELECT piece FROM __marmot__feed WHERE position<=?1 ORDER BY position DESC LIMIT 1")) {
      select.bind(1, position).forEach(row -> newest[0] = Spool.parse(row.bytes(0)));
    }
    new PieceCutter(position, newest[0].getOrigin(), newest[0].getMillis(), 0, spool::add).end();
    return new Joined(first, position, newest[0].getMillis());
  }

  /** A piece grows by a few bytes, which only makes the spool seem that much smaller. */
  private static void mark(Connection mirror, Joined joined) throws SQLException {
    try (Query select =
            new Query(
                mirror, "SELECT start,piece FROM __marmot__feed WHERE position BETWEEN ?1 AND ?2");
        Query update = new Query(mirror, "UPDATE __marmot__feed SET piece=?2 WHERE start=?1")) {
      select
          .bind(1, joined.first())
          .bind(2, joined.last())
          .forEach(
              row -> {
                FeedPiece.Builder piece = Spool.parse(row.bytes(1)).toBuilder();
                piece.setEndPosition(joined.last()).setEndMillis(joined.millis());
                update.bind(1, row.number(0)).bind(2, piece.build().toByteArray()).update();
              });
    }
  }
}
