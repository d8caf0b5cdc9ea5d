package dev.marmot.node.simulation.oracle;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.Map;
import org.sqlite.Function;
import org.sqlite.SQLiteCommitListener;
import org.sqlite.SQLiteConnection;

/**
 * The time that {@code julianday()} gives the applications of a simulated cluster, so that a seed
 * replays exactly. Each commit takes a millisecond. Confined to the test's thread.
 */
public final class ApplicationClock {
  private static final double EPOCH_DAY = 2_440_587.5;
  private static final double DAY_MILLIS = 86_400_000;

  private final Map<Integer, Long> skews = new HashMap<>();
  private long now;

  /**
   * @param millis since 1970
   */
  public ApplicationClock(long millis) {
    now = millis;
  }

  /** What the next commit on a node gets. */
  public long millis(int node) {
    return now + skews.getOrDefault(node, 0L);
  }

  /** From now on, a node's clock is so far ahead. */
  public void skew(int node, long millis) {
    skews.put(node, millis);
  }

  public void advanceTo(long millis) {
    now = Math.max(now, millis);
  }

  /** Returns the connection, whose triggers then read the node's clock. */
  public Connection install(int node, Connection connection) throws SQLException {
    Function.create(
        connection,
        "julianday",
        new Function() {
          @Override
          protected void xFunc() throws SQLException {
            result(EPOCH_DAY + millis(node) / DAY_MILLIS);
          }
        },
        0,
        0);
    connection
        .unwrap(SQLiteConnection.class)
        .addCommitListener(
            new SQLiteCommitListener() {
              @Override
              public void onCommit() {
                now++;
              }

              @Override
              public void onRollback() {
                // Its time is in no file.
              }
            });
    return connection;
  }
}
