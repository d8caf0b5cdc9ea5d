package dev.marmot.directory;

import java.io.Closeable;
import java.io.File;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.LinkOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The pages of a database at a commit, read beside the application without a SQLite connection. A
 * connection would keep the application from removing its write-ahead log, and so from renaming or
 * replacing the file.
 *
 * <p>It takes no lock unless asked to, because a lock can fail the application's statements. The
 * pages are then valid only if nothing wrote the database file while they were read.
 */
final class DatabaseImage implements FileContent {
  private static final long LOCK_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

  private final FileTree tree;
  private final String path;
  private final List<Closeable> open = new ArrayList<>();
  private final FileChannel file;
  private final long stamp;

  private int pageSize;
  private long length;
  private boolean shared;
  private @Nullable FileLocks locks;
  private @Nullable RollbackJournal journal;
  private @Nullable FileChannel indexFile;
  private @Nullable WalFile wal;
  private long salts;
  private @Nullable WalIndex index;
  private boolean commitPending;

  private WalFile.@Nullable Frames frames;
  private final PagePlaces journaled = new PagePlaces();

  /**
   * What the caller knows already.
   *
   * @param frames those of an earlier image, which this one may extend
   * @param atCommit whether no writer can have changed the file without a journal
   */
  record Known(WalFile.@Nullable Frames frames, boolean atCommit) {
    static final Known NOTHING = new Known(null, false);
  }

  private DatabaseImage(FileTree tree, String path) throws IOException {
    this.tree = tree;
    this.path = path;
    this.stamp = FileStat.of(tree.resolve(path)).stamp();
    this.file = open(path);
  }

  /**
   * @param lock whether to hold a reader's lock on the database, which can fail a writer that does
   *     not wait
   * @throws BusyDatabaseException if its files do not tell what the last commit is
   */
  static DatabaseImage open(FileTree tree, String path, Known known, boolean lock)
      throws IOException {
    DatabaseImage image = new DatabaseImage(tree, path);
    try {
      image.fix(known, lock);
      return image;
    } catch (IOException | RuntimeException e) {
      image.close();
      throw e;
    }
  }

  private FileChannel open(String name) throws IOException {
    return opened(FileChannel.open(tree.resolve(name), LinkOption.NOFOLLOW_LINKS));
  }

  private <T extends Closeable> T opened(T one) {
    open.add(one);
    return one;
  }

  private DatabaseFiles.Header header() throws IOException {
    return DatabaseFiles.Header.read(file).orElseThrow(() -> new BusyDatabaseException(path));
  }

  private void fix(Known known, boolean lock) throws IOException {
    FileLocks database = opened(new FileLocks(tree.resolve(path), false));
    shared = lock && awaitShared(database, FileLocks.Range.SHARED);
    boolean hasJournal = tree.is(path + DatabaseFiles.JOURNAL, FileStat.Type.FILE);
    journal = hasJournal ? readJournal(database).orElse(null) : null;
    pageSize = journal == null ? header().pageSize() : journal.pageSize();
    length = journal == null ? file.size() : journal.pages() * pageSize;
    if (journal == null && tree.is(path + DatabaseFiles.WAL, FileStat.Type.FILE)) {
      WalFile log = new WalFile(open(path + DatabaseFiles.WAL), pageSize);
      wal = log;
      WalIndex live = liveIndex();
      if (live == null) {
        readUnindexed(log);
      } else {
        readIndexed(log, live, known.frames());
      }
    } else if (!hasJournal && !known.atCommit() && !header().usesWal()) {
      locks = database;
      checkNoCommitUnderWay();
    }
  }

  /** Tries without a break, since a busy writer leaves only microseconds between its commits. */
  private static boolean awaitShared(FileLocks locks, FileLocks.Range range) throws IOException {
    long start = System.nanoTime();
    while (!locks.tryShared(range)) {
      if (System.nanoTime() - start > LOCK_NANOS) {
        return false;
      }
    }
    return true;
  }

  /** With journal_mode=MEMORY or OFF, only the writer's lock shows a commit that is half done. */
  private void checkNoCommitUnderWay() throws IOException {
    if (locks != null && locks.isExclusive(FileLocks.Range.SHARED)) {
      throw new BusyDatabaseException(path);
    }
  }

  private Optional<RollbackJournal> readJournal(FileLocks database) throws IOException {
    FileChannel channel = open(path + DatabaseFiles.JOURNAL);
    Optional<String> superJournal = RollbackJournal.superJournal(channel);
    if (superJournal.isPresent() && RollbackJournal.isActive(channel)) {
      // An application in a container knows the directory by another path.
      String name = superJournal.get();
      String sibling =
          FileTree.child(FileTree.parent(path), name.substring(name.lastIndexOf('/') + 1));
      commitPending = true;
      if (!new File(name).exists() && tree.stat(sibling).isEmpty()) {
        if (database.isExclusive(FileLocks.Range.SHARED)) {
          throw new BusyDatabaseException(path); // its writer is about to settle it
        }
        return Optional.empty();
      }
    }
    return RollbackJournal.read(channel);
  }

  private @Nullable WalIndex liveIndex() throws IOException {
    if (!tree.is(path + DatabaseFiles.INDEX, FileStat.Type.FILE)) {
      return null;
    }
    indexFile = open(path + DatabaseFiles.INDEX);
    FileLocks memory = opened(new FileLocks(tree.resolve(path + DatabaseFiles.INDEX), false));
    if (!memory.isShared(FileLocks.Range.CONNECTED)) {
      return null;
    }
    shared = shared && awaitShared(memory, FileLocks.Range.CHECKPOINT);
    return WalIndex.read(indexFile).orElse(null);
  }

  /** The application has crashed, or keeps the index in its own memory. */
  private void readUnindexed(WalFile log) throws IOException {
    salts = log.salts();
    WalFile.Frames committed = log.committed();
    frames = committed;
    length = committed.commits > 0 ? (long) committed.pages * pageSize : file.size();
  }

  /** Frames that a checkpoint has copied are read from the database file. */
  private void readIndexed(WalFile log, WalIndex live, WalFile.@Nullable Frames earlier)
      throws IOException {
    index = live;
    length = live.frames() > 0 ? (long) live.pages() * pageSize : file.size();
    commitPending = log.isAheadOf(live);
    salts = log.salts(); // a new index has none until its first commit

    int copied = Math.min(live.checkpointed(), live.frames());
    WalFile.Frames found =
        earlier != null
                && earlier.salts == live.salts()
                && earlier.after <= copied
                && earlier.last <= live.frames()
            ? earlier
            : new WalFile.Frames(live.salts(), copied);
    log.extend(found, live.frames());
    if (found.last != live.frames()) {
      throw new BusyDatabaseException(path); // the log does not belong to the index any more
    }
    frames = found;
  }

  @Override
  public long length() {
    return length;
  }

  @Override
  public int blockSize() {
    return pageSize;
  }

  @Override
  public void read(long first, ByteBuffer into) throws IOException {
    FileBlocks.fill(file, first * pageSize, into);
    if (journal != null) { // afterwards, because SQLite journals a page before it overwrites it
      journal.readMore(false, (page, offset, content) -> journaled.put(page, offset));
    }
    int page = (int) first + 1;
    for (int at = 0; at + pageSize <= into.limit(); at += pageSize, page++) {
      int frame = frames == null ? 0 : (int) frames.newest.get(page);
      if (journal != null && journaled.get(page) > 0) {
        FileBlocks.fill(journal.file(), journaled.get(page), into.slice(at, pageSize));
      } else if (wal != null && frame > (index == null ? 0 : index.checkpointed())) {
        wal.readPage(frame, into.slice(at, pageSize));
      }
    }
  }

  /** Where it reads pages in the log; null without one. */
  WalFile.@Nullable Frames frames() {
    return frames;
  }

  /** The blocks that it reads in the journal. Ask after the last read. */
  BlockSet journaled() {
    return journaled.blocks();
  }

  /** Identifies the open transaction that follows its commit, as far as a sidecar shows one. */
  Optional<List<Long>> transaction() {
    if (journal != null) {
      return commitPending ? Optional.empty() : Optional.of(List.of((long) journal.nonce()));
    }
    return index()
        .filter(live -> commitPending)
        .map(live -> List.of(salts, live.salts(), (long) live.frames()));
  }

  /** That of the journal that it reads; 0 without one. */
  int journalNonce() {
    return journal == null ? 0 : journal.nonce();
  }

  Optional<WalIndex> index() {
    return Optional.ofNullable(index);
  }

  /** Whether a commit can become visible without a further file system event. */
  boolean isCommitPending() {
    return commitPending;
  }

  /**
   * Whether the events of SQLite's writes leave it valid: locks have kept SQLite from writing, or
   * the journal has all that it wrote. Ask after the last read.
   */
  boolean isProtected() throws IOException {
    return (journal != null && !commitPending) || isLocked();
  }

  private boolean isLocked() throws IOException {
    return shared && (index != null || tree.stat(path + DatabaseFiles.WAL).isEmpty());
  }

  /** False if the pages are known to be invalid. Ask after the last read. */
  boolean isUndisturbed() throws IOException {
    checkNoCommitUnderWay();
    if (journal != null
        && !(journal.isUnchanged()
            && RollbackJournal.nonceOf(open(path + DatabaseFiles.JOURNAL)) == journal.nonce())) {
      return false;
    }
    return isProtected()
        || (isLogUndisturbed() && tree.stat(path).filter(now -> now.stamp() == stamp).isPresent());
  }

  /**
   * The index announces a checkpoint or a restart before its first write, and so before its event.
   */
  private boolean isLogUndisturbed() throws IOException {
    WalIndex before = index;
    if (before == null) {
      return wal == null || wal.salts() == salts;
    }
    return WalIndex.read(Objects.requireNonNull(indexFile))
        .filter(now -> now.salts() == before.salts() && now.attempted() == before.attempted())
        .isPresent();
  }

  @Override
  public void close() throws IOException {
    for (Closeable one : open) {
      one.close();
    }
  }
}
