package dev.marmot.directory;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import java.io.Closeable;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.EnumSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Collects the pages of a write-ahead log before SQLite restarts or deletes it. Guarded like its
 * {@link PageTracker}.
 */
final class WalTracker implements Closeable {
  private final HeldSidecar log;
  private final HeldSidecar index;
  private final int pageSize;
  private final BlockSet changed;
  private final Set<DirectoryRule> leftOut;

  /** What has happened since the log was last found to have only grown. */
  private final Set<Doubt> doubts = EnumSet.noneOf(Doubt.class);

  private @Nullable FileLocks connections;

  /** All frames up to this index are collected. */
  private WalIndex read = WalIndex.NEW;

  /** The batches that can still have events from before the log was opened. */
  private int doubtfulBatches;

  /** The batches that can still have the writes of a checkpoint that the index has shown. */
  private int checkpointBatches;

  /** The same for events from before a restart was found. */
  private int restartBatches;

  private boolean databaseWritten;

  /** Whether the log may have frames, which a new index would not count. */
  private boolean logUsed;

  private enum Doubt {
    /** Only after a checkpoint can SQLite overwrite frames. */
    CHECKPOINT,
    /** SQLite may have begun a new index, whose count of commits starts again. */
    NEW_INDEX,
    /** The log has restarted, or is new. */
    RESTART,
    /** The frames have other commits than the index has counted. */
    MISCOUNT
  }

  WalTracker(Path database, int pageSize, BlockSet changed, Set<DirectoryRule> leftOut) {
    this.log = new HeldSidecar(Path.of(database + DatabaseFiles.WAL));
    this.index = new HeldSidecar(Path.of(database + DatabaseFiles.INDEX));
    this.pageSize = pageSize;
    this.changed = changed;
    this.leftOut = leftOut;
  }

  /** The file that was opened may be this one, in place of the one that was written. */
  void created() {
    if (doubtfulBatches > 0) {
      changed.addFrom(0);
    }
  }

  /** Call when the tracking begins. */
  void begin() throws IOException {
    open();
    logUsed = log.file() != null;
  }

  void written() throws IOException {
    logUsed = true;
    open();
  }

  private void open() throws IOException {
    if (log.file() == null && log.open() != null) {
      doubtfulBatches = Inotify.BATCHES;
    }
    if (log.file() != null && connections == null && index.open() != null) {
      connections = new FileLocks(index.path(), false);
      doubtfulBatches = Inotify.BATCHES;
    }
  }

  /** The first connection truncates the index, also one that a process has left behind. */
  void indexWritten() {
    if (doubts.contains(Doubt.CHECKPOINT)
        || (logUsed && !leftOut.contains(DirectoryRule.COUNT_BY_ONE_INDEX))) {
      doubts.add(Doubt.NEW_INDEX);
    }
  }

  /** The last connection does that just before it deletes the log. */
  void indexDeleted() throws IOException {
    collect(true);
    closeIndex();
  }

  void databaseWritten() {
    if (log.file() == null) {
      changed.addFrom(0);
    } else {
      databaseWritten = true;
      doubts.add(Doubt.CHECKPOINT);
    }
  }

  void deleted() throws IOException {
    flush();
    close();
  }

  /** Returns whether it needs the end of the next batch too. */
  boolean batchEnded() throws IOException {
    if (collect(false) && restartBatches == 0) {
      doubts.clear();
    }
    restartBatches = Math.max(0, restartBatches - 1);
    doubtfulBatches = Math.max(0, doubtfulBatches - 1);
    return doubtfulBatches > 0 || (connections != null && doubts.contains(Doubt.RESTART));
  }

  /** Collects all commits so far, also without an index. */
  void flush() throws IOException {
    FileChannel file = log.file();
    if (file == null || collect(false)) {
      return;
    }
    WalFile wal = new WalFile(file, pageSize);
    long salts = wal.salts();
    add(wal.frames(salts, salts == read.salts() ? read.frames() : 0, Integer.MAX_VALUE));
    if (databaseWritten) {
      changed.addFrom(0);
      databaseWritten = false;
    }
  }

  /** Returns false unless the log has an index that SQLite keeps up to date. */
  @CanIgnoreReturnValue
  private boolean collect(boolean indexDeleted) throws IOException {
    FileChannel file = log.file();
    FileChannel memory = index.file();
    judge();
    if (file == null
        || memory == null
        || connections == null
        || !(indexDeleted || connections.isShared(FileLocks.Range.CONNECTED))) {
      return false;
    }
    WalIndex live = WalIndex.read(memory).orElse(null);
    if (live == null) {
      return false;
    }
    checkCheckpoint(live);
    WalFile wal = new WalFile(file, pageSize);
    boolean grown = live.salts() == read.salts() && live.salts() != 0;
    int commits =
        grown || read.salts() == 0
            ? 0
            : add(wal.frames(read.salts(), read.frames(), Integer.MAX_VALUE)).commits;
    WalFile.Frames recent = add(wal.frames(live.salts(), grown ? read.frames() : 0, live.frames()));
    if (recent.last != live.frames()) {
      changed.addFrom(0);
    } else if (!grown) {
      doubts.add(Doubt.RESTART);
      restartBatches = 1;
      // A killed writer's commit frame, which no index counts, could make up for a skipped log.
      int found = (live.follows(read) ? commits : 0) + recent.commits;
      if (found != live.commits() - read.commits()) {
        doubts.add(Doubt.MISCOUNT);
      }
    }
    read = live;
    judge();
    return true;
  }

  /** A write to the database that no checkpoint accounts for is not SQLite's. */
  private void checkCheckpoint(WalIndex live) {
    boolean idle =
        live.salts() == read.salts()
            && live.attempted() == read.attempted()
            && read.attempted() == read.checkpointed();
    checkpointBatches = idle ? Math.max(0, checkpointBatches - 1) : Inotify.BATCHES + 1;
    if (databaseWritten && checkpointBatches == 0) {
      changed.addFrom(0);
    }
    databaseWritten = false;
  }

  private void judge() {
    boolean lost =
        doubts.contains(Doubt.CHECKPOINT)
            && (doubts.contains(Doubt.MISCOUNT)
                || (doubts.contains(Doubt.RESTART) && doubts.contains(Doubt.NEW_INDEX)));
    if (lost && !leftOut.contains(DirectoryRule.COUNT_COMMITS)) {
      changed.addFrom(0);
      doubts.clear();
    }
  }

  @CanIgnoreReturnValue
  private WalFile.Frames add(WalFile.Frames frames) {
    changed.addAll(frames.newest.blocks());
    changed.addFrom(frames.fewestPages); // a free page can return without a frame
    return frames;
  }

  private void closeIndex() throws IOException {
    if (connections != null) {
      connections.close();
      connections = null;
    }
    index.close();
  }

  @Override
  public void close() throws IOException {
    read = WalIndex.NEW;
    logUsed = false;
    doubts.clear();
    try (log) {
      closeIndex();
    }
  }
}
