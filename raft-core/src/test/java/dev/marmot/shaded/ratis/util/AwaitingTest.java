package dev.marmot.shaded.ratis.util;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** What the classes of Ratis get wrong whose places ours take. */
class AwaitingTest {
  private static final long PATIENCE_SECONDS = 20;

  @Test
  void signalsBeforeTheWait_endOneWait() throws InterruptedException {
    AwaitForSignal signal = new AwaitForSignal("test");
    signal.signal();
    signal.signal();
    assertThat(signal.await(1, TimeUnit.MILLISECONDS)).isTrue();
    assertThat(signal.await(1, TimeUnit.MILLISECONDS)).isFalse();
  }

  @Test
  void job_runsAgainForASignalMeanwhile_andClosingDoesNotWaitForIt() throws InterruptedException {
    Semaphore begun = new Semaphore(0);
    Semaphore mayEnd = new Semaphore(0);
    Runnable job =
        () -> {
          begun.release();
          mayEnd.acquireUninterruptibly();
        };
    try (AwaitToRun jobs = new AwaitToRun("test", job).start()) {
      jobs.signal();
      assertThat(begun.tryAcquire(PATIENCE_SECONDS, TimeUnit.SECONDS)).isTrue();
      jobs.signal();
      mayEnd.release();
      assertThat(begun.tryAcquire(PATIENCE_SECONDS, TimeUnit.SECONDS)).isTrue();
    } finally {
      mayEnd.release();
    }
  }
}
