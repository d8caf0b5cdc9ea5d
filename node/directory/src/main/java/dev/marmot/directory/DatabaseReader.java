package dev.marmot.directory;

import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.NoSuchFileException;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Decides which pages of one database the primary compares with the manifest.
 *
 * <p>Invariant: the manifest has each page of the last commit, except for those that are stale
 * here, that its {@link PageTracker} has collected, or that were read from a log which is gone.
 * That also holds after a read that a write has made void, so the next one is short.
 */
final class DatabaseReader {
  private final ReplicaParts parts;
  private final FileTree tree;
  private final Inotify inotify;
  private final String path;

  /** Empty if the events of this path cannot be followed. */
  private final Optional<Inotify.Name> name;

  private final PageTracker tracker;
  private BlockSet stale = BlockSet.from(0);
  private WalFile.@Nullable Frames frames;
  private @Nullable Reading unchecked;

  /** The reading whose pages the manifest has. */
  private @Nullable Reading valid;

  private boolean commitPending;
  private int fullReadsInARow;

  /** Puts the pages that differ into the cut. */
  @FunctionalInterface
  interface Comparison {
    void run(DatabaseImage image, BlockSet blocks) throws IOException;
  }

  /**
   * @param voidedBy the events that make it void
   * @param stamp of a file that held the pages alone
   * @param header of a file whose next commit must change it
   */
  private record Reading(
      Predicate<TreeWatcher.Events> voidedBy,
      boolean partial,
      long stamp,
      Optional<List<Long>> transaction,
      Optional<DatabaseFiles.Header> header) {}

  DatabaseReader(ReplicaParts parts, String path, int pageSize) {
    this.parts = parts;
    this.tree = parts.tree();
    this.inotify = parts.watcher().inotify();
    this.path = path;
    this.name =
        parts
            .watcher()
            .nameOf(path)
            .filter(any -> LongPaths.fits(tree.root().resolve(path + DatabaseFiles.JOURNAL)));
    this.tracker = new PageTracker(tree.root().resolve(path), pageSize, parts.options().leftOut());
    name.ifPresent(it -> inotify.observe(it, tracker));
  }

  int pageSize() {
    return tracker.pageSize();
  }

  /** Spares a new primary the first full read of a file whose stamp vouches for it. */
  void beginAt(long stamp) throws IOException {
    takeChanges();
    Optional<DatabaseFiles.Header> header = unlockedHeader();
    if (!DatabaseFiles.hasSidecarPages(tree, path)
        && FileStat.of(tree.resolve(path)).stamp() == stamp) {
      stale = new BlockSet();
      valid = new Reading(events -> false, false, stamp, Optional.empty(), header);
    }
  }

  private void takeChanges() {
    if (name.isEmpty()) {
      distrust();
    } else {
      inotify.use(tracker, () -> tracker.take(stale));
    }
  }

  /** The pages that the next read will compare. */
  BlockSet expectedPages() {
    BlockSet pages = new BlockSet();
    pages.addAll(stale);
    inotify.use(tracker, () -> tracker.copy(pages));
    return pages;
  }

  /** Closes its sidecars, and has the next read compare all pages. */
  void stopTracking() {
    inotify.use(tracker, tracker::close);
  }

  /** Has the next read compare all pages. */
  void distrust() {
    stale.addFrom(0);
  }

  /**
   * Returns false if the pages are known to be invalid. Otherwise {@link #check} decides.
   *
   * @param stamp vouches for the file afterwards
   */
  boolean read(long stamp, boolean lock, Comparison comparison) throws IOException {
    takeChanges();
    DatabaseImage.Known known =
        new DatabaseImage.Known(frames, !stale.isAll() && stamp != FileStat.UNVERIFIED);
    try (DatabaseImage image = DatabaseImage.open(tree, path, known, lock)) {
      boolean partial = !stale.isAll();
      // These commits may be later than the image, so the tracker keeps their pages.
      inotify.use(tracker, () -> tracker.copy(stale));
      if (image.blockSize() != pageSize()) {
        distrust(); // a VACUUM is changing it
      }
      if (partial && stale.isAll()) {
        return false; // so that one full read covers that too
      }
      if (frames != null && !frames.equals(image.frames())) {
        stale.addAll(frames.newest.blocks());
      }
      frames = image.frames();
      valid = null;
      unchecked = null;
      comparison.run(image, stale);
      stale = image.blockSize() == pageSize() ? image.journaled() : stale;
      (partial ? parts.counts().partialReads : parts.counts().fullReads).increment();
      fullReadsInARow =
          partial || image.length() < PathReader.LARGE_BYTES ? 0 : fullReadsInARow + 1;
      commitPending = image.isCommitPending();
      Optional<DatabaseFiles.Header> header =
          frames == null && !commitPending && image.transaction().isEmpty()
              ? unlockedHeader()
              : Optional.empty();
      if (image.isUndisturbed()) {
        unchecked = new Reading(voidedBy(image), partial, stamp, image.transaction(), header);
      }
      return unchecked != null;
    }
  }

  /** With an index, the frames that are appended meanwhile do not matter. */
  private Predicate<TreeWatcher.Events> voidedBy(DatabaseImage image) throws IOException {
    boolean exposed = !image.isProtected();
    if (image.index().isPresent()) {
      return events -> events.wrote(path + DatabaseFiles.INDEX) || (exposed && events.wrote(path));
    }
    return events ->
        exposed
            && (events.wrote(path)
                || events.has(path + DatabaseFiles.WAL, Inotify.MODIFIED)
                || events.has(path + DatabaseFiles.JOURNAL, Inotify.MODIFIED));
  }

  /** A connection that keeps its exclusive lock counts only its first commit in the header. */
  private Optional<DatabaseFiles.Header> unlockedHeader() throws IOException {
    Optional<DatabaseFiles.Header> header =
        DatabaseFiles.header(tree, path).filter(it -> !it.usesWal());
    return header.isEmpty() || isLocked(FileLocks.Range.SHARED) ? Optional.empty() : header;
  }

  private boolean isLocked(FileLocks.Range range) throws IOException {
    try (FileLocks locks = new FileLocks(tree.resolve(path), false)) {
      return locks.isExclusive(range);
    }
  }

  /** Whether the last read is valid, given the events since before it. */
  boolean check(TreeWatcher.Events events) {
    Reading reading = unchecked;
    unchecked = null;
    if (reading != null && !reading.voidedBy().test(events)) {
      inotify.use(tracker, () -> valid = reading.partial() && tracker.isLost() ? null : reading);
    }
    return valid != null;
  }

  /** Whether a transaction is open, and the manifest has the commit before it. */
  boolean awaitsCommit() throws IOException {
    Reading last = valid;
    try {
      if (last != null && last.transaction().isPresent()) {
        try (DatabaseImage now =
            DatabaseImage.open(tree, path, new DatabaseImage.Known(frames, false), false)) {
          return now.transaction().equals(last.transaction());
        }
      }
      // SQLite writes the first page only to commit, and before the others.
      return last != null
          && last.header().isPresent()
          && isLocked(FileLocks.Range.RESERVED)
          && last.header().equals(DatabaseFiles.header(tree, path));
    } catch (BusyDatabaseException | NoSuchFileException | AccessDeniedException e) {
      return false; // reading it reports that
    }
  }

  /** Whether the last valid read has compared only some pages. */
  boolean wasPartial() {
    return valid != null && valid.partial();
  }

  boolean hasStamp(long stamp) {
    return valid != null && valid.stamp() == stamp;
  }

  /** Whether a commit can become visible without an event. */
  boolean isCommitPending() {
    return commitPending;
  }

  int fullReadsInARow() {
    return fullReadsInARow;
  }

  void close() {
    name.ifPresent(it -> inotify.forget(it, tracker));
  }
}
