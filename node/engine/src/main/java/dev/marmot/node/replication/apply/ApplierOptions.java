package dev.marmot.node.replication.apply;

import java.time.Duration;

/**
 * How a node applies. Immutable.
 *
 * @param maxRows rows after which an apply transaction takes no further entry
 * @param pause for how long on average the write lock is left free after an apply transaction, so
 *     that the application is never starved; longer after a long one ({@link Rhythm#turn})
 * @param maxHold how long an apply transaction should hold the write lock at most; one change set
 *     is always applied whole
 * @param patience how long changes wait at most until an application that writes often has just
 *     committed
 */
public record ApplierOptions(int maxRows, Duration pause, Duration maxHold, Duration patience) {
  /** What a node uses unless told otherwise. */
  public static final ApplierOptions DEFAULT =
      new ApplierOptions(
          20_000, Duration.ofMillis(5), Duration.ofMillis(100), Duration.ofMillis(50));

  /** The same with another bound for one apply transaction. */
  public ApplierOptions withMaxHold(Duration hold) {
    return new ApplierOptions(maxRows, pause, hold, patience);
  }

  /** The same with another patience. */
  public ApplierOptions withPatience(Duration other) {
    return new ApplierOptions(maxRows, pause, maxHold, other);
  }
}
