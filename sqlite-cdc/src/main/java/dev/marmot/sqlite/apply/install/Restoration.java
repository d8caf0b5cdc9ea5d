package dev.marmot.sqlite.apply.install;

import dev.marmot.sqlite.ReplicaState;
import dev.marmot.sqlite.apply.ApplyTransaction;
import dev.marmot.sqlite.apply.TableWriter;
import dev.marmot.sqlite.apply.WriteSide;
import dev.marmot.sqlite.apply.snapshot.SqliteSnapshot;
import dev.marmot.sqlite.file.bookkeeping.ChangeLog;
import dev.marmot.sqlite.file.db.SqliteReplicationException;
import dev.marmot.sqlite.schema.DatabaseSchema;
import dev.marmot.sqlite.schema.Sql;
import dev.marmot.sqlite.schema.TablePatterns;
import dev.marmot.sqlite.schema.TableSchema;
import java.sql.SQLException;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;

/**
 * Writes the rows of a copy over those of the live file, in one transaction that the hooks log: so
 * it is ordered and reaches all nodes as if the application had done it. Confined to the applier
 * thread.
 */
public final class Restoration {
  /** What becomes of the rows that differ. */
  public enum Mode {
    COUNT,
    REPLACE,
    /** They count as not seen, and are in the conflict log afterwards. */
    KEEP_REPLACED
  }

  private final WriteSide side;
  private final TablePatterns excluded;
  private final Consumer<ReplicaState> publish;

  /**
   * @param publish told the state after the commit
   */
  public Restoration(WriteSide side, TablePatterns excluded, Consumer<ReplicaState> publish) {
    this.side = side;
    this.excluded = excluded;
    this.publish = publish;
  }

  private static Map<String, Long> count(Differences differences) throws SQLException {
    Map<String, Long> counts = new TreeMap<>();
    for (TableDifference table : differences.tables()) {
      counts.put(table.live().name(), table.count());
    }
    return counts;
  }

  /**
   * Does it.
   *
   * @return how many rows of each table differ
   */
  public Map<String, Long> run(SqliteSnapshot copy, ReplicaState state, Mode mode)
      throws SQLException {
    try (Differences differences = Differences.open(side.connection(), copy, excluded)) {
      boolean locked = false;
      while (true) {
        side.refresh();
        DatabaseSchema schema = side.tables().schema();
        long logged = ChangeLog.newest(side.connection());
        differences.find(side);
        if (mode == Mode.COUNT) {
          return count(differences);
        }
        refuseLacking(differences, schema);
        try (ApplyTransaction transaction = new ApplyTransaction(side, state, publish)) {
          transaction.begin();
          if (side.tables().schema().equals(schema)) {
            if (locked) {
              transaction.run("compare the rows", () -> differences.findLocked(side));
            }
            boolean outdated = !locked && ChangeLog.newest(side.connection()) != logged;
            if (transaction.get("restore the rows", () -> replace(differences, mode, outdated))) {
              Map<String, Long> counts = count(differences);
              transaction.commit();
              return counts;
            }
            locked = true;
          }
        }
      }
    }
  }

  /** A table that does not replicate here stays as it is. */
  private static void refuseLacking(Differences differences, DatabaseSchema live) {
    for (TableSchema table : differences.lacking()) {
      if (!live.refusedNames().contains(Sql.fold(table.name()))) {
        throw new SqliteReplicationException(
            ("cannot restore table %s: the live file lacks it, or one of its columns; no row was"
                    + " changed; stop the application, so that it does not change the schema")
                .formatted(table.name()),
            null);
      }
    }
  }

  /**
   * Returns false if a row does not fit, and may collide with one that the comparison has not seen.
   *
   * @param outdated whether the application has written since the comparison
   */
  private boolean replace(Differences differences, Mode mode, boolean outdated)
      throws SQLException {
    for (TableDifference difference : differences.tables()) {
      TableWriter table = side.tables().named(difference.live().name());
      if (table != null) {
        if (mode == Mode.KEEP_REPLACED) {
          difference.forEachKey(key -> side.kept().skipped().add(table.rowKey(key)));
        }
        side.triggers().suspend(table.schema());
      }
    }
    side.logWrites();
    AtomicBoolean collided = new AtomicBoolean();
    for (TableDifference difference : differences.tables()) {
      difference.applyLogged(
          (key, reason) -> {
            if (!outdated) {
              throw new SqliteReplicationException(
                  "cannot restore a row of table %s: %s; nothing was changed"
                      .formatted(difference.live().name(), reason),
                  null);
            }
            collided.set(true);
          });
    }
    return !collided.get();
  }
}
