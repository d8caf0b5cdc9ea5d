package dev.marmot.node.replication.origin;

import com.google.protobuf.ByteString;
import dev.marmot.raft.LogId;
import dev.marmot.raft.LogPosition;
import dev.marmot.raft.OrderedLogs;
import java.time.Duration;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Proposes entries to the logs, whose answers wait for the origin's next step. Confined to the
 * origin's thread, except for {@link #later}, which is thread-safe.
 */
final class Proposals {
  private static final Logger log = LoggerFactory.getLogger(Proposals.class);

  private final OrderedLogs logs;
  private final Duration retryAfter;
  private final Runnable wake;
  private final Queue<LongConsumer> waiting = new ConcurrentLinkedQueue<>();

  /**
   * @param wake called, from any thread, when an answer waits for the next step
   */
  Proposals(OrderedLogs logs, Duration retryAfter, Runnable wake) {
    this.logs = logs;
    this.retryAfter = retryAfter;
    this.wake = wake;
  }

  /** Has something done in the next step, which tells the time. */
  void later(LongConsumer work) {
    waiting.add(work);
    wake.run();
  }

  /** Does what has come since the last step. */
  void handle(long now) {
    for (LongConsumer next = waiting.poll(); next != null; next = waiting.poll()) {
      next.accept(now);
    }
  }

  /**
   * Proposes one entry.
   *
   * @param attempts what it carries
   */
  void propose(LogId to, ByteString entry, List<Attempt> attempts) {
    attempts.forEach(Attempt::start);
    CompletionStage<LogPosition> outcome;
    try {
      outcome = logs.propose(to, entry);
    } catch (RuntimeException e) {
      outcome = CompletableFuture.failedStage(e);
    }
    var unused =
        outcome.whenComplete(
            (position, failure) -> {
              tell(to, entry.size(), position, failure);
              later(now -> answered(attempts, now, position, failure));
            });
  }

  private void answered(
      List<Attempt> attempts, long now, LogPosition position, @Nullable Throwable failure) {
    for (Attempt attempt : attempts) {
      if (failure == null) {
        attempt.commit(position.index());
      } else {
        attempt.fail(now, retryAfter.toMillis());
      }
    }
  }

  private static void tell(
      LogId to, int bytes, @Nullable LogPosition position, @Nullable Throwable failure) {
    if (failure == null) {
      log.atDebug()
          .addKeyValue("log", to)
          .addKeyValue("bytes", bytes)
          .addKeyValue("index", position == null ? "unknown" : position.index())
          .log("committed");
    } else {
      log.atDebug()
          .addKeyValue("log", to)
          .addKeyValue("bytes", bytes)
          .addKeyValue("reason", failure.getMessage())
          .log("not committed, will be proposed again");
    }
  }
}
