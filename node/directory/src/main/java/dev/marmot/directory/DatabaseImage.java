package dev.marmot.directory;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.file.LinkOption;
import java.nio.file.OpenOption;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The pages of a database at a commit, read beside the application without a SQLite connection. A
 * connection would keep the application from removing its write-ahead log, and so from renaming or
 * replacing the file.
 *
 * <p>Unless it {@link #isLocked}, the pages are valid only if nothing wrote the database file while
 * they were read. Closing any descriptor of these files drops the locks, so the process must not
 * open them elsewhere meanwhile.
 */
final class DatabaseImage implements FileContent {
  private static final long PENDING_BYTE = 0x40000000;
  private static final long RESERVED_BYTE = PENDING_BYTE + 1;
  private static final long SHARED_FIRST = PENDING_BYTE + 2;
  private static final int SHARED_BYTES = 510;

  private final FileTree tree;
  private final String path;
  private final List<FileChannel> open = new ArrayList<>();
  private final FileChannel file;
  private final long stamp;

  private int pageSize;
  private long length;
  private boolean shared;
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
    this.file = open(path, Set.of(LinkOption.NOFOLLOW_LINKS));
  }

  /**
   * @param since the index of an earlier image, if the {@code -shm} file is still the same
   * @param lock whether to hold a reader's lock on the database, which can delay the application
   * @throws BusyDatabaseException if a commit or a checkpoint is under way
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

  private FileChannel open(String name, Set<OpenOption> options) throws IOException {
    FileChannel channel = FileChannel.open(tree.resolve(name), options);
    open.add(channel);
    return channel;
  }

  private DatabaseFiles.Header header() throws IOException {
    return DatabaseFiles.Header.read(file).orElseThrow(() -> new BusyDatabaseException(path));
  }

  private void fix(Optional<WalIndex> since, boolean lock) throws IOException {
    FileLock reader = lock ? lockShared() : null;
    shared = reader != null;
    boolean hasWal = DatabaseFiles.hasBytes(tree, path + DatabaseFiles.WAL);
    if (!hasWal && !header().usesWal()) {
      checkNoCommitUnderWay();
    }
    pageSize = header().pageSize();
    if (tree.is(path + DatabaseFiles.WAL, FileStat.Type.FILE)) {
      WalFile log =
          new WalFile(open(path + DatabaseFiles.WAL, Set.of(LinkOption.NOFOLLOW_LINKS)), pageSize);
      wal = log;
      WalIndex live = liveIndex();
      if (live == null) {
        readUnindexed(log);
      } else {
        readIndexed(log, live, since);
      }
    } else {
      length = file.size();
    }
  }

  /** Takes the lock as SQLite does, so that a waiting writer comes first. Null if it is refused. */
  private @Nullable FileLock lockShared() throws IOException {
    try (FileLock pending = file.tryLock(PENDING_BYTE, 1, true)) {
      return pending == null ? null : file.tryLock(SHARED_FIRST, SHARED_BYTES, true);
    }
  }

  /** For a database with a rollback journal. */
  private void checkNoCommitUnderWay() throws IOException {
    try (FileLock briefly = shared ? null : lockShared()) {
      if ((!shared && briefly == null) || isJournalHot()) {
        throw new BusyDatabaseException(path);
      }
    }
  }

  private boolean isJournalHot() throws IOException {
    if (!DatabaseFiles.isJournalValid(tree, path)) {
      return false;
    }
    try (FileLock unowned = file.tryLock(RESERVED_BYTE, 1, true)) {
      return unowned != null;
    }
  }

  private @Nullable WalIndex liveIndex() throws IOException {
    if (!tree.is(path + DatabaseFiles.INDEX, FileStat.Type.FILE)) {
      return null;
    }
    FileChannel memory =
        open(
            path + DatabaseFiles.INDEX,
            Set.of(LinkOption.NOFOLLOW_LINKS, StandardOpenOption.READ, StandardOpenOption.WRITE));
    if (!WalIndex.isInUse(memory)) {
      return null;
    } else if (!WalIndex.blockCheckpoints(memory)) {
      throw new BusyDatabaseException(path);
    }
    return WalIndex.read(memory).orElse(null);
  }

  /** The application has crashed, or keeps the index in its own memory. */
  private void readUnindexed(WalFile log) throws IOException {
    salts = log.salts();
    WalFile.Frames committed = log.committed();
    frames = committed.newest;
    length = committed.commits > 0 ? (long) committed.pages * pageSize : file.size();
  }

  /**
   * Without checkpoints the log can restart only if all its frames are in the database file. They
   * are then read from there.
   */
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
  public byte[] read(long number) throws IOException {
    int frame = frameOf((int) number + 1);
    return wal != null && frame > (index == null ? 0 : index.checkpointed())
        ? wal.page(frame)
        : FileBlocks.read(file, number * pageSize, lengthOf(number)).array();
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
    boolean restarted = wal != null && index == null && wal.salts() != salts;
    return !restarted
        && (isLocked() || tree.stat(path).filter(now -> now.stamp() == stamp).isPresent());
  }

  @Override
  public void close() throws IOException {
    for (FileChannel channel : open) {
      channel.close();
    }
  }
}
