package dev.marmot.directory;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.util.Optional;

/**
 * What a {@code -journal} file would restore (sqlite.org/fileformat2.html, section 3). SQLite
 * writes a page's former content here before it changes the database. So both files together hold
 * the last commit, whether the writer lives or not.
 */
final class RollbackJournal {
  private static final long MAGIC = 0xd9d505f920a163d7L;
  private static final int HEADER_BYTES = 28;
  private static final int CHECKSUM_STEP = 200;
  private static final int MAX_NAME_BYTES = 4096;

  private final FileChannel file;
  private final ByteBuffer first;

  // Where the next record is: the offset and the nonce of its segment, and its number there.
  private long segment;
  private int segmentNonce;
  private long records;

  /** Gets the former content of a page, and where that is. */
  @FunctionalInterface
  interface Records {
    void add(int page, long offset, ByteBuffer content);
  }

  private RollbackJournal(FileChannel file, ByteBuffer first) {
    this.file = file;
    this.first = first;
  }

  FileChannel file() {
    return file;
  }

  int pageSize() {
    return first.getInt(24);
  }

  /** The size of the database at the last commit. */
  long pages() {
    return Integer.toUnsignedLong(first.getInt(16));
  }

  /** Drawn for each transaction. */
  int nonce() {
    return first.getInt(12);
  }

  /** The same, also before the journal is active; 0 between transactions. */
  static int nonceOf(FileChannel file) throws IOException {
    return FileBlocks.read(file, 0, HEADER_BYTES).getInt(12);
  }

  /** Whether it belongs to a transaction that may have changed the database. */
  static boolean isActive(FileChannel file) throws IOException {
    return FileBlocks.read(file, 0, Long.BYTES).getLong(0) == MAGIC;
  }

  /** Empty if SQLite would restore nothing from it. */
  static Optional<RollbackJournal> read(FileChannel file) throws IOException {
    ByteBuffer header = FileBlocks.read(file, 0, HEADER_BYTES);
    int sector = header.getInt(20);
    int pageSize = header.getInt(24);
    if (header.getLong(0) != MAGIC || !isSize(sector, 32) || !isSize(pageSize, 512)) {
      return Optional.empty();
    }
    return Optional.of(new RollbackJournal(file, header));
  }

  /** False once SQLite has emptied the file, or used it for another transaction. */
  boolean isUnchanged() throws IOException {
    return isActive(file) && nonceOf(file) == nonce();
  }

  private static boolean isSize(int bytes, int least) {
    return bytes >= least && bytes <= 1 << 16 && Integer.bitCount(bytes) == 1;
  }

  /**
   * Reads the records that have been added since the last call. Each segment begins at a sector,
   * with a header that counts its records once they are synced.
   *
   * @param unsynced whether to read the others too, which may be those of an earlier transaction
   */
  void readMore(boolean unsynced, Records found) throws IOException {
    int sector = first.getInt(20);
    ByteBuffer record = ByteBuffer.allocate(pageSize() + 2 * Integer.BYTES);
    while (true) {
      ByteBuffer header = FileBlocks.read(file, segment, HEADER_BYTES);
      long size = file.size();
      long count =
          header.getLong(0) == MAGIC ? Integer.toUnsignedLong(header.getInt(8)) : Long.MAX_VALUE;
      if (count == Long.MAX_VALUE && !unsynced) {
        return;
      }
      records = header.getInt(12) == segmentNonce ? records : 0;
      segmentNonce = header.getInt(12);
      for (; records < count; records++) {
        long at = segment + sector + records * record.capacity();
        FileBlocks.fill(file, at, record.clear());
        if (at + record.capacity() > size
            || record.getInt(0) <= 0
            || !isWhole(record, segmentNonce)) {
          return;
        }
        found.add(record.getInt(0), at + Integer.BYTES, record.slice(Integer.BYTES, pageSize()));
      }
      long next = FileBlocks.count(segment + sector + count * record.capacity(), sector) * sector;
      if (FileBlocks.read(file, next, HEADER_BYTES).getLong(20) != first.getLong(20)) {
        return;
      }
      segment = next;
      records = 0;
    }
  }

  private boolean isWhole(ByteBuffer record, int start) {
    int sum = start;
    for (int i = pageSize() - CHECKSUM_STEP; i > 0; i -= CHECKSUM_STEP) {
      sum += Byte.toUnsignedInt(record.get(Integer.BYTES + i));
    }
    return sum == record.getInt(Integer.BYTES + pageSize());
  }

  /**
   * The file whose deletion commits a transaction over several databases. The journal then ends
   * with that name, its length, a checksum and the magic number.
   */
  static Optional<String> superJournal(FileChannel file) throws IOException {
    long trailer = Math.max(0, file.size() - 16);
    ByteBuffer end = FileBlocks.read(file, trailer, 16);
    int length = end.getInt(0);
    return end.getLong(8) == MAGIC && length > 0 && length <= Math.min(trailer, MAX_NAME_BYTES)
        ? Optional.of(
            new String(
                FileBlocks.read(file, trailer - length, length).array(), StandardCharsets.UTF_8))
        : Optional.empty();
  }
}
