package dev.marmot.node.replication;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.lang.management.ManagementFactory;
import java.time.Duration;

/**
 * Tells a thread that will never go on from one that has much to do: it is in one step, and has
 * used no processor time for minutes. One that waits for the application's lock tries again and
 * again, so it does. Thread-safe.
 */
final class Wedge {
  private final Thread thread;
  private final Duration patience;
  private volatile boolean inStep;

  @GuardedBy("this")
  private long used = -1;

  @GuardedBy("this")
  private long sinceNanos;

  Wedge(Thread thread, Duration patience) {
    this.thread = thread;
    this.patience = patience;
  }

  void inStep(boolean now) {
    inStep = now;
  }

  /** Whether it has stood still since a call that is longer ago than the patience. */
  synchronized boolean holds() {
    long now =
        inStep ? ManagementFactory.getThreadMXBean().getThreadCpuTime(thread.threadId()) : -1;
    if (now < 0 || now != used) {
      used = now;
      sinceNanos = System.nanoTime();
      return false;
    }
    return System.nanoTime() - sinceNanos > patience.toNanos();
  }
}
