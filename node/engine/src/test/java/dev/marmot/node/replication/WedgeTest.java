package dev.marmot.node.replication;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.marmot.raft.JobThread;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class WedgeTest {
  @Test
  void threadThatHangsInAStep_isWedged_oneThatRestsOrWorksIsNot() {
    CompletableFuture<Void> end = new CompletableFuture<>();
    Thread hanging = JobThread.daemon("hanging", end::join);
    hanging.start();
    Wedge hangs = new Wedge(hanging, Duration.ofMillis(50));
    Wedge rests = new Wedge(hanging, Duration.ofMillis(50));
    Wedge works = new Wedge(Thread.currentThread(), Duration.ofMillis(50));
    hangs.inStep(true);
    works.inStep(true);
    await()
        .atMost(Duration.ofMinutes(1))
        .pollInSameThread()
        .until(
            () -> {
              assertThat(rests.holds()).isFalse();
              assertThat(works.holds()).isFalse();
              return hangs.holds();
            });
    end.complete(null);
  }
}
