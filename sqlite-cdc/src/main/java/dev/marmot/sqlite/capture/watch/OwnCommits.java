package dev.marmot.sqlite.capture.watch;

import dev.marmot.sqlite.file.bookkeeping.BookkeepingMemory;
import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.db.Waiting;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.OptionalLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Commits the apply transactions so that those which leave nothing to capture wake no thread.
 * Confined to the applier thread.
 *
 * <p>A connection's {@code data_version} changes only with the commits of other connections
 * (sqlite.org/pragma.html#pragma_data_version). If that of the write connection is the same before
 * and after, the watch has seen no commit in between but this one.
 */
public final class OwnCommits {
  private static final Logger log = LoggerFactory.getLogger(OwnCommits.class);

  private final CommitCheck watch;
  private final BookkeepingMemory memory;
  private final Query dataVersion;
  private final Query cookie;
  private final Query newestSeq;

  /** The statements are closed with the write connection. */
  OwnCommits(Connection write, CommitCheck watch, BookkeepingMemory memory) throws SQLException {
    this.watch = watch;
    this.memory = memory;
    this.dataVersion = new Query(write, "PRAGMA main.data_version");
    this.cookie = new Query(write, "PRAGMA main.schema_version");
    this.newestSeq = new Query(write, "SELECT max(seq) FROM main.__marmot_change_log");
  }

  /**
   * Call with the write lock, when only the commit is left.
   *
   * @param foundSeq newest change log row when the transaction began; negative in a schema change
   */
  public int commit(long foundSeq, Waiting.Action<Integer> commit) throws SQLException {
    long newest = newestSeq.number(0);
    if (newest != foundSeq) {
      memory.commitEnds().forgetBefore(newest); // its rows may belong to any earlier transaction
    }
    OptionalLong before =
        memory.wasChecked(newest, cookie.number(0)) && watch.hasSeenAll()
            ? OptionalLong.of(dataVersion.number(0))
            : OptionalLong.empty();
    watch.beginOwnCommit();
    try {
      int result = commit.run();
      before.ifPresent(this::hide);
      return result;
    } finally {
      watch.endOwnCommit();
    }
  }

  /** The same for a transaction that has changed no row. */
  public int commitNothing(Waiting.Action<Integer> commit) throws SQLException {
    return commit(newestSeq.number(0), commit);
  }

  private void hide(long before) {
    try {
      watch.skipIf(() -> dataVersion.number(0) == before);
    } catch (SQLException e) {
      log.atDebug().setCause(e).log("own commit not recognised"); // it counts as the application's
    }
  }
}
