package dev.marmot.raft.ratis;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.stream.IntStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Times a small synced write, and notices a disk that neither completes nor fails it. Thread-safe.
 */
final class DiskProbe {
  private static final Logger logger = LoggerFactory.getLogger(DiskProbe.class);
  private static final Duration STALL = Duration.ofSeconds(4);

  private static final int SAMPLES = 3;

  private final Path file;
  private final Executor thread;

  /** The milliseconds of the last writes. */
  private final AtomicIntegerArray recent = new AtomicIntegerArray(SAMPLES);

  private int writes;
  private volatile boolean writing;
  private volatile long begunNanos;

  /**
   * @param thread does nothing else, since it may hang
   */
  DiskProbe(Path file, Executor thread) {
    this.file = file;
    this.thread = thread;
  }

  /** Begins a write, unless the last one is still under way. */
  void begin() {
    if (!writing) {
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
      recent.set(
          Math.floorMod(writes++, SAMPLES),
          (int) TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - begunNanos));
      writing = false;
    }
  }

  /** The fastest of the last writes, so that one slow write does not count. */
  int syncMillis() {
    return IntStream.range(0, SAMPLES).map(recent::get).min().orElseThrow();
  }

  boolean isStalled() {
    return writing && System.nanoTime() - begunNanos > STALL.toNanos();
  }
}
