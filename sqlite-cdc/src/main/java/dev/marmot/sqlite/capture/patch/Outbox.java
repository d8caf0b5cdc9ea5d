package dev.marmot.sqlite.capture.patch;

import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.file.bookkeeping.StoredReferences;
import dev.marmot.sqlite.file.codec.ChangeSetCodec;
import dev.marmot.sqlite.file.db.DatabaseFile;
import dev.marmot.sqlite.file.db.PrivateFiles;
import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.file.db.Waiting;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;

/**
 * This node's change sets in flight, on disk. A snapshot can contain some that this node never
 * finds in its Raft logs, and the later writes of their rows are based on them. Not thread-safe.
 *
 * <p>Invariant: no two cover the same change log row, and each is durable before it is sent.
 */
final class Outbox implements AutoCloseable {
  private final Connection connection;
  private final Query trim;
  private final Query add;

  private Outbox(Connection connection) throws SQLException {
    this.connection = connection;
    for (String sql :
        List.of(
            "PRAGMA synchronous=FULL",
            "PRAGMA journal_mode=WAL",
            "PRAGMA journal_size_limit=" + (4 << 20),
            "CREATE TABLE IF NOT EXISTS sent(max_seq INTEGER PRIMARY KEY, after_seq, base, images)")) {
      Statements.execute(connection, sql);
    }
    trim = new Query(connection, "DELETE FROM sent WHERE max_seq BETWEEN ?1 AND ?2");
    add = new Query(connection, "INSERT INTO sent VALUES(?1,?2,?3,?4)");
  }

  static Outbox open(Path file) throws SQLException, IOException {
    Connection connection =
        new DatabaseFile(Files.exists(file) ? file : PrivateFiles.create(file), Duration.ZERO)
            .connect();
    try {
      return new Outbox(connection);
    } catch (SQLException | RuntimeException e) {
      connection.close();
      throw e;
    }
  }

  /**
   * Replaces whatever was captured after a change log row, since that will never be ordered.
   *
   * @param durable the application's file keeps the change sets up to here through a power loss
   */
  void add(long afterSeq, long maxSeq, long base, List<RowImage> rows, long durable)
      throws SQLException {
    byte[] images = ChangeSetCodec.encode(rows);
    var unused =
        Waiting.immediately(
            connection,
            "write the outbox",
            () -> {
              trim.bind(1, 0).bind(2, durable).update();
              trim.bind(1, afterSeq + 1).bind(2, Long.MAX_VALUE).update();
              return add.bind(1, maxSeq)
                  .bind(2, afterSeq)
                  .bind(3, base)
                  .bind(4, images)
                  .updateOnce();
            });
  }

  void forEachLargeValue(Consumer<String> visitor) throws SQLException {
    StoredReferences.forEach(connection, "sent", "images", visitor);
  }

  /** Looks at a row that was sent. */
  interface Visitor {
    /**
     * Called in the order of sending.
     *
     * @param base position at which it was captured
     * @param maxSeq of its change set
     */
    void visit(RowImage row, long base, long maxSeq) throws SQLException;
  }

  /**
   * Visits the rows of the change sets in a range of the change log, in order. False if any is
   * missing.
   */
  boolean forEach(long after, long upTo, Visitor visitor) throws SQLException {
    long[] reached = {after};
    try (Query sets =
        new Query(
            connection,
            "SELECT max_seq,after_seq,base,images FROM sent WHERE max_seq>?1 AND max_seq<=?2 ORDER BY 1")) {
      sets.bind(1, after)
          .bind(2, upTo)
          .whileTrue(
              row -> {
                if (row.number(1) != reached[0]) {
                  return false;
                }
                reached[0] = row.number(0);
                for (RowImage image : ChangeSetCodec.decode(row.bytes(3))) {
                  visitor.visit(image, row.number(2), reached[0]);
                }
                return true;
              });
    }
    return reached[0] == upTo;
  }

  @Override
  public void close() throws SQLException {
    connection.close();
  }
}
