package dev.marmot.node.common.units;

import java.time.Duration;
import java.util.concurrent.ThreadLocalRandom;

/**
 * Pauses that double after each failure; half of each is drawn, so that nodes fall out of step.
 * Confined to one thread.
 */
public final class Backoff {
  private static final long FIRST_MILLIS = 250;
  private final long mostMillis;
  private long millis = FIRST_MILLIS;

  public Backoff(Duration longest) {
    this.mostMillis = longest.toMillis();
  }

  /** Waits after a failure. */
  public void pause() throws InterruptedException {
    Thread.sleep(ThreadLocalRandom.current().nextLong(millis / 2, millis));
    millis = Math.min(mostMillis, 2 * millis);
  }

  /** It has worked: the next pause is short again. */
  public void reset() {
    millis = FIRST_MILLIS;
  }
}
