package dev.marmot.sqlite.mirror.storage;

import com.google.protobuf.InvalidProtocolBufferException;
import dev.marmot.proto.v1.FeedPiece;
import dev.marmot.sqlite.file.codec.CodecException;
import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.db.SqliteReplicationException;
import dev.marmot.sqlite.file.db.Statements;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;

/**
 * The pieces of the feed, in a table of the mirror, so that they are committed with its rows.
 * Confined to the thread of its connection.
 */
public final class Spool {
  /** A piece knows how many bytes were ever written before it, so nothing has to be summed up. */
  private static final String END =
      "ifnull((SELECT start+length(piece) FROM __marmot__feed ORDER BY start DESC LIMIT 1),0)";

  private final Connection connection;
  private final InstantSource clock;
  private final Query add;
  private final Query has;

  public Spool(Connection connection, InstantSource clock) throws SQLException {
    this.connection = connection;
    this.clock = clock;
    this.add = new Query(connection, "INSERT INTO __marmot__feed VALUES(" + END + ",?1,?2,?3)");
    this.has = new Query(connection, "SELECT 1 FROM __marmot__feed WHERE position=?1 LIMIT 1");
  }

  /** Gives a file an empty one, unless it has one. */
  public static void create(Connection connection) throws SQLException {
    Statements.execute(
        connection,
        "CREATE TABLE IF NOT EXISTS __marmot__feed(start INTEGER PRIMARY KEY, position, written, piece)");
    Statements.execute(
        connection,
        "CREATE INDEX IF NOT EXISTS __marmot__feed_position ON __marmot__feed(position)");
    Statements.execute(
        connection,
        "CREATE TABLE IF NOT EXISTS __marmot__feed_floor AS SELECT position FROM __marmot_state");
  }

  /**
   * Gives a new mirror the pieces up to its position, from the mirror attached as {@code former}.
   */
  static void inherit(Connection connection) throws SQLException {
    create(connection);
    String position = "(SELECT position FROM main.__marmot_state)";
    for (String sql :
        List.of(
            "INSERT INTO main.__marmot__feed SELECT * FROM former.__marmot__feed WHERE position<="
                + position,
            "UPDATE main.__marmot__feed_floor SET position=(SELECT min(position,%s) FROM former.__marmot__feed_floor)"
                .formatted(position))) {
      Statements.execute(connection, sql);
    }
  }

  /** Begins at the mirror's position unless it has begun, or ends. In a transaction. */
  void enable(boolean enabled) throws SQLException {
    String floor = "UPDATE __marmot__feed_floor SET position=";
    if (enabled) {
      Statements.execute(
          connection,
          floor + "(SELECT position FROM __marmot_state) WHERE position=" + Long.MAX_VALUE);
    } else {
      Statements.execute(connection, floor + Long.MAX_VALUE);
      Statements.execute(connection, "DELETE FROM __marmot__feed");
    }
  }

  public void add(FeedPiece piece) {
    try {
      add.bind(1, piece.getPosition())
          .bind(2, clock.millis())
          .bind(3, piece.toByteArray())
          .updateOnce();
    } catch (SQLException e) {
      throw SqliteReplicationException.cannot("write the spool of the feed", e);
    }
  }

  boolean has(long position) {
    try {
      return has.bind(1, position).number(0) != 0;
    } catch (SQLException e) {
      throw SqliteReplicationException.cannot("read the spool of the feed", e);
    }
  }

  public static FeedPiece parse(byte[] bytes) {
    try {
      return FeedPiece.parseFrom(bytes);
    } catch (InvalidProtocolBufferException e) {
      throw new CodecException("cannot read the spool of the feed: a piece is damaged", e);
    }
  }

  /** In a transaction. */
  static SpoolSpan span(Connection connection) throws SQLException {
    return new SpoolSpan(
        Statements.number(connection, "SELECT position FROM __marmot__feed_floor"),
        Statements.number(connection, "SELECT position FROM __marmot_state"),
        Statements.number(
            connection, "SELECT " + END + "-ifnull(min(start),0) FROM __marmot__feed"));
  }

  /**
   * Drops the oldest transactions, each whole, until the rest is within both limits. In a
   * transaction.
   */
  void trim(long mostBytes, Duration mostAge) throws SQLException {
    long firstByte = Statements.number(connection, "SELECT " + END) - mostBytes;
    long firstMillis = clock.millis() - mostAge.toMillis();
    long[] floor = {-1};
    try (Query oldest =
        new Query(
            connection,
            "SELECT start,written,position FROM __marmot__feed NOT INDEXED"
                + " WHERE position<=(SELECT position FROM __marmot_state) ORDER BY start")) {
      oldest.whileTrue(
          row -> {
            boolean goes = row.number(0) < firstByte || row.number(1) < firstMillis;
            if (goes) {
              floor[0] = row.number(2);
            }
            return goes;
          });
    }
    if (floor[0] >= 0) {

      Statements.execute(connection, "DELETE FROM __marmot__feed WHERE position<=" + floor[0]);
      Statements.execute(connection, "UPDATE __marmot__feed_floor SET position=" + floor[0]);
    }
  }
}
