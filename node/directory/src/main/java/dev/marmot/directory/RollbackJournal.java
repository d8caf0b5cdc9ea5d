package dev.marmot.directory;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/**
 * What a {@code -journal} file would restore (sqlite.org/fileformat2.html, section 3). SQLite
 * writes a page's former content here before it changes the database. So both files together hold
 * the last commit, whether the writer lives or not.
 *
 * @param pages the size of the database at that commit
 * @param nonce drawn for each transaction
 * @param offsets by page number, where its former content is
 */
record RollbackJournal(
    FileChannel file, int pageSize, long pages, int nonce, Map<Integer, Long> offsets) {
  private static final long MAGIC = 0xd9d505f920a163d7L;
  private static final int HEADER_BYTES = 28;
  private static final int CHECKSUM_STEP = 200;
  private static final int MAX_NAME_BYTES = 4096;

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
    RollbackJournal journal =
        new RollbackJournal(
            file,
            pageSize,
            Integer.toUnsignedLong(header.getInt(16)),
            header.getInt(12),
            new HashMap<>());
    journal.index(sector);
    return Optional.of(journal);
  }

  /** False once SQLite has emptied the file, or used it for another transaction. */
  boolean isUnchanged() throws IOException {
    return isActive(file) && FileBlocks.read(file, 0, HEADER_BYTES).getInt(12) == nonce;
  }

  private static boolean isSize(int bytes, int least) {
    return bytes >= least && bytes <= 1 << 16 && Integer.bitCount(bytes) == 1;
  }

  /** Each segment begins at a sector, with a header that counts its records. */
  private void index(int sector) throws IOException {
    long size = file.size();
    int recordBytes = pageSize + 2 * Integer.BYTES;
    for (long at = 0; at + sector <= size; at = FileBlocks.count(at, sector) * sector) {
      ByteBuffer header = FileBlocks.read(file, at, HEADER_BYTES);
      if (header.getLong(0) != MAGIC) {
        return;
      }
      at += sector;
      for (long left = Integer.toUnsignedLong(header.getInt(8)); left > 0; left--) {
        ByteBuffer record = FileBlocks.read(file, at, recordBytes);
        if (at + recordBytes > size
            || record.getInt(0) == 0
            || !isWhole(record, header.getInt(12))) {
          return;
        }
        offsets.put(record.getInt(0), at + Integer.BYTES);
        at += recordBytes;
      }
    }
  }

  private boolean isWhole(ByteBuffer record, int start) {
    int sum = start;
    for (int i = pageSize - CHECKSUM_STEP; i > 0; i -= CHECKSUM_STEP) {
      sum += Byte.toUnsignedInt(record.get(Integer.BYTES + i));
    }
    return sum == record.getInt(Integer.BYTES + pageSize);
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
