package dev.marmot.sqlite.file.db;

import java.sql.Connection;
import java.sql.SQLException;

/**
 * Writes {@code sqlite_schema} directly (sqlite.org/pragma.html#pragma_writable_schema). Stateless.
 */
public final class SchemaEdit {
  private SchemaEdit() {}

  /** Statements that write {@code sqlite_schema}. */
  public interface Writes {
    void run() throws SQLException;
  }

  /**
   * Writes, and has SQLite parse the result. In a write transaction, which the caller rolls back
   * after a failure.
   *
   * @param statements added to the schema cookie, so that other connections read the schema again
   */
  public static void run(Connection connection, long statements, Writes writes)
      throws SQLException {
    long cookie = Statements.number(connection, "PRAGMA main.schema_version");
    Statements.execute(connection, "PRAGMA writable_schema=ON");
    try {
      writes.run();
      Statements.execute(connection, "PRAGMA main.schema_version=" + (cookie + statements));
    } finally {
      Statements.execute(connection, "PRAGMA writable_schema=RESET");
    }
    Statements.number(connection, "SELECT count(*) FROM main.sqlite_schema");
  }
}
