package dev.marmot.sqlite.file.triggers;

import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.file.db.Waiting;
import dev.marmot.sqlite.schema.DocumentTables;
import dev.marmot.sqlite.schema.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Makes the application's writes fail. It is one trigger on the change log, which every write to a
 * replicated table reaches, so a file that accepts writes pays nothing. Tables that do not
 * replicate get triggers of their own. Pure functions of a connection.
 */
public final class StandbyTrigger {
  private static final String NAME = "__marmot_standby";

  private StandbyTrigger() {}

  /** Numbers from that of the first document on are logged by Marmot alone, or change nothing. */
  public static String text(String name, String message) {
    return "CREATE TRIGGER %s BEFORE INSERT ON %s WHEN NEW.tbl<>%d AND NEW.tbl<%d AND NOT EXISTS(SELECT 1 FROM %s) BEGIN SELECT RAISE(ABORT,%s); END"
        .formatted(
            name,
            HookSql.LOG,
            Hooks.NO_TABLE,
            DocumentTables.FIRST_NUMBER,
            HookSql.GUARD,
            Sql.literal(message));
  }

  /**
   * Whether writes fail with this message; with none, whether they succeed.
   *
   * @param unreplicated tables that are not excluded, and have no other triggers of Marmot's
   */
  public static boolean is(
      Connection connection, Optional<String> message, List<String> unreplicated)
      throws SQLException {
    return present(connection).equals(wanted(connection, message, unreplicated));
  }

  /** The message with which writes fail, if they do. */
  public static Optional<String> message(Connection connection) throws SQLException {
    return Optional.ofNullable(present(connection).get(NAME))
        .map(sql -> sql.substring(sql.indexOf('\'') + 1, sql.lastIndexOf('\'')).replace("''", "'"));
  }

  /** Creates, replaces or drops the triggers. In a transaction. */
  public static void set(Connection connection, Optional<String> message, List<String> unreplicated)
      throws SQLException {
    for (String name : present(connection).keySet()) {
      Statements.execute(connection, "DROP TRIGGER main." + name);
    }
    for (String text : wanted(connection, message, unreplicated).values()) {
      Statements.execute(connection, text);
    }
  }

  private static Map<String, String> present(Connection connection) throws SQLException {
    Map<String, String> texts = new HashMap<>();
    try (Query all =
        new Query(
            connection,
            "SELECT name,sql FROM main.sqlite_schema WHERE type='trigger' AND name GLOB ?1")) {
      all.bind(1, NAME + "*").forEach(row -> texts.put(row.text(0), row.text(1)));
    }
    texts.keySet().removeIf(name -> !Sql.isOwn(name));
    return texts;
  }

  private static Map<String, String> wanted(
      Connection connection, Optional<String> message, List<String> unreplicated)
      throws SQLException {
    Map<String, String> texts = new TreeMap<>();
    if (message.isEmpty()) {
      return texts;
    }
    texts.put(NAME, text(NAME, message.get()));
    for (int i = 0; i < unreplicated.size(); i++) {
      if (takesTriggers(connection, unreplicated.get(i))) {
        for (String event : List.of("INSERT", "UPDATE", "DELETE")) {
          String name = "%s_%d_%c".formatted(NAME, i, Character.toLowerCase(event.charAt(0)));
          texts.put(
              name,
              "CREATE TRIGGER %s BEFORE %s ON %s WHEN NOT EXISTS(SELECT 1 FROM %s) BEGIN SELECT RAISE(ABORT,%s); END"
                  .formatted(
                      name,
                      event,
                      Sql.quote(unreplicated.get(i)),
                      HookSql.GUARD,
                      Sql.literal(message.get())));
        }
      }
    }
    return texts;
  }

  /** In defensive mode, SQLite refuses a schema with a trigger on a shadow table. */
  private static boolean takesTriggers(Connection connection, String table) throws SQLException {
    try (Query ordinary =
        new Query(
            connection,
            "SELECT sum(name=?1 AND rootpage>0) AND NOT sum(rootpage=0 AND substr(?1,1,length(name)+1)=name||'_' COLLATE NOCASE)"
                + " FROM main.sqlite_schema WHERE type='table'")) {
      return ordinary.bind(1, table).number(0) == 1;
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
