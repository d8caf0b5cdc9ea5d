package dev.marmot.sqlite.file.db;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import org.jspecify.annotations.Nullable;

/**
 * Shows whether the write-ahead log was truncated to nothing, also if it has grown again since.
 * Confined to the lock of the {@link RestartGuard}.
 *
 * <p>The mark is a byte in a private mapping of the log's first page, so it never reaches the file.
 * Writes to the file leave such a copy alone, but Linux discards it when the page is truncated
 * away. Both methods need a log that has a frame and cannot be truncated meanwhile.
 */
final class TruncationMark {
  /** A log begins with another byte: sqlite.org/fileformat.html, section 4.1. */
  private static final byte MARK = 0;

  private final Path wal;
  private @Nullable ByteBuffer page;

  TruncationMark(Path wal) {
    this.wal = wal;
  }

  void set() throws IOException {
    if (page == null) {
      try (FileChannel file =
          FileChannel.open(wal, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
        page = file.map(FileChannel.MapMode.PRIVATE, 0, 1);
      }
    }
    page.put(0, MARK);
  }

  boolean isGone() {
    return page != null && page.get(0) != MARK;
  }
}
