package dev.marmot.sqlite.file.document;

import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.file.db.Waiting;
import dev.marmot.sqlite.schema.DatabaseSchema;
import dev.marmot.sqlite.schema.TableSchema;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.stream.Collectors;

/**
 * The table with a hash of each document as it was when it was last logged or applied. Only files
 * with documents have it. Pure functions of a connection.
 *
 * <p>A document is <i>inherited</i> if it is older than its replication, so that other nodes may
 * have another one under its rowid, or none.
 */
public final class HashTable {
  /** Earlier releases take a name that begins so for one of their own. */
  public static final String NAME = "__marmot__document";

  /** The table for a query that has the condition {@code inherited}. */
  public static final String INHERITED = "main." + NAME + " INDEXED BY __marmot__inherited";

  private static final String COLUMNS = "tbl INTEGER, id INTEGER, hash INTEGER, inherited INTEGER";

  private HashTable() {}

  public static boolean exists(Connection connection) throws SQLException {
    return count(
            connection,
            "main.sqlite_schema WHERE name IN ('" + NAME + "','__marmot__inherited')",
            2)
        == 2;
  }

  /** Whether the schema has documents, and the file lacks this table. */
  public static boolean isMissing(Connection connection, DatabaseSchema schema)
      throws SQLException {
    return !schema.documents().isEmpty() && !exists(connection);
  }

  public static void createIfMissing(Connection connection, DatabaseSchema schema)
      throws SQLException {
    if (isMissing(connection, schema)) {
      create(connection);
    }
  }

  /** Changes the schema's version. Every document counts as changed afterwards. */
  public static void create(Connection connection) throws SQLException {
    Statements.execute(
        connection,
        "CREATE TABLE IF NOT EXISTS main.%s(%s, PRIMARY KEY(tbl, id)) WITHOUT ROWID"
            .formatted(NAME, COLUMNS));
    Statements.execute(
        connection,
        "CREATE INDEX IF NOT EXISTS main.__marmot__inherited ON %s(tbl, id) WHERE inherited"
            .formatted(NAME));
  }

  /**
   * Creates it with the hashes of some tables, which are read without a lock. The known schema
   * stays the known one. Outside a transaction.
   */
  public static void create(Connection connection, List<TableSchema> tables, boolean inherited)
      throws SQLException {
    Statements.execute(connection, "CREATE TEMP TABLE __marmot__first(" + COLUMNS + ")");
    Statements.execute(connection, "BEGIN");
    try (Query add = new Query(connection, "INSERT INTO temp.__marmot__first VALUES(?,?,?,?)")) {
      for (TableSchema table : tables) {
        var unused = add.bind(1, table.id()).bind(4, inherited ? 1 : 0);
        try (DocumentScan scan = new DocumentScan(connection, table)) {
          scan.forEach(
              Long.MIN_VALUE,
              Long.MAX_VALUE,
              (rowid, hash) -> add.bind(2, rowid).bind(3, hash).update() > 0);
        }
      }
      Statements.execute(connection, "COMMIT");
    } finally {
      Waiting.undo(connection);
    }
    var unused = Waiting.immediately(connection, "hash the documents", () -> fill(connection));
    Statements.execute(connection, "DROP TABLE temp.__marmot__first");
  }

  private static boolean fill(Connection connection) throws SQLException {
    long before = Statements.number(connection, "PRAGMA main.schema_version");
    create(connection);
    long statements = Statements.number(connection, "PRAGMA main.schema_version") - before;
    Statements.execute(
        connection,
        "UPDATE main.__marmot_schema SET cookie=cookie+%d WHERE cookie>=%d"
            .formatted(statements, Integer.MIN_VALUE));
    Statements.execute(
        connection, "INSERT OR IGNORE INTO main." + NAME + " SELECT * FROM temp.__marmot__first");
    return true;
  }

  /** Whether it has a hash for the table of this number. */
  public static boolean hasAny(Connection connection, long table) throws SQLException {
    return exists(connection) && count(connection, "main." + NAME + " WHERE tbl=" + table, 1) > 0;
  }

  public static boolean hasInherited(Connection connection, long table) throws SQLException {
    return exists(connection)
        && count(connection, INHERITED + " WHERE inherited AND tbl=" + table, 1) > 0;
  }

  /** The table of this number is gone, or triggers write it from now on. */
  public static void forget(Connection connection, long table) throws SQLException {
    if (exists(connection)) {
      Statements.execute(connection, "DELETE FROM main." + NAME + " WHERE tbl=" + table);
    }
  }

  /**
   * Where schemas are changed by hand, the documents of a dropped table are not deleted on the
   * other nodes, not even when it is created again. Outside a transaction.
   */
  public static void forgetOthers(Connection connection, DatabaseSchema schema)
      throws SQLException {
    String others =
        schema.documents().values().stream()
            .map(table -> Long.toString(table.id()))
            .collect(Collectors.joining(",", "main." + NAME + " WHERE tbl NOT IN (", ")"));
    if (exists(connection) && count(connection, others, 1) > 0) {
      try (Query delete = new Query(connection, "DELETE FROM " + others)) {
        Waiting.untilUnlocked(delete::update, "forget the documents of a dropped table");
      }
    }
  }

  /** The change log has lost rows, so every document that replicates counts as changed. */
  public static void invalidate(Connection connection) throws SQLException {
    if (exists(connection)) {
      Statements.execute(connection, "UPDATE main." + NAME + " SET hash=0 WHERE NOT inherited");
    }
  }

  /** Keeps a copy of another node's file from sending what that node's application wrote. */
  public static void inheritChanged(Connection connection, DatabaseSchema schema)
      throws SQLException {
    if (exists(connection)) {
      for (TableSchema table : schema.documents().values()) {
        try (DocumentHashes hashes = new DocumentHashes(connection, table)) {
          hashes.inheritChanged();
        }
      }
    }
  }

  private static long count(Connection connection, String rows, int most) throws SQLException {
    return Statements.number(
        connection, "SELECT count(*) FROM (SELECT 1 FROM " + rows + " LIMIT " + most + ")");
  }
}
