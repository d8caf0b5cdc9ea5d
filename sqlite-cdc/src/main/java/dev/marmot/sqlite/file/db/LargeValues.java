package dev.marmot.sqlite.file.db;

import dev.marmot.sqlite.SqliteValue;
import java.sql.SQLException;

/** What a reader of rows makes of a large value. */
@FunctionalInterface
public interface LargeValues {
  /** Keeps no bytes. */
  LargeValues DIGESTS = Slices::digest;

  /** For rows that are only compared, which is quicker without digests. */
  LargeValues COMPARED =
      new LargeValues() {
        @Override
        public SqliteValue read(Slices value) throws SQLException {
          return value.digest();
        }

        @Override
        public LargeValues forRow(long bytes) {
          return bytes > ValueBytes.MAX_ROW_BYTES ? this : IN_MEMORY;
        }
      };

  /** For a store without {@link ValueFiles}. */
  LargeValues IN_MEMORY = Slices::inMemory;

  SqliteValue read(Slices value) throws SQLException;

  /** The same for the values of a row of this size. */
  default LargeValues forRow(long bytes) {
    return this;
  }
}
