package dev.marmot.sqlite.apply.snapshot;

import dev.marmot.sqlite.file.db.SqliteReplicationException;
import java.io.IOException;
import java.nio.file.Path;

/**
 * A snapshot whose tables are those of the live file: the received one, or a copy of it with the
 * schema changes of the live file that are not ordered yet. Confined to one thread.
 */
public final class FittingSnapshot implements AutoCloseable {
  private final SqliteSnapshot snapshot;
  private final boolean copied;

  private FittingSnapshot(SqliteSnapshot snapshot, boolean copied) {
    this.snapshot = snapshot;
    this.copied = copied;
  }

  static FittingSnapshot received(SqliteSnapshot snapshot) {
    return new FittingSnapshot(snapshot, false);
  }

  static FittingSnapshot copy(Path file, SqliteSnapshot of) {
    return new FittingSnapshot(new SqliteSnapshot(file, of.state()), true);
  }

  public SqliteSnapshot file() {
    return snapshot;
  }

  /** Deletes the copy, if it is one. */
  @Override
  public void close() {
    if (copied) {
      try {
        StagedReplica.delete(snapshot.path());
      } catch (IOException e) {
        throw new SqliteReplicationException(
            "cannot delete the copy "
                + snapshot.path()
                + ": "
                + e.getMessage()
                + "; delete it by hand",
            e);
      }
    }
  }
}
