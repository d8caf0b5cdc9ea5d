package dev.marmot.sqlite.file.content;

import dev.marmot.sqlite.file.db.ImmutableFile;
import dev.marmot.sqlite.schema.DatabaseSchema;
import dev.marmot.sqlite.schema.SchemaReader;
import dev.marmot.sqlite.schema.TablePatterns;
import dev.marmot.sqlite.schema.TableSchema;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Map;
import java.util.TreeMap;

/**
 * The {@link TableHash} of all replicated tables of a file as text, to compare files by: number of
 * rows, colon, hash. Pure functions.
 */
public final class DatabaseDigest {
  private DatabaseDigest() {}

  /** Digests by table name. The connection is in a read transaction, so that all fit together. */
  public static Map<String, String> of(Connection connection, DatabaseSchema schema)
      throws SQLException {
    Map<String, String> digests = new TreeMap<>();
    for (TableSchema table : schema.tables().values()) {
      digests.put(table.name(), of(connection, table));
    }
    return digests;
  }

  /** Digests of a file that nobody writes to. */
  public static Map<String, String> ofFile(Path file, TablePatterns excluded) throws SQLException {
    try (Connection connection = ImmutableFile.connect(file.toAbsolutePath())) {
      return of(connection, new SchemaReader(excluded).read(connection));
    }
  }

  /** Digests of all tables that would replicate, at one moment. The connection is in none. */
  public static Map<String, String> of(Connection connection) throws SQLException {
    try (Statement statement = connection.createStatement()) {
      statement.execute("BEGIN");
      try {
        return of(connection, new SchemaReader().read(connection));
      } finally {
        statement.execute("ROLLBACK");
      }
    }
  }

  private static String of(Connection connection, TableSchema table) throws SQLException {
    try (TableScan scan = new TableScan(connection, table)) {
      TableHash all = scan.hash(_ -> true);
      return all.rows() + ":" + all.hash();
    }
  }
}
