package dev.marmot.directory;

import dev.marmot.libc.CFunction;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;

/** Finds holes, and leaves them where a file has zeros. Stateless. */
final class SparseFiles {
  private static final int PAGE_BYTES = 4096;
  private static final ByteBuffer ZEROS = ByteBuffer.allocate(PAGE_BYTES);
  private static final int SEEK_DATA = 3;

  /** FALLOC_FL_PUNCH_HOLE and FALLOC_FL_KEEP_SIZE. */
  private static final int PUNCH_HOLE = 3;

  private SparseFiles() {}

  /** The end of the hole at an offset; that offset if there is none. */
  static long endOfHole(Path path, long offset) throws IOException {
    int descriptor = Libc.open(path, Libc.READ_ONLY | Libc.NO_FOLLOW | Libc.NON_BLOCKING);
    try {
      long data = CFunction.LSEEK.callLong(descriptor, offset, SEEK_DATA);
      return data == -Libc.ENXIO ? Long.MAX_VALUE : Math.max(offset, data);
    } finally {
      Libc.close(descriptor);
    }
  }

  /** Zeros beyond the end do not extend the file; see {@link #extend}. */
  static void write(FileChannel file, Path path, long offset, ByteBuffer data) throws IOException {
    int from = 0;
    while (from < data.remaining()) {
      boolean zeros = isZeros(data, from);
      int to = from;
      do {
        to = Math.min(data.remaining(), to + PAGE_BYTES);
      } while (to < data.remaining() && isZeros(data, to) == zeros);
      if (!zeros || !(offset + from >= file.size() || punch(path, offset + from, to - from))) {
        FileBlocks.write(file, offset + from, data.slice(data.position() + from, to - from));
      }
      from = to;
    }
  }

  private static boolean isZeros(ByteBuffer data, int at) {
    return at + PAGE_BYTES <= data.remaining()
        && data.slice(data.position() + at, PAGE_BYTES).equals(ZEROS);
  }

  /** False if the file system cannot. */
  private static boolean punch(Path path, long offset, long length) throws IOException {
    int descriptor = Libc.open(path, Libc.READ_WRITE | Libc.NO_FOLLOW);
    try {
      return CFunction.FALLOCATE.call(descriptor, PUNCH_HOLE, offset, length) == 0;
    } finally {
      Libc.close(descriptor);
    }
  }

  /** Gives a shorter file this length. Truncating frees the page that the write has taken. */
  static void extend(FileChannel file, long length) throws IOException {
    if (file.size() < length) {
      FileBlocks.write(file, length, ByteBuffer.allocate(1));
      file.truncate(length);
    }
  }
}
