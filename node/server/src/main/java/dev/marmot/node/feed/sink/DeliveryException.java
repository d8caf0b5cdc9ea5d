package dev.marmot.node.feed.sink;

import java.io.IOException;
import java.time.Duration;

/** A failed delivery, with what it says about the next attempt. */
public final class DeliveryException extends IOException {
  private static final long serialVersionUID = 1L;

  private final Blame blame;
  private final Duration retryAfter;
  private final int delivered;

  /** Whether the size of the batch caused the failure. */
  public enum Blame {
    NOT_SIZE,
    /** A timeout or a reset connection: some receivers refuse large bodies that way. */
    MAYBE_SIZE,
    SIZE
  }

  DeliveryException(String message, Blame blame, Duration retryAfter) {
    super(message);
    this.blame = blame;
    this.retryAfter = retryAfter;
    this.delivered = 0;
  }

  DeliveryException(String message, Blame blame, Throwable cause) {
    super(message, cause);
    this.blame = blame;
    this.retryAfter = Duration.ZERO;
    this.delivered = 0;
  }

  DeliveryException(String message, int delivered, Throwable cause) {
    super(message, cause);
    this.blame = Blame.NOT_SIZE;
    this.retryAfter = Duration.ZERO;
    this.delivered = delivered;
  }

  /** How many events at the start of the batch have arrived, and are not offered again. */
  public int delivered() {
    return delivered;
  }

  public Blame blame() {
    return blame;
  }

  /** How long the receiver wants no further request; zero if it did not say. */
  public Duration retryAfter() {
    return retryAfter;
  }
}
