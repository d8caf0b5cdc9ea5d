package dev.marmot.sqlite.migration.apply;

import dev.marmot.sqlite.file.db.SqliteReplicationException;
import dev.marmot.sqlite.file.db.Waiting;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.concurrent.TimeUnit;

/**
 * How many rows one short transaction takes, so that the application never waits long: as many as
 * fit, and then it has the lock for as long. Confined to one thread.
 */
final class StepSize {
  /** Usual transactions of applications fit in between. */
  private static final long SHORT_NANOS = Duration.ofMillis(50).toNanos();

  private final SchemaWriter writer;
  private final long wanted;
  private int rows;
  private long begin;

  /**
   * @param rows at first
   * @param most no transaction is to take longer
   */
  StepSize(SchemaWriter writer, int rows, Duration most) {
    this.writer = writer;
    this.rows = rows;
    this.wanted = Math.min(SHORT_NANOS, most.toNanos());
  }

  /** What a transaction does with so many rows. */
  interface Batch<T> {
    T run(int rows) throws SQLException;
  }

  /** Runs the next transaction, then lets others write. */
  <T> T run(Connection connection, String what, Batch<T> batch) throws SQLException {
    T result =
        Waiting.immediately(
            connection,
            what,
            () -> {
              begin = System.nanoTime(); // how long the application had the lock does not count
              return batch.run(rows);
            });
    long took = Math.max(1, System.nanoTime() - begin);
    rows = (int) Math.max(1, Math.min(2L * rows, rows * wanted / took));
    writer.stepped();
    try {
      TimeUnit.NANOSECONDS.sleep(Math.min(took, wanted));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new SqliteReplicationException(
          "cannot change the schema: interrupted; it resumes at the next start", e);
    }
    return result;
  }
}
