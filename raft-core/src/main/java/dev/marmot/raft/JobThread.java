package dev.marmot.raft;

import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/** The thread of one job, or of time limits. Stateless. */
public final class JobThread {
  private static final long LINGER_SECONDS = 5;

  private JobThread() {}

  /**
   * A single thread, which keeps no process alive and which the caller closes. It is there only
   * while something is to be done, now or later. What is cancelled is forgotten at once: most time
   * limits never run out.
   */
  public static ScheduledThreadPoolExecutor open(String name) {
    ScheduledThreadPoolExecutor executor =
        new ScheduledThreadPoolExecutor(1, task -> daemon(name, task));
    executor.setRemoveOnCancelPolicy(true);
    executor.setKeepAliveTime(LINGER_SECONDS, TimeUnit.SECONDS);
    executor.allowCoreThreadTimeOut(true);
    return executor;
  }

  /** A thread that keeps no process alive, and that the caller starts. */
  public static Thread daemon(String name, Runnable task) {
    Thread thread = new Thread(task, name);
    thread.setDaemon(true);
    return thread;
  }

  /** Returns when a thread has ended; an interrupt is kept for the caller. */
  public static void awaitEnd(Thread thread) {
    boolean interrupted = false;
    while (thread.isAlive()) {
      try {
        thread.join();
      } catch (InterruptedException e) {
        interrupted = true;
      }
    }
    if (interrupted) {
      Thread.currentThread().interrupt();
    }
  }
}
