package dev.marmot.sqlite.file.db;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.StringJoiner;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Has one connection parse the schema without some triggers, which the file keeps. Confined to the
 * thread of that connection.
 *
 * <p>The rows that an application's trigger writes replicate like any others, so the trigger must
 * not fire again on the receiver. sqlite-jdbc cannot disable triggers. A WHEN condition does not
 * help either: SQLite prepares the whole trigger, and fails if it calls a function that only the
 * application has.
 *
 * <p>So the connection deletes their rows from the schema table, reloads, and rolls the delete
 * back. It hides Marmot's own triggers too, which would write pages for nothing. A transaction that
 * changes the schema drops the triggers instead, and puts each back in its place, which decides the
 * firing order.
 */
public final class HiddenTriggers {
  /**
   * Only the schema without the triggers has this view, and SQLite may parse it again at any time.
   */
  private static final String PROOF = "__marmot__hiding";

  private static final Pattern KEEPS_SCHEMA =
      Pattern.compile(
          "(?i)\\s*(SELECT|WITH|INSERT|REPLACE|UPDATE|DELETE|PRAGMA|BEGIN|COMMIT|ROLLBACK|SAVEPOINT|RELEASE)\\b");

  /** TEMP triggers can be on any table, but SQLite keeps them apart from the hidden ones. */
  private static final Pattern TEMPORARY =
      Pattern.compile("\\s*(CREATE TEMP |(CREATE INDEX|DROP TABLE|DROP TRIGGER) temp\\.)");

  private final Connection connection;
  private @Nullable Query proof;

  private HiddenTriggers(Connection connection) {
    this.connection = connection;
  }

  /** Call once for a connection from {@link DatabaseFile}. */
  public static HiddenTriggers on(Connection connection) {
    HiddenTriggers hidden = new HiddenTriggers(connection);
    ((FileConnection) connection).hidden = hidden;
    return hidden;
  }

  /** Whether the next statement runs without them. */
  public boolean areHidden() throws SQLException {
    return proof != null && proof.number(0) != 0;
  }

  /**
   * Call in a write transaction that has changed no schema, since SQLite would forget to undo such
   * a change in memory. Roll the transaction back after an exception.
   */
  public void hide(Predicate<String> names) throws SQLException {
    if (proof == null) {
      proof = new Query(connection, "SELECT 1 FROM pragma_table_info('" + PROOF + "','main')");
    }
    StringJoiner places = new StringJoiner(",", "(", ")");
    try (Query all =
        new Query(connection, "SELECT rowid,name FROM main.sqlite_schema WHERE type='trigger'")) {
      all.forEach(
          row -> {
            if (names.test(row.text(1))) {
              places.add(row.text(0));
            }
          });
    }
    Statements.execute(connection, "SAVEPOINT " + PROOF);
    Statements.execute(connection, "PRAGMA writable_schema=ON");
    try {
      Statements.execute(connection, "DELETE FROM main.sqlite_schema WHERE rowid IN " + places);
      Statements.execute(
          connection,
          "INSERT INTO main.sqlite_schema VALUES('view','%1$s','%1$s',0,'CREATE VIEW %1$s AS SELECT 1')"
              .formatted(PROOF));
    } finally {
      Statements.execute(connection, "PRAGMA writable_schema=RESET");
    }
    Statements.execute(connection, "SELECT 1 FROM main." + PROOF);
    Statements.execute(connection, "ROLLBACK TO " + PROOF);
    Statements.execute(connection, "RELEASE " + PROOF);
  }

  /** Call before a statement is compiled. */
  void before(String sql) throws SQLException {
    if (!KEEPS_SCHEMA.matcher(sql).lookingAt() && !TEMPORARY.matcher(sql).lookingAt()) {
      reveal();
    }
  }

  /** A change of the schema that overlooked a trigger would leave it behind, or create it twice. */
  public void reveal() throws SQLException {
    if (proof != null) {
      Statements.flushVirtualTables(connection);
      Statements.execute(connection, "PRAGMA writable_schema=RESET");
      proof.close();
      proof = null;
    }
  }
}
