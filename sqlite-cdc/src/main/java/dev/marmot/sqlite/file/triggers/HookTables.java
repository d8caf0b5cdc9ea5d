package dev.marmot.sqlite.file.triggers;

import dev.marmot.sqlite.file.db.OwnTable;
import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.schema.DocumentTables;
import dev.marmot.sqlite.schema.Sql;
import java.sql.Connection;
import java.sql.SQLException;

/** The tables that the hooks need. Confined to one transaction. */
public final class HookTables {
  private final Connection connection;
  private long newestId;

  HookTables(Connection connection) {
    this.connection = connection;
  }

  /** Number of key columns that log and notes both have, 0 when a table is missing. */
  static int keyColumns(Connection connection) throws SQLException {
    return (int)
        Statements.number(
            connection,
            """
            SELECT CASE WHEN
              (SELECT count(*) FROM main.sqlite_schema WHERE type='table'
                AND name IN ('__marmot_change_log','__marmot_note','__marmot_guard',
                  '__marmot_hooks')) < 4 THEN 0
            ELSE min(
              (SELECT count(*) FROM pragma_table_xinfo('__marmot_change_log','main')
                WHERE name GLOB 'k[0-9]*'),
              (SELECT count(*) FROM pragma_table_xinfo('__marmot_note','main')
                WHERE name GLOB 'k[0-9]*')) END
            """);
  }

  /** False for a change log that an earlier format has left, which commands may still read. */
  public static boolean hasTimes(Connection connection) throws SQLException {
    return Statements.number(
            connection,
            "SELECT 1 FROM pragma_table_info('__marmot_change_log','main') WHERE name='time'")
        != 0;
  }

  /**
   * Creates what is missing.
   *
   * @return whether the change log was missing
   */
  boolean create(int keyColumns) throws SQLException {
    boolean logMissing = !OwnTable.CHANGE_LOG.exists(connection);
    for (OwnTable table : OwnTable.ofHooks()) {
      table.create(connection);
    }
    if (!hasTimes(connection)) {
      Statements.execute(connection, "ALTER TABLE " + HookSql.LOG + " ADD COLUMN time BLOB");
    }
    widen(HookSql.LOG, keyColumns);
    widen(HookSql.NOTE, keyColumns);
    return logMissing;
  }

  /** The next number that no table ever had, also after the counter itself was lost. */
  long nextId() throws SQLException {
    long next =
        newestId > 0
            ? newestId + 1
            : Statements.number(
                connection,
                """
            SELECT max(
              ifnull((SELECT max(next_id) FROM main.__marmot_hooks), 1),
              ifnull((SELECT max(abs(tbl) %% %1$d) FROM main.__marmot_change_log
                WHERE abs(tbl) %% %1$d < %2$d), 0) + 1,
              ifnull((SELECT max(CAST(substr(name, 10) AS INTEGER)) FROM main.sqlite_schema
                WHERE type='trigger' AND name GLOB '__marmot_[0-9]*'), 0) + 1)
            """
                    .formatted(HookSql.RESENT, DocumentTables.FIRST_NUMBER));
    Statements.execute(connection, "DELETE FROM main.__marmot_hooks");
    Statements.execute(connection, "INSERT INTO main.__marmot_hooks VALUES(" + (next + 1) + ")");
    newestId = next;
    return next;
  }

  private void widen(String table, int keyColumns) throws SQLException {
    int have =
        (int)
            Statements.number(
                connection,
                "SELECT count(*) FROM pragma_table_xinfo('"
                    + table
                    + "','main') WHERE name GLOB 'k[0-9]*'");
    for (int i = have; i < keyColumns; i++) {
      Statements.execute(connection, "ALTER TABLE " + table + " ADD COLUMN k" + i + " BLOB");
    }
  }

  /** Whether the file holds anything of Marmot's. */
  static boolean any(Connection connection) throws SQLException {
    return Statements.number(
            connection,
            "SELECT count(*) FROM main.sqlite_schema WHERE substr(name,1,9)='"
                + Sql.OWN_PREFIX
                + "'")
        > 0;
  }
}
