package dev.marmot.sqlite.file.ddl.state;

import dev.marmot.sqlite.OrderedSchema;
import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.db.Statements;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;

/**
 * Which schema changes were ordered, for people: the same on every node, but for the time. Pure
 * functions of a connection.
 */
public final class SchemaHistory {
  /** So many are kept, the newest. */
  public static final int MOST = 1_000;

  private SchemaHistory() {}

  /**
   * An ordered schema change. Immutable.
   *
   * @param origin node whose application made it
   * @param timeMillis when this node did it, or the one whose snapshot told it, since 1970
   * @param change what it did, in words
   */
  public record Made(long position, int origin, long timeMillis, String change) {}

  /** The newest, oldest of them first. */
  public static List<Made> newest(Connection connection, int limit) throws SQLException {
    List<Made> found = new ArrayList<>();
    try (Query query =
        new Query(
            connection,
            "SELECT position,origin,time,change FROM (SELECT * FROM main.__marmot_schema_history"
                + " ORDER BY id DESC LIMIT ?1) ORDER BY id")) {
      query
          .bind(1, limit)
          .forEach(
              row ->
                  found.add(
                      new Made(row.number(0), (int) row.number(1), row.number(2), row.text(3))));
    }
    return found;
  }

  /** Notes one. In the transaction that makes it. */
  public static void add(
      Connection connection, InstantSource clock, OrderedSchema by, String change)
      throws SQLException {
    add(connection, List.of(new Made(by.position(), by.origin(), clock.millis(), change)));
    Statements.execute(
        connection,
        "DELETE FROM main.__marmot_schema_history WHERE id<="
            + "(SELECT max(id) FROM main.__marmot_schema_history)-"
            + MOST);
  }

  /** Takes over what a snapshot tells, which is more. In a transaction. */
  public static void replace(Connection connection, List<Made> theirs) throws SQLException {
    Statements.execute(connection, "DELETE FROM main.__marmot_schema_history");
    add(connection, theirs);
  }

  private static void add(Connection connection, List<Made> changes) throws SQLException {
    try (Query add =
        new Query(
            connection,
            "INSERT INTO main.__marmot_schema_history(position,origin,time,change)"
                + " VALUES(?1,?2,?3,?4)")) {
      for (Made made : changes) {
        add.bind(1, made.position()).bind(2, made.origin()).bind(3, made.timeMillis());
        add.bind(4, made.change()).update();
      }
    }
  }
}
