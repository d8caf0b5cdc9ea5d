package dev.marmot.sqlite.file.values;

import dev.marmot.sqlite.SqliteValue;
import java.sql.SQLException;

/** What a reader of rows makes of a large value. */
@FunctionalInterface
public interface LargeValues {
  /** For rows that are only compared. */
  LargeValues COMPARED = Slices::digest;

  /** For a store without {@link ValueFiles}. */
  LargeValues IN_MEMORY = Slices::inMemory;

  SqliteValue read(Slices value) throws SQLException;
}
