package dev.marmot.sqlite.adoption;

import dev.marmot.sqlite.migration.FileSchema;
import java.sql.SQLException;

/** The rest of the transaction that changes a file's schema. */
public interface MigrationRows {
  /**
   * Writes it, commits, and calls {@link MigrationWatch#settledAfterOwnWrite}.
   *
   * @param before the schema that the file had
   */
  void commit(FileSchema before) throws SQLException;
}
