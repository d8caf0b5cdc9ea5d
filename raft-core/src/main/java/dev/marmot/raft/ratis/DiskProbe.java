package dev.marmot.raft.ratis;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.concurrent.Executor;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Notices a disk that neither completes nor fails a synced write. Thread-safe. */
final class DiskProbe {
  private static final Logger logger = LoggerFactory.getLogger(DiskProbe.class);
  private static final Duration STALL = Duration.ofSeconds(4);

  private final Path file;
  private final Executor thread;
  private volatile boolean enabled;
  private volatile boolean writing;
  private volatile long begunNanos;

  /**
   * @param thread does nothing else, since it may hang
   */
  DiskProbe(Path file, Executor thread) {
    this.file = file;
    this.thread = thread;
  }

  void enable(boolean on) {
    enabled = on;
  }

  /** Begins a write, unless the last one is still under way. */
  void begin() {
    if (enabled && !writing) {
      begunNanos = System.nanoTime();
      writing = true;
      thread.execute(this::write);
    }
  }

  private void write() {
    try (FileChannel channel =
        FileChannel.open(file, StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
      channel.write(ByteBuffer.allocate(1), 0);
      channel.force(false);
    } catch (IOException e) {
      // The disk answers. The logs and the database report such errors themselves.
      logger.atDebug().setCause(e).log("probing the disk failed");
    } finally {
      writing = false;
    }
  }

  boolean isStalled() {
    return writing && System.nanoTime() - begunNanos > STALL.toNanos();
  }
}
