package dev.marmot.node.backup.feed;

import dev.marmot.raft.JobThread;
import java.time.Duration;
import java.util.Optional;

/** Work that may hang on a store, and so gets a thread of its own when it is due. Thread-safe. */
final class DueTask {
  private final String thread;
  private final Duration every;
  private Optional<Thread> running = Optional.empty();
  private long dueNanos = System.nanoTime();

  DueTask(String thread, Duration every) {
    this.thread = thread;
    this.every = every;
  }

  synchronized void makeDue() {
    dueNanos = System.nanoTime();
  }

  synchronized void startIfDue(Runnable work) {
    if (!isRunning() && System.nanoTime() - dueNanos >= 0) {
      dueNanos = System.nanoTime() + every.toNanos();
      running = Optional.of(JobThread.daemon(thread, work));
      running.get().start();
    }
  }

  synchronized boolean isRunning() {
    return running.filter(Thread::isAlive).isPresent();
  }

  /** Interrupts a run, which is then due again. */
  synchronized void interrupt() {
    if (isRunning()) {
      makeDue();
      running.orElseThrow().interrupt();
    }
  }
}
