package dev.marmot.directory;

import java.io.Closeable;
import java.io.File;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.LinkOption;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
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

  /** The frames after {@link #older} that are not in the database file, by page. */
  private Map<Integer, Integer> frames = Map.of();

  /** The frames up to this one are indexed only if a page is not in a later one. */
  private int older;

  private @Nullable BitSet changed;

  private DatabaseImage(FileTree tree, String path) throws IOException {
    this.tree = tree;
    this.path = path;
    this.stamp = FileStat.of(tree.resolve(path)).stamp();
    this.file = open(path);
  }

  /**
   * @param since the index of an earlier image, if the {@code -shm} file is still the same
   * @param lock whether to hold a reader's lock on the database, which can fail a writer that does
   *     not wait
   * @throws BusyDatabaseException if its files do not tell what the last commit is
   */
  static DatabaseImage open(FileTree tree, String path, Optional<WalIndex> since, boolean lock)
      throws IOException {
    DatabaseImage image = new DatabaseImage(tree, path);
    try {
      image.fix(since, lock);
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

  private void fix(Optional<WalIndex> since, boolean lock) throws IOException {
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
        readIndexed(log, live, since);
      }
    } else if (!hasJournal && !header().usesWal()) {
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
    frames = committed.newest;
    length = committed.commits > 0 ? (long) committed.pages * pageSize : file.size();
  }

  /** Frames that a checkpoint has copied are read from the database file. */
  private void readIndexed(WalFile log, WalIndex live, Optional<WalIndex> since)
      throws IOException {
    index = live;
    length = live.frames() > 0 ? (long) live.pages() * pageSize : file.size();
    commitPending = log.isAheadOf(live);
    older = live.frames();
    if (since.isPresent()) {
      findChanges(log, live, since.get());
    }
  }

  /**
   * A restart leaves the former frames in place until new ones overwrite them. The frames that are
   * found are all there were if they hold as many commits as the index has counted.
   */
  private void findChanges(WalFile log, WalIndex live, WalIndex since) throws IOException {
    boolean restarted = live.salts() != since.salts();
    int from = restarted ? 0 : since.frames();
    WalFile.Frames recent = log.frames(live.salts(), from, live.frames());
    WalFile.Frames former =
        restarted && since.frames() > 0
            ? log.frames(since.salts(), since.frames(), Integer.MAX_VALUE)
            : new WalFile.Frames();
    if (recent.last != live.frames()
        || former.commits + recent.commits != live.commits() - since.commits()) {
      return;
    }
    BitSet blocks = new BitSet();
    for (WalFile.Frames part : List.of(former, recent)) {
      part.newest.keySet().forEach(page -> blocks.set(page - 1));
      if (part.fewestPages < blocks()) {
        blocks.set(part.fewestPages, (int) blocks()); // a free page can return without a frame
      }
    }
    changed = blocks;
    frames = recent.newest;
    older = from;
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
    int page = (int) first + 1;
    for (int at = 0; at + pageSize <= into.limit(); at += pageSize, page++) {
      if (journal != null && journal.offsets().containsKey(page)) {
        FileBlocks.fill(
            journal.file(),
            Objects.requireNonNull(journal.offsets().get(page)),
            into.slice(at, pageSize));
      } else if (wal != null && frameOf(page) > (index == null ? 0 : index.checkpointed())) {
        wal.readPage(frameOf(page), into.slice(at, pageSize));
      }
    }
  }

  private int frameOf(int page) throws IOException {
    if (wal != null && index != null && older > index.checkpointed() && !frames.containsKey(page)) {
      WalFile.Frames earlier = wal.frames(index.salts(), index.checkpointed(), older);
      if (earlier.last != older) {
        throw new BusyDatabaseException(path); // the log does not belong to the index any more
      }
      earlier.newest.putAll(frames);
      frames = earlier.newest;
      older = 0;
    }
    return frames.getOrDefault(page, 0);
  }

  /** The blocks that may differ from the earlier image, below its length; empty if any may. */
  Optional<BitSet> changed() {
    return Optional.ofNullable(changed);
  }

  /** What a later image can find its changes by. */
  Optional<WalIndex> index() {
    return Optional.ofNullable(index);
  }

  /** Whether a commit can become visible without a further file system event. */
  boolean isCommitPending() {
    return commitPending;
  }

  /** Whether locks have kept SQLite from writing the database file. Ask after the last read. */
  boolean isLocked() throws IOException {
    return shared && (index != null || tree.stat(path + DatabaseFiles.WAL).isEmpty());
  }

  /** False if the pages are known to be invalid. Ask after the last read. */
  boolean isUndisturbed() throws IOException {
    checkNoCommitUnderWay();
    if (journal != null && !journal.isUnchanged()) {
      return false;
    }
    return isLocked()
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
