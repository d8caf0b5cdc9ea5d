package dev.marmot.sqlite.migration.capture;

import dev.marmot.sqlite.file.db.RestartGuard;
import dev.marmot.sqlite.file.db.Statements;
import java.sql.SQLException;
import java.time.Duration;

/**
 * Decides when the read snapshot is released so that Litestream can restart the write-ahead log.
 * Confined to the pin's lock.
 *
 * <p>Litestream's reader blocks all checkpoints but its own. From 1,000 frames on it runs one each
 * second, and at once commits one frame, which restarts the log if no other reader uses it.
 * Otherwise it ships that frame and tries again, without end.
 */
final class LitestreamRestart {
  private static final long THRESHOLD_FRAMES = 1_000;
  private static final Duration WAIT = Duration.ofMillis(1_500);

  private final RestartGuard guard;
  private long idleAt = -1;
  private long triedAt;
  private boolean waiting;
  private long deadline;

  LitestreamRestart(RestartGuard guard) {
    this.guard = guard;
  }

  /** The file is idle. Begins to wait if its only change was a frame that may be Litestream's. */
  void idle(PinnedReader reader) throws SQLException {
    long frames = reader.frames();
    triedAt = frames < triedAt ? 0 : triedAt;
    boolean oneMore = frames == idleAt + 1;
    idleAt = frames;
    // The guard may miss its moment. But a third reader would make each attempt fail.
    long from = reader.copiedFrames() >= triedAt ? 0 : triedAt;
    if (oneMore
        && frames - from >= THRESHOLD_FRAMES
        && Statements.number(
                reader.connection(),
                "SELECT count(*) FROM main.sqlite_schema WHERE name='_litestream_seq'")
            > 0) {
      triedAt = frames;
      waiting = true;
      deadline = System.nanoTime() + WAIT.toNanos();
      guard.allowRestart(WAIT);
    }
  }

  /** Whether no snapshot is to be held now. The next commit ends the wait. */
  boolean isAwaited(PinnedReader reader) throws SQLException {
    waiting = waiting && System.nanoTime() - deadline < 0 && reader.frames() == triedAt;
    return waiting;
  }
}
