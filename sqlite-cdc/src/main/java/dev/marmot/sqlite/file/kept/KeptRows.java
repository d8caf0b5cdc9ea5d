package dev.marmot.sqlite.file.kept;

import dev.marmot.sqlite.KeptCounts;
import dev.marmot.sqlite.file.db.Query;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.InstantSource;
import java.util.function.IntSupplier;

/**
 * What is kept beside the tables of the application, as one write connection sees it. Confined to
 * the thread of the connection.
 *
 * <p>All of it is usually empty: that is looked up once in a transaction, and then costs nothing.
 */
public final class KeptRows implements AutoCloseable {
  private final ParkedRows parked;
  private final HeldRows held;
  private final HiddenRows hidden;
  private final SkippedKeys skipped;
  private final MovedRows moved;
  private final ConflictLog conflicts;
  private final Query anything;

  /**
   * @param conflictRows entries that the conflict log keeps
   */
  public KeptRows(Connection connection, InstantSource clock, IntSupplier conflictRows)
      throws SQLException {
    parked = new ParkedRows(connection);
    held = new HeldRows(connection, clock);
    hidden = new HiddenRows(connection);
    skipped = new SkippedKeys(connection);
    moved = new MovedRows(connection);
    conflicts = new ConflictLog(connection, clock, conflictRows);
    anything =
        new Query(
            connection,
            "SELECT EXISTS(SELECT 1 FROM main.__marmot_parked),"
                + " EXISTS(SELECT 1 FROM main.__marmot_held),"
                + " EXISTS(SELECT 1 FROM main.__marmot_hidden),"
                + " EXISTS(SELECT 1 FROM main.__marmot_skipped),"
                + " EXISTS(SELECT 1 FROM main.__marmot_moved)");
  }

  /** How much there is, for operators; on any connection. */
  public static KeptCounts count(Connection connection) throws SQLException {
    KeptCounts[] counts = new KeptCounts[1];
    try (Query query =
        new Query(
            connection,
            "SELECT (SELECT count(*) FROM main.__marmot_conflict),"
                + "(SELECT ifnull(max(id),0) FROM main.__marmot_conflict),"
                + "(SELECT count(*) FROM main.__marmot_held),"
                + "(SELECT count(*) FROM main.__marmot_parked)")) {
      query.forEach(
          row ->
              counts[0] =
                  new KeptCounts(row.number(0), row.number(1), row.number(2), row.number(3)));
    }
    return counts[0];
  }

  /** Looks what there is: at the beginning of each transaction. */
  public void begin() throws SQLException {
    conflicts.begin();
    anything.forEach(
        row -> {
          parked.begin(row.number(0) != 0);
          held.begin(row.number(1) != 0);
          hidden.begin(row.number(2) != 0);
          skipped.begin(row.number(3) != 0);
          moved.begin(row.number(4) != 0);
        });
  }

  /** Whether images may have been kept away from pending rows, as the last transaction found it. */
  public boolean keepsAway() {
    return parked.any() || hidden.any() || skipped.any();
  }

  public ParkedRows parked() {
    return parked;
  }

  public HeldRows held() {
    return held;
  }

  public HiddenRows hidden() {
    return hidden;
  }

  public SkippedKeys skipped() {
    return skipped;
  }

  public MovedRows moved() {
    return moved;
  }

  public ConflictLog conflicts() {
    return conflicts;
  }

  @Override
  public void close() throws SQLException {
    parked.close();
    held.close();
    hidden.close();
    skipped.close();
    moved.close();
    conflicts.close();
    anything.close();
  }
}
