package dev.marmot.sqlite.apply.snapshot;

import dev.marmot.sqlite.MergePhase;
import dev.marmot.sqlite.RowEvent;
import dev.marmot.sqlite.apply.DecisionLog;
import dev.marmot.sqlite.capture.patch.Decisions;
import dev.marmot.sqlite.capture.patch.RowEvents;
import dev.marmot.sqlite.capture.patch.StoredPhase;
import dev.marmot.sqlite.file.bookkeeping.Bookkeeping;
import dev.marmot.sqlite.file.bookkeeping.StoredReferences;
import dev.marmot.sqlite.file.db.Statements;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * The mirror's history in a snapshot, and in a database that was made of one. Pure functions of a
 * connection.
 */
public final class CarriedHistory {
  /** In {@code __marmot_meta}: the position up to which the database has the history. */
  private static final String KEY = "history_position";

  private CarriedHistory() {}

  private static boolean hasTable(Connection file) throws SQLException {
    return Statements.number(file, "SELECT 1 FROM main.sqlite_schema WHERE name='__marmot__event'")
        != 0;
  }

  /** See {@link DecisionLog#ofKey}; none if the snapshot has no history. */
  public static List<RowEvent> events(Connection snapshot, long keyHash) throws SQLException {
    return hasTable(snapshot) ? RowEvents.ofKey(snapshot, keyHash) : List.of();
  }

  /** Gives a copy the tables that the rules of a mirror write. */
  static void create(Connection copy) throws SQLException {
    Decisions.create(copy);
    RowEvents.create(copy);
  }

  /**
   * Removes from a complete copy what its receiver does not need, and adds the large values that
   * the rest names.
   */
  static void seal(Connection copy) throws SQLException {
    long cookie = Statements.number(copy, "PRAGMA main.schema_version");
    Statements.execute(copy, "DROP TABLE main.__marmot__decision");
    if (!StoredPhase.load(copy).isDecided()) {
      Statements.execute(copy, "DROP TABLE main.__marmot__event");
    }
    Set<String> named = new HashSet<>();
    Statements.execute(copy, "BEGIN");
    if (hasTable(copy)) {
      new RowEvents(copy).unpack(-1);
    }
    StoredReferences.forEach(copy, named::add);
    StoredReferences.carry(copy, named);
    Statements.execute(copy, "COMMIT");
    Statements.execute(copy, "PRAGMA main.schema_version=" + cookie);
  }

  /** A snapshot becomes a database. */
  static void placed(Connection file) throws SQLException {
    if (hasTable(file)) {
      Statements.execute(
          file,
          "INSERT INTO main.__marmot_meta SELECT '%s',position FROM main.__marmot_state"
              .formatted(KEY));
    }
  }

  /** The position up to which a database has the history; -1 if it has none. */
  public static long position(Connection file) throws SQLException {
    return hasTable(file)
        ? Statements.text(file, "SELECT value FROM main.__marmot_meta WHERE key='" + KEY + "'")
            .map(Long::parseLong)
            .orElse(-1L)
        : -1;
  }

  /** Whether no row was ordered for which a mirror has events that this database lacks. */
  public static boolean isComplete(Connection file) throws SQLException {
    MergePhase phase = StoredPhase.load(file);
    if (!phase.isDecided()) {
      return true;
    }
    long since = Math.max(phase.decidedSince(), position(file) + 1);
    if (Bookkeeping.load(file).windowStart() > since) {
      return false;
    }
    boolean[] written = {false};
    // A change set that was undone has no keys in the window, but an entry of the mirror's own.
    Bookkeeping.readWriters(
        file,
        since,
        Long.MAX_VALUE,
        entry -> written[0] |= entry.keyHashes().length > 0 || entry.origin() == 0);
    return !written[0];
  }

  /** Keeps in a copy of such a database only the events that a mirror would have. */
  static void keepOwn(Connection copy) throws SQLException {
    MergePhase phase = StoredPhase.load(copy);
    long since = phase.isDecided() && position(copy) >= 0 ? phase.decidedSince() : Long.MAX_VALUE;
    Statements.execute(copy, "DELETE FROM main.__marmot__event WHERE position<" + since);
  }

  /** In a transaction of a database whose {@link #position} is not negative. */
  public static void forget(Connection file) throws SQLException {
    Statements.execute(file, "DELETE FROM main.__marmot__event");
    Statements.execute(file, "DELETE FROM main.__marmot_meta WHERE key='" + KEY + "'");
  }
}
