package dev.marmot.sqlite;

/**
 * An image that this node cannot store, and the node that wrote it.
 *
 * @param id larger for those that came later
 */
public record Held(long id, RowImage image, int origin, String reason) {
  /**
   * Reason of a row that violates a constraint only until {@code origin} has sent the rest of its
   * transaction (see {@code ViolatingRows}).
   */
  public static final String WAITING = "it waits for the remaining rows of a transaction";

  /** Reason of a row that is tried again after each change set. */
  public static final String CONTESTED = "another row here has the same value in a UNIQUE column";

  public boolean contested() {
    return reason.equals(CONTESTED);
  }

  /** Whether the row waits for further rows of {@code origin}. */
  public boolean waiting() {
    return reason.equals(WAITING);
  }
}
