package dev.marmot.directory;

import dev.marmot.libc.CFunction;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * SQLite's locks on one file (sqlite.org/lockingv3.html and walformat.html). Looking at them takes
 * none. Those that it takes belong to this object, so closing another descriptor keeps them.
 */
final class FileLocks implements Closeable {
  // The commands F_OFD_GETLK, F_OFD_SETLK and F_SETLEASE, and the types of locks.
  private static final int GET = 36;
  private static final int SET = 37;
  private static final int SET_LEASE = 1024;
  private static final int READ = 0;
  private static final int WRITE = 1;
  private static final int NONE = 2;

  private final Path path;
  private final int descriptor;

  /** The bytes that SQLite locks. */
  enum Range {
    /** Of a database: a writer holds it to keep new readers out. */
    PENDING(0x40000000, 1),
    /** Of a database with a rollback journal: held throughout a write transaction. */
    RESERVED(0x40000001, 1),
    /** Of a database: shared by readers, and exclusive while the file is written. */
    SHARED(0x40000002, 510),
    /** Of an index: a checkpoint needs it exclusively to write the database. */
    CHECKPOINT(123, 1),
    /** Of an index: shared by all connections, and exclusive while the first one resets it. */
    CONNECTED(128, 1);

    private final long start;
    private final long length;

    Range(long start, long length) {
      this.start = start;
      this.length = length;
    }

    /** A struct flock. */
    private long[] lock(int type) {
      return new long[] {type, start, length, 0};
    }
  }

  /**
   * @param writes whether it is going to take exclusive locks
   */
  FileLocks(Path path, boolean writes) throws IOException {
    this.path = path;
    this.descriptor =
        Libc.open(
            path, (writes ? Libc.READ_WRITE : Libc.READ_ONLY) | Libc.NO_FOLLOW | Libc.NON_BLOCKING);
  }

  boolean isShared(Range range) throws IOException {
    return heldByOthers(range) == READ;
  }

  boolean isExclusive(Range range) throws IOException {
    return heldByOthers(range) == WRITE;
  }

  private int heldByOthers(Range range) throws IOException {
    long[] lock = range.lock(WRITE);
    Libc.check(CFunction.FCNTL.call(descriptor, GET, lock), path);
    return (short) lock[0];
  }

  boolean tryShared(Range range) throws IOException {
    return set(range, READ);
  }

  boolean tryExclusive(Range range) throws IOException {
    return set(range, WRITE);
  }

  private boolean set(Range range, int type) throws IOException {
    int result = CFunction.FCNTL.call(descriptor, SET, range.lock(type));
    return result != -Libc.EAGAIN && Libc.check(result, path) == 0;
  }

  /**
   * Whether another descriptor may refer to the file. Only a file without a name can be asked:
   * Linux would signal this process if it were opened during the lease.
   */
  boolean isOpenElsewhere() throws IOException {
    if (!Files.getAttribute(Libc.pathOf(descriptor), "unix:nlink").equals(0)) {
      return heldByOthers(Range.SHARED) != NONE;
    }
    int lease = CFunction.FCNTL.call(descriptor, SET_LEASE, WRITE);
    if (lease == 0) {
      CFunction.FCNTL.call(descriptor, SET_LEASE, NONE);
    }
    return lease == -Libc.EAGAIN || heldByOthers(Range.SHARED) != NONE;
  }

  @Override
  public void close() {
    Libc.close(descriptor);
  }
}
