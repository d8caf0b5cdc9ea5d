package dev.marmot.sqlite.machine.store;

import dev.marmot.sqlite.Conflict;
import dev.marmot.sqlite.apply.MergeState;
import dev.marmot.sqlite.apply.TriggerSuspension.Passed;
import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.search.IndexNote;
import dev.marmot.sqlite.schema.DatabaseSchema;
import dev.marmot.sqlite.schema.TableSchema;
import dev.marmot.sqlite.schema.TableSchema.UserTrigger;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** Puts into words what the operator should know about a file. Pure functions. */
final class Warnings {
  private static final int MESSAGES_PER_KIND = 20;

  private Warnings() {}

  /** The application dropped our tables. */
  static String dropped(Instant time) {
    return "the application dropped or emptied Marmot's tables at "
        + time
        + ": they were recreated, and every row of this file was sent to the other nodes; rows of"
        + " tables that it dropped with them are still there on the other nodes, and this node's"
        + " rejected rows and conflict log are gone. Compare with marmot verify; to take the"
        + " cluster's rows instead, stop this node and start it with --adopt; a restart clears"
        + " this warning";
  }

  static String of(MergeState.Warning warning) {
    Conflict entry = warning.entry();
    return entry.reason() == Conflict.Reason.RENUMBERED
        ? renumbered(entry, warning.migrated())
        : notUndone(entry);
  }

  private static String renumbered(Conflict entry, boolean migrated) {
    return "table %s: rows were renumbered, last at position %d, so ids that the application has handed out may name other rows now; see `marmot conflicts --reason RENUMBERED`. %s; a restart clears this warning"
        .formatted(
            entry.losing().table(),
            entry.position(),
            migrated
                ? "A migration had just changed the table, and a rebuilt table takes other nodes' ids for a moment: run migrations with `marmot migrate`"
                : "A statement has overrun its key block: insert fewer rows per statement or raise --key-reserve");
  }

  /** A write has lost a conflict, and the row's former values were refused, too. */
  private static String notUndone(Conflict entry) {
    return "table %s: a write that lost a conflict at position %d could not be undone, so %s; a restart clears this warning"
        .formatted(
            entry.losing().table(),
            entry.position(),
            switch (entry.reason()) {
              case ORPHANED ->
                  "its row has lost its parent, or keeps one that was deleted; see `marmot conflicts`";
              case UNDONE ->
                  "its row violates a constraint; see `marmot held`, and run PRAGMA integrity_check";
              default -> "its row was moved to the conflict log; see `marmot conflicts`";
            });
  }

  static String keyless(String table) {
    return "table %s: rows with NULL in the primary key, or over 1 MiB in a column of it, do not replicate; give them another key, or delete them on this node"
        .formatted(table);
  }

  static String unsupported(DatabaseSchema.RefusedTable table) {
    return "table " + table.table() + " is not replicated: " + table.reason();
  }

  /** Tables that were written past their search index. */
  static void passedIndexes(Map<String, Passed> tables, List<String> warnings) {
    tables.forEach(
        (table, last) ->
            warnings.add(
                "table "
                    + table
                    + ": the search index that its triggers keep refuses rows here ("
                    + last.reason()
                    + ") and misses them, the last time at "
                    + last.time()
                    + "; the table has them. Rebuild the index, a full-text index with INSERT"
                    + " INTO name(name) VALUES('rebuild'); a restart clears this warning"));
  }

  /** By replicated table, why the tables that do not replicate could not follow it. */
  static void notFollowed(Map<String, String> tables, List<String> warnings) {
    tables.forEach(
        (table, reason) ->
            warnings.add(
                "table %s: a trigger or foreign key could not change an excluded table after another node's write (%s), so that table may have outdated rows here; correct the schema and those rows; a restart clears this warning"
                    .formatted(table, reason)));
  }

  private static String differingIndex(String index, String reason) {
    return ("search index %s differs from that of the node that changed it: %s; drop it, then"
            + " create it again with insert triggers or a content table that give all its content")
        .formatted(index, reason);
  }

  /** Tables that are not replicated, and rows that are held. */
  static List<String> of(Connection connection, DatabaseSchema schema) throws SQLException {
    List<String> warnings = new ArrayList<>();
    schema.unsupported().forEach(table -> warnings.add(unsupported(table)));
    for (TableSchema table : schema.tables().values()) {
      for (UserTrigger trigger : table.userTriggers()) {
        trigger
            .cautions()
            .forEach(
                caution ->
                    warnings.add(
                        "table "
                            + table.name()
                            + ": its trigger "
                            + trigger.name()
                            + " "
                            + caution));
      }
    }
    IndexNote.DIFFERS
        .all(connection)
        .forEach((index, reason) -> warnings.add(differingIndex(index, reason)));
    try (Query held =
        new Query(
            connection,
            "SELECT tbl,reason,count(*) FROM main.__marmot_held GROUP BY 1,2 ORDER BY 3 DESC LIMIT "
                + MESSAGES_PER_KIND)) {
      held.forEach(
          row ->
              warnings.add(
                  "table "
                      + row.text(0)
                      + ": "
                      + row.number(2)
                      + " rows are rejected, "
                      + row.text(1)));
    }
    return warnings;
  }
}
