package dev.marmot.sqlite.file.keys;

import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.db.SchemaEdit;
import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.file.settings.ClusterSettings;
import dev.marmot.sqlite.schema.Autoincrement;
import dev.marmot.sqlite.schema.SchemaText;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Adds AUTOINCREMENT to tables of the application, and takes it away. Only their text changes. Pure
 * functions of a connection.
 */
public final class AddedAutoincrement {
  private AddedAutoincrement() {}

  /** The new text of a table. */
  public record Text(String table, String sql) {}

  /**
   * The texts that have to change.
   *
   * @param tables that shall have AUTOINCREMENT; all others shall be as the application declared
   *     them
   */
  public static List<Text> due(Connection connection, Set<String> tables) throws SQLException {
    // A node of format 3 that copies this file would take the longer text for a migration.
    Wanted wanted = new Wanted(Set.copyOf(tables), ClusterSettings.load(connection).isPresent());
    SchemaText text = SchemaText.of(connection);
    return text.derived(Answers.class, _ -> new Answers(new ConcurrentHashMap<>()))
        .due()
        .computeIfAbsent(wanted, it -> it.dueIn(text));
  }

  private record Answers(Map<Wanted, List<Text>> due) {}

  private record Wanted(Set<String> tables, boolean plainKeyNames) {
    List<Text> dueIn(SchemaText text) {
      List<Text> texts = new ArrayList<>();
      for (SchemaText.Row row : text.rows()) {
        if (row.kind() == SchemaText.Kind.TABLE) {
          String sql = Autoincrement.unmarked(row.sql());
          if (tables.contains(row.name())) {
            sql = plainKeyNames ? Autoincrement.withPlainKeyName(sql) : Autoincrement.marked(sql);
          }
          if (!sql.equals(row.sql())) {
            texts.add(new Text(row.name(), sql));
          }
        }
      }
      return List.copyOf(texts);
    }
  }

  /** Writes what is {@link #due}. In a transaction, in a file that has {@code sqlite_sequence}. */
  public static void set(Connection connection, Set<String> tables) throws SQLException {
    List<Text> texts = due(connection, tables);
    if (texts.isEmpty()) {
      return;
    }
    // That table has no index for names.
    Map<String, Long> places = new HashMap<>();
    try (Query query =
        new Query(connection, "SELECT name,rowid FROM main.sqlite_schema WHERE type='table'")) {
      query.forEach(row -> places.put(row.text(0), row.number(1)));
    }
    SchemaEdit.run(
        connection,
        1,
        () -> {
          try (Query text =
                  new Query(connection, "UPDATE main.sqlite_schema SET sql=?2 WHERE rowid=?1");
              Query forget =
                  new Query(connection, "DELETE FROM main.sqlite_sequence WHERE name=?1")) {
            for (Text one : texts) {
              text.bind(1, Objects.requireNonNull(places.get(one.table())))
                  .bind(2, one.sql())
                  .update();
              if (!tables.contains(one.table())) {
                forget.bind(1, one.table()).update();
              }
            }
          }
        });
  }

  /** Drops {@code sqlite_sequence} if no table needs it. SQLite refuses that under its own name. */
  public static void dropUnusedCounters(Connection connection) throws SQLException {
    if (Autoincrement.tables(connection).isEmpty()) {
      SchemaEdit.run(
          connection,
          1,
          () ->
              Statements.execute(
                  connection,
                  "UPDATE main.sqlite_schema SET name='__marmot__unused',tbl_name='__marmot__unused',"
                      + "sql='CREATE TABLE __marmot__unused(name,seq)' WHERE name='sqlite_sequence'"));
      Statements.execute(connection, "DROP TABLE IF EXISTS main.__marmot__unused");
    }
  }
}
