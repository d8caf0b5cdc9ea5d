package dev.marmot.node.backup.feed;

import dev.marmot.node.common.units.Backoff;
import dev.marmot.proto.v1.SinkState;
import dev.marmot.raft.JobThread;
import dev.marmot.raft.NodeId;
import dev.marmot.sqlite.FileFaults;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Something that one node of the cluster does at a time: on a thread of its own, and again after
 * each failure. Thread-safe.
 */
final class Duty implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(Duty.class);
  private static final long END_MILLIS = 300;

  private final SinkState sink;
  private final Thread thread;
  private final Backoff backoff = new Backoff(Duration.ofSeconds(30));
  private long retryNanos = System.nanoTime();
  private volatile boolean ending;
  private volatile boolean over;
  private volatile String error = "";

  /** What is done; until the turn is ending. */
  interface Labour {
    void run(Duty duty) throws IOException, InterruptedException;
  }

  Duty(NodeId self, SinkState sink, Labour labour) {
    this.sink = sink;
    this.thread = JobThread.daemon(self + "-sink-" + sink.getName(), () -> run(labour));
    thread.start();
  }

  private void run(Labour labour) {
    log.atInfo().addKeyValue("sink", sink.getName()).log("sink delivery started on this node");
    try {
      while (!ending) {
        try {
          labour.run(this);
        } catch (IOException | RuntimeException | LinkageError e) {
          failed(e);
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    log.atInfo().addKeyValue("sink", sink.getName()).log("sink delivery stopped on this node");
  }

  /** As it was when the turn began. */
  SinkState sink() {
    return sink;
  }

  /** Whether nothing new is to be begun. */
  boolean isEnding() {
    return ending;
  }

  /** Throws when the turn is over, also if a library has swallowed the interrupt. */
  void check() throws InterruptedException {
    if (over) {
      throw new InterruptedException();
    }
  }

  /** Shows a failure, and waits before the next attempt. On the duty's thread. */
  void failed(Throwable failure) throws InterruptedException {
    check();
    show(failure);
    backoff.pause();
  }

  /** The same without waiting. */
  void show(Throwable failure) {
    String reason =
        failure instanceof FileSystemException file
            ? FileFaults.advice(file)
            : Objects.requireNonNullElse(failure.getMessage(), failure.toString());
    if (!reason.equals(error)) {
      log.atWarn()
          .addKeyValue("sink", sink.getName())
          .addKeyValue("reason", reason)
          .log("sink delivery failed, retrying");
    }
    error = reason;
  }

  /** The receiver wants no request for so long. On the duty's thread. */
  void retryAfter(Duration pause) {
    retryNanos = System.nanoTime() + pause.toNanos();
  }

  /**
   * Waits for the end of that pause, but a second at most: the caller has a snapshot to watch.
   *
   * @return whether the pause is over
   */
  boolean awaitRetryTime() throws InterruptedException {
    TimeUnit.NANOSECONDS.sleep(
        Math.min(retryNanos - System.nanoTime(), TimeUnit.SECONDS.toNanos(1)));
    return retryNanos - System.nanoTime() <= 0;
  }

  /** On the duty's thread. */
  void succeeded() {
    error = "";
    backoff.reset();
  }

  /** An attempt has done part of the work, so the next follows soon. On the duty's thread. */
  void progressed() {
    backoff.reset();
  }

  /** Why the last attempt failed; empty when it did not. */
  String error() {
    return error;
  }

  /**
   * What is on its way may arrive, so that it is not sent twice; a sink that hangs is not waited
   * for.
   */
  @Override
  public void close() {
    ending = true;
    awaitEnd();
    over = true;
    thread.interrupt();
    awaitEnd();
  }

  private void awaitEnd() {
    try {
      thread.join(END_MILLIS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
