package dev.marmot.sqlite.hooks;

import dev.marmot.sqlite.db.Statements;
import dev.marmot.sqlite.db.Waiting;
import dev.marmot.sqlite.schema.DocumentTables;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Optional;

/**
 * Makes the application's writes fail. It is one trigger on the change log, which every write to a
 * replicated table reaches, so a file that accepts writes pays nothing. Pure functions of a
 * connection.
 */
public final class StandbyTrigger {
  private static final String NAME = "__marmot_standby";

  private StandbyTrigger() {}

  /** Numbers from that of the first document on are logged by Marmot alone, or change nothing. */
  public static String text(String name, String message) {
    return "CREATE TRIGGER %s BEFORE INSERT ON %s WHEN NEW.tbl<>%d AND NEW.tbl<%d AND NOT EXISTS(SELECT 1 FROM %s) BEGIN SELECT RAISE(ABORT,'%s'); END"
        .formatted(
            name,
            HookSql.LOG,
            Hooks.NO_TABLE,
            DocumentTables.FIRST_NUMBER,
            HookSql.GUARD,
            message.replace("'", "''"));
  }

  /** Whether writes fail with this message; with none, whether they succeed. */
  public static boolean is(Connection connection, Optional<String> message) throws SQLException {
    return Statements.text(
            connection, "SELECT sql FROM main.sqlite_schema WHERE name='" + NAME + "'")
        .equals(message.map(words -> text(NAME, words)));
  }

  /** Creates, replaces or drops the trigger. In a transaction. */
  public static void set(Connection connection, Optional<String> message) throws SQLException {
    Statements.execute(connection, "DROP TRIGGER IF EXISTS main." + NAME);
    if (message.isPresent()) {
      Statements.execute(connection, text(NAME, message.get()));
    }
  }

  /** Runs a statement by which Marmot logs keys in the application's name. In a transaction. */
  public static void bypass(Connection connection, Waiting.Action<?> statement)
      throws SQLException {
    Statements.execute(connection, "INSERT INTO main." + HookSql.GUARD + " VALUES(0)");
    var unused = statement.run();
    Statements.execute(connection, "DELETE FROM main." + HookSql.GUARD + " WHERE x=0");
  }
}
