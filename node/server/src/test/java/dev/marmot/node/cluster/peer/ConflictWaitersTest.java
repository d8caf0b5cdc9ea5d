package dev.marmot.node.cluster.peer;

import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.node.cluster.peer.ConflictWaiters.Receivers;
import dev.marmot.raft.NodeId;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** When entries of the conflict log count as confirmed. */
class ConflictWaitersTest {
  private static final Duration SOON = Duration.ofSeconds(60);
  private static final NodeId TWO = new NodeId(2);
  private static final NodeId THREE = new NodeId(3);
  private static final Receivers ONLY_TWO = new Receivers(List.of(TWO), 1, node -> false);

  private final BlockingQueue<Call> calls = new LinkedBlockingQueue<>();
  private volatile ConflictId end = new ConflictId(1, 5);
  private final ConflictWaiters waiters =
      new ConflictWaiters(
          new NodeId(1),
          () -> end,
          (node, wanted) -> {
            Call call = new Call(node, wanted.id(), new CompletableFuture<>());
            calls.add(call);
            return call.reply();
          });

  private record Call(NodeId node, long upTo, CompletableFuture<Long> reply) {}

  @AfterEach
  void close() {
    waiters.close();
  }

  private CompletableFuture<Long> expect(NodeId node, long upTo) throws Exception {
    Call call = Objects.requireNonNull(calls.poll(SOON.toSeconds(), TimeUnit.SECONDS));
    assertThat(call).isEqualTo(new Call(node, upTo, call.reply()));
    return call.reply();
  }

  @Test
  void entryLoggedDuringACall_needsAnother_andConfirmedOnesNone() throws Exception {
    CompletableFuture<Void> first = waiters.share(ONLY_TWO, SOON);
    CompletableFuture<Long> reply = expect(TWO, 5);
    end = new ConflictId(1, 6);
    CompletableFuture<Void> second = waiters.share(ONLY_TWO, SOON);
    reply.complete(5L);
    reply = expect(TWO, 6);
    assertThat(first).succeedsWithin(SOON);
    assertThat(second).isNotDone();

    reply.complete(6L);
    assertThat(second).succeedsWithin(SOON);
    assertThat(waiters.share(ONLY_TWO, SOON)).succeedsWithin(SOON);
    assertThat(calls).isEmpty();
  }

  @Test
  void anotherFile_isConfirmedAnew_pageByPage() throws Exception {
    for (int file = 1; file <= 2; file++) {
      end = new ConflictId(file, 5);
      CompletableFuture<Void> shared = waiters.share(ONLY_TWO, SOON);
      expect(TWO, 5).complete(3L);
      expect(TWO, 5).complete(5L);
      assertThat(shared).succeedsWithin(SOON);
    }
  }

  @Test
  void majority_retriesAFailure_andDoesNotWaitForTheRest() throws Exception {
    CompletableFuture<Void> shared =
        waiters.share(new Receivers(List.of(TWO, THREE), 1, node -> false), SOON);
    expect(TWO, 5).completeExceptionally(new IOException("refused"));
    var unused = expect(THREE, 5);
    CompletableFuture<Long> retry = expect(TWO, 5);
    assertThat(shared).isNotDone();

    retry.complete(5L);
    assertThat(shared).succeedsWithin(SOON);
  }

  @Test
  void serverThatSeemsDown_isTriedOnceForNewEntries() throws Exception {
    Receivers down = new Receivers(List.of(TWO), 1, node -> true);
    for (int id = 5; id <= 6; id++) {
      end = new ConflictId(1, id);
      CompletableFuture<Void> shared = waiters.share(down, SOON);
      CompletableFuture<Long> reply = expect(TWO, id);
      assertThat(shared).isNotDone();

      reply.completeExceptionally(new IOException("refused"));
      assertThat(shared).succeedsWithin(SOON);
      assertThat(waiters.share(down, SOON)).succeedsWithin(SOON);
    }
  }

  @Test
  void noAnswer_timesOut() {
    assertThat(waiters.share(ONLY_TWO, Duration.ofMillis(1)))
        .failsWithin(SOON)
        .withThrowableThat()
        .withCauseInstanceOf(TimeoutException.class);
  }
}
