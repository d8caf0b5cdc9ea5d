package dev.marmot.sqlite.file.db;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.EnumSet;
import java.util.Locale;
import java.util.Set;

/**
 * The tables that Marmot keeps in the application's file; they are defined here and nowhere else.
 *
 * <p>Every column has a type and no default, because ORMs parse these texts with parsers of their
 * own. {@code BLOB} also stands for a value of any type: SQLite converts nothing in such a column.
 * {@code tbl} is a table's name in lower case (ASCII), or its number where it is an integer; {@code
 * k} is a key in canonical form.
 */
public enum OwnTable {
  /** Values that were kept under a name: identities, numbers of starts, the journal mode before. */
  META("key TEXT PRIMARY KEY, value BLOB"),

  /** Position in the order log, and what it is the position of. One row. */
  STATE(
      "id INTEGER PRIMARY KEY, term INTEGER, position INTEGER, file INTEGER,"
          + " schema_version INTEGER, window_start INTEGER"),

  /** The newest change set of each origin that is applied. */
  LAST(
      "origin INTEGER PRIMARY KEY, epoch INTEGER, number INTEGER, max_seq INTEGER,"
          + " newest_seq INTEGER, mark INTEGER, file INTEGER"),

  /** The lowest epoch of each origin that is alive. */
  EPOCH("origin INTEGER PRIMARY KEY, min_epoch INTEGER"),

  /** Which keys the newest records wrote: a row for each transaction, with its last position. */
  WRITERS("position INTEGER PRIMARY KEY, entries BLOB"),

  /** Pending keys that a foreign image was kept away from. */
  SKIPPED("tbl TEXT, k BLOB, PRIMARY KEY(tbl, k)"),

  /** Images that wait for a pending row in their way. */
  PARKED("tbl TEXT, k BLOB, origin INTEGER, image BLOB, PRIMARY KEY(tbl, k)"),

  /** What the order log has under pending keys. */
  HIDDEN("tbl TEXT, k BLOB, image BLOB, PRIMARY KEY(tbl, k)"),

  /** Rows that got another rowid, until the node that inserted them knows it. */
  MOVED(
      "origin INTEGER, file INTEGER, tbl TEXT, old_rowid INTEGER, new_rowid INTEGER,"
          + " position INTEGER, PRIMARY KEY(origin, tbl, old_rowid)"),

  /** Images that this node cannot store; their {@code k} is the hash of the key. */
  HELD(
      "tbl TEXT, k BLOB, origin INTEGER, reason TEXT, time INTEGER, image BLOB,"
          + " PRIMARY KEY(tbl, k)"),

  /** What is known of the file's schema: the numbers of its header then, and all texts. One row. */
  SCHEMA(
      "id INTEGER PRIMARY KEY, cookie INTEGER, user_version INTEGER, application_id INTEGER,"
          + " version INTEGER, content BLOB, ordered BLOB"),

  /** Under which number the hooks log a known table. */
  SCHEMA_TABLE("id INTEGER PRIMARY KEY, number INTEGER"),

  /** Changes of this file's schema that are not ordered yet. */
  SCHEMA_CHANGE("id INTEGER PRIMARY KEY, content BLOB"),

  /** What the ordered schema changes did, in words; the newest. */
  SCHEMA_HISTORY(
      "id INTEGER PRIMARY KEY, position INTEGER, origin INTEGER, time INTEGER, change TEXT"),

  /** Objects of the schema that this file lacks, because they cannot be created here. */
  SCHEMA_MISSING("type TEXT, name TEXT, reason TEXT, time INTEGER, PRIMARY KEY(type, name)"),

  /** Images that lost. */
  CONFLICT(
      "id INTEGER PRIMARY KEY, time INTEGER, tbl TEXT, k BLOB, losing_origin INTEGER,"
          + " winning_origin INTEGER, position INTEGER, reason TEXT, image BLOB"),

  /**
   * The keys that the application changed; more columns as keys need them. No constraints: OR
   * IGNORE in the application's statement would skip a row silently. {@code mark} is drawn for each
   * row: it tells a copy of the file that was filled up again from what the file was. {@code time}
   * is the Julian day of the application's statement; a key that Marmot logs itself has none.
   */
  CHANGE_LOG("seq INTEGER PRIMARY KEY, tbl INTEGER, mark INTEGER, time BLOB, k0 BLOB, k1 BLOB"),

  /** Holds a row while Marmot itself writes, so that the triggers note no key. */
  GUARD("x BLOB"),

  /** The key that an insert supplies itself, where SQLite could choose one. */
  NOTE("tbl INTEGER, k0 BLOB, k1 BLOB"),

  /** The next number for a table. */
  HOOKS("next_id INTEGER");

  private final String columns;

  OwnTable(String columns) {
    this.columns = columns;
  }

  /** The tables of the hooks, which make them themselves. */
  public static Set<OwnTable> ofHooks() {
    return EnumSet.of(CHANGE_LOG, GUARD, NOTE, HOOKS);
  }

  /** All others. */
  public static Set<OwnTable> ofBookkeeping() {
    return EnumSet.complementOf(EnumSet.of(CHANGE_LOG, GUARD, NOTE, HOOKS));
  }

  /** The table's name in the file. */
  public String sqlName() {
    return "__marmot_" + name().toLowerCase(Locale.ROOT);
  }

  /** Makes the table where it is missing. */
  public void create(Connection connection) throws SQLException {
    Statements.execute(
        connection, "CREATE TABLE IF NOT EXISTS main." + sqlName() + "(" + columns + ")");
  }

  public boolean exists(Connection connection) throws SQLException {
    return Statements.number(
            connection,
            "SELECT count(*) FROM main.sqlite_master WHERE type='table' AND name='"
                + sqlName()
                + "'")
        != 0;
  }
}
