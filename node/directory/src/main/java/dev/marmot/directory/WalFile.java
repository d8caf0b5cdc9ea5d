package dev.marmot.directory;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;

/** A {@code -wal} file (sqlite.org/fileformat2.html). Frames are numbered from 1. */
record WalFile(FileChannel file, int pageSize) {
  private static final int HEADER_BYTES = 32;
  private static final int FRAME_HEADER_BYTES = 24;
  private static final int MAGIC = 0x377f0682;

  /** What a range of frames holds. */
  static final class Frames {
    /** The newest frame of each page. */
    final PagePlaces newest = new PagePlaces();

    final long salts;
    final int after;
    int last;
    int commits;

    /** The size of the database after the last commit, and the smallest after any. */
    int pages;

    int fewestPages = Integer.MAX_VALUE;

    /** The empty range that follows a frame. */
    Frames(long salts, int after) {
      this.salts = salts;
      this.after = after;
      this.last = after;
    }

    private void add(ByteBuffer header) {
      newest.put(header.getInt(0), ++last);
      if (header.getInt(4) != 0) {
        commits++;
        pages = header.getInt(4);
        fewestPages = Math.min(fewestPages, pages);
      }
    }
  }

  private long offset(int frame) {
    return HEADER_BYTES + (frame - 1L) * (FRAME_HEADER_BYTES + pageSize);
  }

  long salts() throws IOException {
    return FileBlocks.read(file, 16, Long.BYTES).getLong(0);
  }

  void readPage(int frame, ByteBuffer into) throws IOException {
    FileBlocks.fill(file, offset(frame) + FRAME_HEADER_BYTES, into);
  }

  /** The frames after one and up to another, as far as they have these salts. */
  Frames frames(long salts, int after, int upTo) throws IOException {
    Frames frames = new Frames(salts, after);
    extend(frames, upTo);
    return frames;
  }

  void extend(Frames frames, int upTo) throws IOException {
    while (frames.last < upTo) {
      ByteBuffer header = FileBlocks.read(file, offset(frames.last + 1), FRAME_HEADER_BYTES);
      if (header.getLong(8) != frames.salts || header.getInt(0) <= 0) {
        break;
      }
      frames.add(header);
    }
  }

  /** Whether a transaction has written frames that the index does not count yet. */
  boolean isAheadOf(WalIndex index) throws IOException {
    return file.size() > 0
        && (salts() != index.salts()
            || frames(index.salts(), index.frames(), index.frames() + 1).last > index.frames());
  }

  /** The frames that SQLite would recover: up to the last commit whose checksums hold. */
  Frames committed() throws IOException {
    ByteBuffer header = FileBlocks.read(file, 0, HEADER_BYTES);
    ByteOrder order = (header.getInt(0) & 1) == 1 ? ByteOrder.BIG_ENDIAN : ByteOrder.LITTLE_ENDIAN;
    long salts = header.getLong(16);
    long sum = checksum(0, header, order, 0, 24);
    boolean valid =
        (header.getInt(0) & ~1) == MAGIC
            && header.getInt(8) == pageSize
            && sum == header.getLong(24);
    int lastCommit = 0;
    long size = file.size();
    for (int frame = 1; valid && offset(frame + 1) <= size; frame++) {
      ByteBuffer bytes = FileBlocks.read(file, offset(frame), FRAME_HEADER_BYTES + pageSize);
      sum = checksum(checksum(sum, bytes, order, 0, 8), bytes, order, FRAME_HEADER_BYTES, pageSize);
      valid = bytes.getLong(8) == salts && sum == bytes.getLong(16);
      lastCommit = valid && bytes.getInt(4) != 0 ? frame : lastCommit;
    }
    return frames(salts, 0, lastCommit);
  }

  private static long checksum(
      long start, ByteBuffer bytes, ByteOrder order, int from, int length) {
    ByteBuffer words = bytes.duplicate().order(order);
    int first = (int) (start >>> Integer.SIZE);
    int second = (int) start;
    for (int i = from; i < from + length; i += 2 * Integer.BYTES) {
      first += words.getInt(i) + second;
      second += words.getInt(i + Integer.BYTES) + first;
    }
    return (long) first << Integer.SIZE | Integer.toUnsignedLong(second);
  }
}
