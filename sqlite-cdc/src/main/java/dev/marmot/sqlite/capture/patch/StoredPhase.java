package dev.marmot.sqlite.capture.patch;

import dev.marmot.sqlite.MergePhase;
import dev.marmot.sqlite.file.bookkeeping.Bookkeeping;
import dev.marmot.sqlite.file.bookkeeping.StoreOptions;
import dev.marmot.sqlite.file.db.Statements;
import java.sql.Connection;
import java.sql.SQLException;

/**
 * Reads the {@link MergePhase} of a file, a mirror or a snapshot. Pure functions of a connection.
 */
public final class StoredPhase {
  private StoredPhase() {}

  public static MergePhase load(Connection file) throws SQLException {
    return Statements.text(
            file, "SELECT value FROM main.__marmot_meta WHERE key='" + MergePhase.KEY + "'")
        .map(MergePhase::parse)
        .orElse(MergePhase.NONE);
  }

  /** See {@link MergePhase#needsMirror}. */
  public static boolean needsMirror(Connection file, StoreOptions options) throws SQLException {
    return load(file).needsMirror(Bookkeeping.load(file).writers().hasOneWriter());
  }
}
