package dev.marmot.shaded.ratis.server.raftlog.segmented;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.TRUNCATE_EXISTING;
import static java.nio.file.StandardOpenOption.WRITE;

import com.google.common.base.Preconditions;
import dev.marmot.shaded.ratis.util.function.CheckedBiFunction;
import dev.marmot.shaded.ratis.util.function.CheckedConsumer;
import dev.marmot.shaded.ratis.util.function.CheckedRunnable;
import java.io.Closeable;
import java.io.File;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;

/**
 * Takes the place of the class of this name in Ratis 3.3.0, which writes the open segment of a log.
 * Confined to one thread.
 *
 * <p>Ratis preallocates a new segment and syncs its header inside a constructor. If that fails, as
 * on a full disk, no object remains that could close the file: it stayed open until a garbage
 * collection, and kept its file system from being unmounted. Here such a failure closes the file.
 */
final class BufferedWriteChannel implements Closeable {
  private final FileChannel segment;
  private final ByteBuffer pending;
  private boolean headerSynced;
  private boolean needsSync;

  private BufferedWriteChannel(FileChannel segment, ByteBuffer pending, boolean headerSynced) {
    this.segment = segment;
    this.pending = pending;
    this.headerSynced = headerSynced;
  }

  static BufferedWriteChannel open(File file, boolean append, ByteBuffer buffer)
      throws IOException {
    FileChannel segment =
        append
            ? FileChannel.open(file.toPath(), CREATE, WRITE)
            : FileChannel.open(file.toPath(), CREATE, WRITE, TRUNCATE_EXISTING);
    return new BufferedWriteChannel(segment.position(segment.size()), buffer, append);
  }

  /** Has Ratis extend the file unless the pending bytes and {@code bytes} more fit into it. */
  void preallocateIfNecessary(
      long bytes, CheckedBiFunction<FileChannel, Long, Long, IOException> extend)
      throws IOException {
    long needed = bytes + pending.position();
    if (needed > segment.size() - segment.position()) {
      modify(() -> extend.apply(segment, needed));
    }
  }

  /** Writes the header, which precedes every entry. */
  void writeToChannel(ByteBuffer header) throws IOException {
    Preconditions.checkState(pending.position() == 0, "entries precede the segment's header");
    write(header);
  }

  /** Has Ratis encode an entry of this length behind the pending ones. */
  void writeToBuffer(int bytes, CheckedConsumer<ByteBuffer, IOException> encode)
      throws IOException {
    if (pending.remaining() < bytes) {
      writePending();
    }
    if (pending.remaining() < bytes) {
      throw new IOException(
          "cannot write a Raft entry of %d bytes: the buffer holds %d"
              .formatted(bytes, pending.capacity()));
    }
    encode.accept(pending);
  }

  /** Everything that was written is on disk when this returns. */
  void flush() throws IOException {
    writePending();
    if (needsSync) {
      modify(() -> segment.force(false));
      needsSync = false;
      headerSynced = true;
    }
  }

  /** Syncs at once: Marmot does not turn on the asynchronous flush of Ratis. */
  CompletableFuture<Void> asyncFlush(ExecutorService unused) throws IOException {
    flush();
    return CompletableFuture.completedFuture(null);
  }

  /** Releases the preallocated space. Ratis flushes first. */
  @Override
  public void close() throws IOException {
    try (segment) {
      if (segment.isOpen()) {
        segment.truncate(segment.position());
      }
    }
  }

  private void writePending() throws IOException {
    try {
      write(pending.flip());
    } finally {
      pending.compact(); // After a failure, only the unwritten bytes remain.
    }
  }

  private void write(ByteBuffer bytes) throws IOException {
    while (bytes.hasRemaining()) {
      needsSync = true;
      modify(() -> segment.write(bytes));
    }
  }

  private void modify(CheckedRunnable<IOException> operation) throws IOException {
    try {
      operation.run();
    } catch (IOException e) {
      if (headerSynced) {
        throw e; // Ratis closes the file with its log.
      }
      try (segment) {
        throw e;
      }
    }
  }
}
