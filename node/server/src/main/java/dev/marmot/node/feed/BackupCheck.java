package dev.marmot.node.feed;

import dev.marmot.node.archive.StoreCheck;
import dev.marmot.raft.JobThread;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs a {@link StoreCheck} from time to time, while changes are shipped. Thread-safe. */
final class BackupCheck {
  private static final Logger log = LoggerFactory.getLogger(BackupCheck.class);
  private static final Duration EVERY = Duration.ofHours(6);

  private final String thread;
  private final StoreCheck check;
  private Optional<Thread> running = Optional.empty();
  private long dueNanos = System.nanoTime();
  private volatile long goodMillis;
  private volatile Optional<Exception> fault = Optional.empty();

  BackupCheck(String thread, StoreCheck check) {
    this.thread = thread;
    this.check = check;
  }

  /** There is a new snapshot. */
  synchronized void makeDue() {
    dueNanos = System.nanoTime();
  }

  /** Starts a check if one is due. Returns whether none is running. */
  synchronized boolean step(String history) {
    if (running.filter(Thread::isAlive).isEmpty() && System.nanoTime() - dueNanos >= 0) {
      dueNanos = System.nanoTime() + EVERY.toNanos();
      running = Optional.of(JobThread.daemon(thread, () -> run(history)));
      running.get().start();
    }
    return running.filter(Thread::isAlive).isEmpty();
  }

  private void run(String history) {
    try {
      check.run(history);
      goodMillis = System.currentTimeMillis();
      fault = Optional.empty();
    } catch (IOException | RuntimeException e) {
      if (!Thread.currentThread().isInterrupted()) {
        log.atWarn()
            .addKeyValue("reason", e.getMessage())
            .log("the newest backup failed its check");
        fault = Optional.of(e);
      }
    }
  }

  /** Another node checks from now on, or this one again when its work resumes. */
  synchronized void stop() {
    if (fault.isPresent() || running.filter(Thread::isAlive).isPresent()) {
      makeDue();
    }
    running.ifPresent(Thread::interrupt);
    fault = Optional.empty();
  }

  boolean hasFailed() {
    return fault.isPresent();
  }

  /** Another sample of the files might not find that one again. */
  boolean foundDamage() {
    return fault.filter(StoreCheck.DamagedFileException.class::isInstance).isPresent();
  }

  /** When the last good check ended; 0 for none. */
  long goodMillis() {
    return goodMillis;
  }

  Stream<String> warnings() {
    return fault.stream()
        .map(Exception::getMessage)
        .map(
            "the newest backup in the snapshot store has failed its check: %s; Marmot stores a new snapshot; check the store's disk and its expiry rules"
                ::formatted);
  }
}
