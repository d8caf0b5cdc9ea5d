package dev.marmot.node.control.local;

import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;

/** Something that is done once: when this is closed, or when somebody ends the program before. */
public final class AtEnd implements AutoCloseable {
  private final Runnable task;
  private final AtomicBoolean begun = new AtomicBoolean();
  private final CountDownLatch done = new CountDownLatch(1);

  public AtEnd(Runnable task) {
    this.task = task;
    Runtime.getRuntime().addShutdownHook(new Thread(this::close, "at-end"));
  }

  /** Waits for somebody to end the program. */
  public void await() throws InterruptedException {
    done.await();
  }

  /** Returns when it is done, whoever does it. */
  @Override
  public void close() {
    if (begun.compareAndSet(false, true)) {
      try {
        task.run();
      } finally {
        done.countDown();
      }
    } else {
      try {
        done.await();
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
    }
  }
}
