package dev.marmot.directory;

import com.google.protobuf.ByteString;
import java.io.Closeable;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Gives the readers of a standby's databases one commit or an error. A database is written only
 * under SQLite's exclusive lock. A reader that stays keeps the former file, and a copy takes its
 * name.
 */
final class StandbyReaders implements Closeable {
  /** Replaces the start of a database between two commits, for when a crash releases the lock. */
  private static final ByteString INCOMPLETE = ByteString.copyFromUtf8("Marmot updating\0");

  private static final long PATIENCE_MILLIS = 1_000;

  private final ReplicaParts parts;
  private final Map<String, Hold> holds = new HashMap<>();

  /**
   * Replaced files stay locked for as long as they are open. Their connections would otherwise take
   * the journal of the new file for their own, and delete it.
   */
  private final List<FileLocks> replaced = new ArrayList<>();

  private record Hold(FileLocks locks, long inode, long since) {}

  /** What may happen to a database now. */
  enum Access {
    WRITE,
    WAIT,
    REPLACE
  }

  StandbyReaders(ReplicaParts parts) {
    this.parts = parts;
  }

  /** Keeps new readers out of a file until {@link #unlock}. */
  Access lock(String path) throws IOException {
    Path place = parts.tree().resolve(path);
    long inode = FileStat.of(place).inode();
    Hold hold = holds.get(path);
    if (hold == null || hold.inode() != inode) {
      retire(path);
      hold = new Hold(new FileLocks(place, true), inode, parts.now());
      holds.put(path, hold);
    }
    if (hold.locks().tryExclusive(FileLocks.Range.PENDING)
        && hold.locks().tryExclusive(FileLocks.Range.SHARED)) {
      return Access.WRITE;
    }
    return parts.now() - hold.since() < PATIENCE_MILLIS ? Access.WAIT : Access.REPLACE;
  }

  private void retire(String path) {
    Optional.ofNullable(holds.remove(path)).ifPresent(hold -> replaced.add(hold.locks()));
  }

  void unlock(String path) {
    Optional.ofNullable(holds.remove(path)).ifPresent(hold -> hold.locks().close());
  }

  void unlockAll() {
    List.copyOf(holds.keySet()).forEach(this::unlock);
  }

  /**
   * Whether a connection would keep the application from committing. In WAL mode a reader does not.
   */
  boolean blocksWriters(String path) throws IOException {
    FileTree tree = parts.tree();
    if (!DatabaseFiles.isDatabase(tree, path)
        || tree.stat(path + DatabaseFiles.INDEX).isPresent()) {
      return false;
    }
    try (FileLocks locks = new FileLocks(tree.resolve(path), false)) {
      return locks.isShared(FileLocks.Range.SHARED) || locks.isExclusive(FileLocks.Range.SHARED);
    }
  }

  /** Frees the space of replaced files whose readers have gone. */
  void releaseReplaced() throws IOException {
    for (FileLocks locks : List.copyOf(replaced)) {
      if (!locks.isOpenElsewhere()) {
        replaced.remove(locks);
        locks.close();
      }
    }
  }

  /** Has SQLite refuse a database, or accept it again. Leaves other content alone. */
  static void mark(FileChannel file, boolean complete) throws IOException {
    ByteString start = ByteString.copyFrom(FileBlocks.read(file, 0, INCOMPLETE.size()).array());
    if (start.equals(complete ? INCOMPLETE : DatabaseFiles.MAGIC)) {
      FileBlocks.write(
          file, 0, (complete ? DatabaseFiles.MAGIC : INCOMPLETE).asReadOnlyByteBuffer());
    }
  }

  /** The first page as an incomplete database has it. */
  static ByteString marked(ByteString page) {
    return page.startsWith(DatabaseFiles.MAGIC)
        ? INCOMPLETE.concat(page.substring(INCOMPLETE.size()))
        : page;
  }

  /** The first page as the manifest has it. */
  static ByteString unmarked(byte[] page) {
    ByteString bytes = ByteString.copyFrom(page);
    return bytes.startsWith(INCOMPLETE)
        ? DatabaseFiles.MAGIC.concat(bytes.substring(INCOMPLETE.size()))
        : bytes;
  }

  @Override
  public void close() {
    unlockAll();
    replaced.forEach(FileLocks::close);
    replaced.clear();
  }
}
