package dev.marmot.sqlite.upgrade;

import dev.marmot.sqlite.MergePhase;
import dev.marmot.sqlite.ReplicaState;
import dev.marmot.sqlite.WriterEntry;
import dev.marmot.sqlite.capture.patch.MergePolicy;
import dev.marmot.sqlite.capture.patch.StoredPhase;
import dev.marmot.sqlite.file.bookkeeping.Bookkeeping;
import dev.marmot.sqlite.file.bookkeeping.WriterEntries;
import dev.marmot.sqlite.file.db.DatabaseFile;
import dev.marmot.sqlite.file.db.OwnTable;
import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.db.SqlConsumer;
import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.file.db.Waiting;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * Hands the file of an earlier release over to today's rules of merging. Each method is one
 * transaction, and may be repeated until the node replicates.
 *
 * <p>Killed nodes stand at different positions, and today's rules may decide a stored entry
 * otherwise than the release that has applied it on another node. So where several nodes write,
 * each file is marked as <em>awaiting a seed</em>, and neither applies nor captures rows. The
 * farthest node seeds, and the others install its snapshot.
 */
public final class MergeUpgrade {
  private static final Duration LOCK_WAIT = Duration.ofMinutes(1);

  /** The sort of writer entry in which format 5 listed changed keys. */
  private static final int KEY_CHANGES = 7;

  private MergeUpgrade() {}

  /** Converts the application's file. */
  public static void ofDatabase(Path database) {
    change(
        database,
        file -> {
          convert(file);
          ReplicaState state = Bookkeeping.load(file);
          deferParkedRows(file, state.position());
          MergePhase phase = StoredPhase.load(file);
          if (state.position() >= 0 && (!state.writers().hasOneWriter() || phase.outlastsTerm())) {
            // The seed has no history of what the file has applied.
            MergePhase unseeded = new MergePhase(state.position() + 1, phase.termSince(), true);
            try (Query save = new Query(file, "REPLACE INTO main.__marmot_meta VALUES(?1,?2)")) {
              save.bind(1, MergePhase.KEY).bind(2, unseeded.text()).update();
            }
          }
        });
  }

  /** Converts a mirror, which a cluster with a primary keeps. */
  static void ofMirror(Path mirror) {
    change(mirror, MergeUpgrade::convert);
  }

  private static void convert(Connection file) throws SQLException {
    mergeByDefault(file);
    // The repairs of format 5 needed these events, and the keys that a change set had changed.
    if (Statements.number(file, "SELECT 1 FROM main.sqlite_schema WHERE name='__marmot__event'")
        != 0) {
      Statements.execute(
          file, "DELETE FROM main.__marmot__event WHERE kind IN ('MOVED','CLAIMED','ORPHANED')");
    }
    try (Query all = new Query(file, "SELECT position,entries FROM main.__marmot_writers");
        Query update =
            new Query(file, "UPDATE main.__marmot_writers SET entries=?2 WHERE position=?1")) {
      all.forEach(
          row -> {
            List<WriterEntry> entries = new ArrayList<>();
            WriterEntries.decode(row.bytes(1), entries::add);
            if (entries.removeIf(entry -> entry.slot() >>> 28 == KEY_CHANGES)) {
              update.bind(1, row.number(0)).bind(2, WriterEntries.encode(entries)).update();
            }
          });
    }
  }

  /** A policy that an operator has changed has a later version, and stays. */
  private static void mergeByDefault(Connection file) throws SQLException {
    if (MergePolicy.load(file).filter(it -> !it.text().equals("0 overwrite *")).isEmpty()) {
      MergePolicy.MERGE.save(file);
    }
  }

  /**
   * Earlier rules parked the whole row that collided with a pending one, under its origin. Today's
   * shadow that row, and defer its key under the complement of a position.
   */
  private static void deferParkedRows(Connection file, long position) throws SQLException {
    for (String sql :
        List.of(
            "REPLACE INTO main.__marmot_hidden SELECT tbl,k,image FROM main.__marmot_parked WHERE origin>=0",
            "INSERT OR IGNORE INTO main.__marmot_skipped SELECT tbl,k FROM main.__marmot_parked WHERE origin>=0",
            "UPDATE main.__marmot_parked SET origin=~%d WHERE origin>=0".formatted(position))) {
      Statements.execute(file, sql);
    }
  }

  private static void change(Path path, SqlConsumer<Connection> change) {
    if (!Files.exists(path)) {
      return;
    }
    DatabaseFile database = new DatabaseFile(path, LOCK_WAIT);
    try (Connection file = database.connect()) {
      if (OwnTable.STATE.exists(file)) {
        Statements.execute(file, "PRAGMA main.synchronous=FULL");
        var unused =
            Waiting.immediately(
                file,
                "upgrade the rules of merging",
                () -> {
                  change.accept(file);
                  return true;
                });
      }
    } catch (SQLException e) {
      throw database.explained("upgrade", e);
    }
  }
}
