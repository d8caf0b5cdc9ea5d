package dev.marmot.raft;

import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class JobThreadTest {
  @Test
  void repeat_roundThatFails_isNotTheLast() {
    ScheduledExecutorService thread = JobThread.open("test");
    AtomicInteger rounds = new AtomicInteger();
    try {
      JobThread.repeat(
          thread,
          "counting",
          Duration.ZERO,
          Duration.ofMillis(1),
          () -> {
            if (rounds.incrementAndGet() == 1) {
              throw new IllegalStateException("on purpose");
            }
          });
      await().atMost(Duration.ofMinutes(1)).until(() -> rounds.get() > 1);
    } finally {
      thread.shutdownNow();
    }
  }
}
