package dev.marmot.node.common.replica;

import java.time.Duration;

/**
 * Has a primary's data refuse writes when this process dies, or does not renew its lease. Confined
 * to one thread at a time.
 */
public interface WriteFence extends AutoCloseable {
  /** For a directory, whose writes end only with its application. */
  WriteFence NONE = new WriteFence() {};

  /** The error of the application's writes on a primary that has stopped. */
  static String message(int node) {
    return "cannot write: Marmot node %d has stopped, and another node may be the primary; start Marmot, or write on the primary"
        .formatted(node);
  }

  /**
   * Postpones the fence, or sets it up.
   *
   * @param time after which it acts, without a further call
   * @return whether the last call was too long ago, so that writes may have been refused
   */
  default boolean postpone(Duration time) {
    return false;
  }

  /**
   * Nothing happens when this process ends, until the next {@link #postpone}.
   *
   * @return whether it was set up, so that writes may have been refused
   */
  default boolean cancel() {
    return false;
  }

  /** Has writes refused now, unless that is cancelled. */
  @Override
  default void close() {}
}
