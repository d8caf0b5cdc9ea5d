package dev.marmot.sqlite.file.document;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/**
 * The frames of a {@code -wal} file (sqlite.org/fileformat2.html, section 4), counted from 1. Each
 * restart of the log draws other salts and overwrites the frames from the first one on. The file
 * carries no locks, so it may be opened and closed. Confined to one thread.
 */
final class WalFrames implements AutoCloseable {
  private static final int HEADER_BYTES = 32;
  private static final int FRAME_HEADER_BYTES = 24;
  private static final int MOST_PAGE_BYTES = 1 << 16;

  private final FileChannel file;
  private final ByteBuffer header = ByteBuffer.allocate(HEADER_BYTES);
  private ByteBuffer frame = ByteBuffer.allocate(0);

  WalFrames(Path wal) throws IOException {
    this.file = FileChannel.open(wal, StandardOpenOption.READ);
  }

  /** Both salts of the header as it is now, the first in the upper half; 0 without a header. */
  long salts() throws IOException {
    return fill(header, 0) ? header.getLong(16) : 0;
  }

  /** Reads a frame; false unless it is whole and has these salts. Call after {@link #salts}. */
  boolean read(long number, long salts) throws IOException {
    int pageBytes = header.getInt(8);
    if (pageBytes <= 0 || pageBytes > MOST_PAGE_BYTES) {
      return false;
    }
    if (frame.capacity() != FRAME_HEADER_BYTES + pageBytes) {
      frame = ByteBuffer.allocate(FRAME_HEADER_BYTES + pageBytes);
    }
    return fill(frame, offset(number)) && frame.getLong(8) == salts;
  }

  /** The page of the frame that was read. */
  ByteBuffer page() {
    return frame.slice(FRAME_HEADER_BYTES, frame.capacity() - FRAME_HEADER_BYTES);
  }

  /** Whether {@code journal_size_limit} has cut the file within this frame. */
  boolean isCutIn(long number) throws IOException {
    long size = file.size();
    return size != offset(number) && size < offset(number + 1);
  }

  private long offset(long number) {
    return HEADER_BYTES + (number - 1) * frame.capacity();
  }

  private boolean fill(ByteBuffer buffer, long offset) throws IOException {
    buffer.clear();
    while (buffer.hasRemaining()) {
      if (file.read(buffer, offset + buffer.position()) < 0) {
        return false;
      }
    }
    return true;
  }

  @Override
  public void close() throws IOException {
    file.close();
  }
}
