package dev.marmot.directory;

import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Learns from the order of the events on a database and its sidecars which pages may have changed.
 * Whatever it cannot account for stands for all pages. Guarded by the lock of {@link Inotify}.
 *
 * <p>A journal or log is opened at its first event, and can then be read after SQLite has deleted
 * it.
 */
final class PageTracker implements Inotify.Observer {
  private static final Logger log = LoggerFactory.getLogger(PageTracker.class);

  /** Below this size, comparing all pages costs less than reading each event at once. */
  static final long URGENT_BYTES = 1 << 20;

  private final Path path;
  private final int pageSize;
  private final Set<DirectoryRule> leftOut;
  private final BlockSet changed = BlockSet.from(0);
  private JournalTracker journal;
  private WalTracker wal;
  private boolean following;
  private boolean written;
  private boolean urgent;

  /** The database's time of modification after the last {@link #take}. */
  private long modified;

  private interface Step {
    void run() throws IOException;
  }

  PageTracker(Path path, int pageSize, Set<DirectoryRule> leftOut) {
    this.path = path;
    this.pageSize = pageSize;
    this.leftOut = leftOut;
    reset();
  }

  private void reset() {
    journal = new JournalTracker(Path.of(path + DatabaseFiles.JOURNAL), changed, leftOut);
    wal = new WalTracker(path, pageSize, changed, leftOut);
  }

  int pageSize() {
    return pageSize;
  }

  @Override
  public boolean isUrgent() {
    return urgent;
  }

  @Override
  public void event(String suffix, int kind) {
    written |= kind == Inotify.MODIFIED;
    if (kind == Inotify.MODIFIED) {
      follow(() -> written(suffix));
    } else if (kind == Inotify.CREATED && !suffix.isEmpty()) {
      follow(() -> created(suffix));
    } else if (kind == Inotify.DELETED && !suffix.isEmpty()) {
      follow(() -> deleted(suffix));
    } else if ((kind & Inotify.NAMED) != 0) {
      close();
    }
  }

  private void written(String suffix) throws IOException {
    switch (suffix) {
      case DatabaseFiles.JOURNAL -> journal.written();
      case DatabaseFiles.WAL -> wal.written();
      case DatabaseFiles.INDEX -> wal.indexWritten();
      default -> {
        if (journal.hasTransaction()) {
          journal.databaseWritten();
        } else if (!leftOut.contains(DirectoryRule.ACCOUNT_FOR_WRITES)) {
          wal.databaseWritten();
        }
      }
    }
  }

  private void created(String suffix) {
    if (suffix.equals(DatabaseFiles.JOURNAL)) {
      journal.created();
    } else {
      wal.created();
    }
  }

  private void deleted(String suffix) throws IOException {
    switch (suffix) {
      case DatabaseFiles.JOURNAL -> journal.deleted();
      case DatabaseFiles.WAL -> wal.deleted();
      default -> wal.indexDeleted();
    }
  }

  @Override
  public boolean batchEnded() {
    boolean[] again = {false};
    follow(
        () -> {
          again[0] = journal.batchEnded();
          again[0] |= wal.batchEnded();
        });
    return again[0];
  }

  /** Moves the pages of all commits so far to a set. */
  void take(BlockSet into) {
    if (!following) {
      following = true;
      follow(journal::written);
      follow(wal::begin);
    }
    follow(
        () -> {
          FileStat stat = FileStat.of(path);
          // Writes through another name or a mapping raise no event here.
          if (stat.links() > 1 || (!written && stat.modified() != modified)) {
            changed.addFrom(0);
          }
          modified = stat.modified();
          urgent = stat.length() >= URGENT_BYTES;
        });
    copy(into);
    written = false;
    if (following) {
      changed.clear();
    }
  }

  /** The same, but the next call has them again. */
  void copy(BlockSet into) {
    journal.flush();
    follow(wal::flush);
    into.addAll(changed);
  }

  /** Whether any page may have changed. */
  boolean isLost() {
    return changed.isAll();
  }

  private void follow(Step step) {
    try {
      if (following) {
        step.run();
      }
    } catch (IOException e) {
      log.atDebug().setCause(e).log("a sidecar cannot be read, so all pages are compared");
      close();
    }
  }

  /** Ignores all events until the next {@link #take}. */
  @Override
  public void close() {
    following = false;
    changed.addFrom(0);
    Closeable first = journal;
    Closeable second = wal;
    try (first;
        second) {
      reset();
    } catch (IOException e) {
      log.atWarn().setCause(e).log("cannot close a sidecar");
    }
  }
}
