package dev.marmot.sqlite.file.scratch;

import static java.nio.file.StandardOpenOption.DELETE_ON_CLOSE;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import dev.marmot.sqlite.FileFaults;
import dev.marmot.sqlite.file.db.SqliteReplicationException;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.LongBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import org.sqlite.SQLiteErrorCode;

/**
 * Memory in a mapped file without a name, which the kernel pages out when it needs the room. It is
 * only freed as a whole. Confined to one thread, except for {@link #close}.
 */
final class ScratchFile implements AutoCloseable {
  private static final int FIRST_REGION_BYTES = 64 << 10;
  private static final int LARGEST_REGION_BYTES = 16 << 20;

  private final Path directory;
  private final FileChannel channel;
  private final Arena arena = Arena.ofShared();
  private final List<ByteBuffer> regions = new ArrayList<>();
  private long size;

  ScratchFile(Path directory) {
    this.directory = directory;
    try {
      Path file = Files.createTempFile(directory, ".marmot-scratch-", "");
      channel = FileChannel.open(file, READ, WRITE, DELETE_ON_CLOSE);
    } catch (IOException e) {
      throw failed(e);
    }
  }

  /** Stores bytes; the result is their address, which is never negative. */
  long append(byte[] bytes, int offset, int length) {
    ByteBuffer region = regionFor(Integer.BYTES + length);
    long address = ((regions.size() - 1L) << Integer.SIZE) | region.position();
    region.putInt(length).put(bytes, offset, length);
    return address;
  }

  byte[] read(long address) {
    ByteBuffer region = regions.get((int) (address >>> Integer.SIZE));
    byte[] bytes = new byte[region.getInt((int) address)];
    region.get((int) address + Integer.BYTES, bytes);
    return bytes;
  }

  /** So many zeros. */
  LongBuffer longs(int count) {
    int bytes = Math.multiplyExact(count, Long.BYTES);
    ByteBuffer region = regionFor(bytes);
    LongBuffer longs =
        region.slice(region.position(), bytes).order(ByteOrder.nativeOrder()).asLongBuffer();
    region.position(region.position() + bytes);
    return longs;
  }

  private ByteBuffer regionFor(int bytes) {
    if (regions.isEmpty() || regions.getLast().remaining() < bytes) {
      try {
        regions.add(
            map(Math.max(bytes, Math.clamp(size, FIRST_REGION_BYTES, LARGEST_REGION_BYTES))));
      } catch (IOException e) {
        throw failed(e);
      }
    }
    return regions.getLast();
  }

  /** The blocks are written first, because a full disk would crash a write through the mapping. */
  private ByteBuffer map(int bytes) throws IOException {
    long start = size;
    ByteBuffer zeros = ByteBuffer.allocate(FIRST_REGION_BYTES);
    while (size < start + bytes) {
      size += channel.write(zeros.clear(), size);
    }
    return channel.map(FileChannel.MapMode.READ_WRITE, start, bytes, arena).asByteBuffer();
  }

  /** Its cause is that of a failing disk, so that no mirror is taken for damaged. */
  private SqliteReplicationException failed(IOException e) {
    return new SqliteReplicationException(
        "cannot use a temporary file in %s for a large transaction: %s"
            .formatted(directory, FileFaults.advice(e)),
        new SQLException(e.getMessage(), null, SQLiteErrorCode.SQLITE_IOERR.code, e));
  }

  @Override
  public void close() {
    arena.close();
    try {
      channel.close();
    } catch (IOException e) {
      throw failed(e);
    }
  }
}
