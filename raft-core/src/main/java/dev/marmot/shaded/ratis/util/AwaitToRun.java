package dev.marmot.shaded.ratis.util;

import dev.marmot.raft.JobThread;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Takes the place of the class of this name in Ratis 3.3.0, which takes old segments of a log out
 * of memory when it is told to. Thread-safe.
 *
 * <p>Ratis' own class keeps a thread for each log. And a log that closes waits for that thread
 * while it holds the lock for which the thread may be waiting. Here there is a thread only while
 * there is work, and nobody waits for it.
 */
public final class AwaitToRun implements AutoCloseable {
  private static final Logger logger = LoggerFactory.getLogger(AwaitToRun.class);

  private final String name;
  private final Runnable job;
  private final Executor thread;
  private final AtomicBoolean due = new AtomicBoolean();
  private volatile boolean closed;

  /** Does nothing before the first {@link #signal}. */
  public AwaitToRun(Object name, Runnable job) {
    this.name = name.toString();
    this.job = job;
    this.thread = JobThread.open(this.name);
  }

  /** There is nothing to start. */
  public AwaitToRun start() {
    return this;
  }

  /** Has the job done once more, from its beginning. */
  public void signal() {
    if (due.compareAndSet(false, true)) {
      thread.execute(this::run);
    }
  }

  private void run() {
    due.set(false);
    try {
      if (!closed) {
        job.run();
      }
    } catch (RuntimeException e) {
      (closed ? logger.atDebug() : logger.atError())
          .addKeyValue("job", name)
          .setCause(e)
          .log("a job of Ratis failed");
    }
  }

  /** The job does not begin again. */
  @Override
  public void close() {
    closed = true;
  }
}
