package dev.marmot.sqlite.migration.apply;

import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.file.ddl.FileSchema;
import dev.marmot.sqlite.file.ddl.MigratedTable;
import dev.marmot.sqlite.schema.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * What a schema change will do to one table of a file that gets it from another node. Immutable.
 *
 * @param rows of the table now
 * @param time an estimate for rows of 150 bytes on an ordinary disk
 */
public record PlannedChange(String table, Way way, long rows, Duration time) {
  /** How it is done. */
  public enum Way {
    /** The table is new. */
    CREATED,
    /** The table goes with its rows. */
    DROPPED,
    /** Names and texts are written; no row is. */
    AT_ONCE,
    /** Rows are copied in short steps, while the application goes on writing. */
    IN_STEPS,
    /** Rows are copied, or read for an index, while the application cannot write. */
    LOCKED,
    /** The script updates or deletes up to all rows, which travel as any others do. */
    WRITTEN
  }

  /**
   * Plans a change of a file.
   *
   * @param file with the schema {@code from}
   * @param longest lock that the application is to wait for
   */
  public static List<PlannedChange> of(
      Connection file, FileSchema from, FileSchema to, Duration longest) throws SQLException {
    List<PlannedChange> plan = new ArrayList<>();
    for (MigratedTable old : from.tables().values()) {
      MigratedTable table = to.tables().get(old.id());
      Duration time = LockEstimate.of(file, from, to, old);
      if (table == null || !table.equals(old) || !time.isZero()) {
        boolean slow =
            LockEstimate.mayExceed(time, longest, LockEstimate.onlyIndexes(from, to, old));
        plan.add(new PlannedChange(old.name(), way(old, table, time, slow), rows(file, old), time));
      }
    }
    for (MigratedTable table : to.tables().values()) {
      if (!from.tables().containsKey(table.id())) {
        plan.add(new PlannedChange(table.name(), Way.CREATED, 0, Duration.ZERO));
      }
    }
    return plan;
  }

  /** Adds the tables of the file whose rows a script writes, by their folded names. */
  public static List<PlannedChange> withWrites(
      Connection file, FileSchema from, List<PlannedChange> plan, Set<String> written)
      throws SQLException {
    List<PlannedChange> all = new ArrayList<>(plan);
    for (MigratedTable table : from.tables().values()) {
      if (written.contains(Sql.fold(table.name()))) {
        all.removeIf(it -> it.table().equals(table.name()) && it.way() == Way.AT_ONCE);
        all.add(new PlannedChange(table.name(), Way.WRITTEN, rows(file, table), Duration.ZERO));
      }
    }
    return all;
  }

  private static long rows(Connection file, MigratedTable table) throws SQLException {
    return Statements.number(file, "SELECT count(*) FROM main." + Sql.quote(table.name()));
  }

  /** How long the application could not write. */
  public static Duration locked(Connection file, FileSchema from, FileSchema to, Duration longest)
      throws SQLException {
    return of(file, from, to, longest).stream()
        .filter(change -> change.way() == Way.LOCKED)
        .map(PlannedChange::time)
        .reduce(Duration.ZERO, Duration::plus);
  }

  private static Way way(
      MigratedTable from, @Nullable MigratedTable to, Duration time, boolean slow) {
    if (to == null) {
      return Way.DROPPED;
    }
    if (time.isZero()) {
      return Way.AT_ONCE;
    }
    return slow && Preparation.canBePrepared(from, to) ? Way.IN_STEPS : Way.LOCKED;
  }
}
