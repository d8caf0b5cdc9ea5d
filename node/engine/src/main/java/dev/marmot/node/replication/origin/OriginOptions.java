package dev.marmot.node.replication.origin;

import dev.marmot.sqlite.CaptureLimits;
import java.time.Duration;

/**
 * How a node sends its own changes. Immutable.
 *
 * @param window most change sets in flight
 * @param windowBytes no further capture while the change sets in flight have more bytes than this
 * @param gatherRows while something is in flight, changes gather until there are this many: cost is
 *     per change set, not per row. 1: never wait
 * @param mostGatherMillis bounds {@link #gatherMillis}; 0: the file is looked at after each commit
 * @param limits size up to which a change set stays whole
 * @param inlineLimit change sets with fewer compressed bytes travel inside their record; 0 = never
 * @param retryAfter first pause before something that failed is proposed again; doubles up to 16
 *     times
 * @param sendsAhead whether change sets that are ordered leave room for more before they are
 *     applied here
 * @param whole whether other nodes apply a transaction that exceeds the limits at once
 */
public record OriginOptions(
    int window,
    long windowBytes,
    int gatherRows,
    int mostGatherMillis,
    CaptureLimits limits,
    int inlineLimit,
    Duration retryAfter,
    boolean sendsAhead,
    boolean whole) {
  /** It splits large transactions, and does not send ahead. */
  public OriginOptions(
      int window,
      long windowBytes,
      int gatherRows,
      int mostGatherMillis,
      CaptureLimits limits,
      int inlineLimit,
      Duration retryAfter) {
    this(
        window,
        windowBytes,
        gatherRows,
        mostGatherMillis,
        limits,
        inlineLimit,
        retryAfter,
        false,
        false);
  }

  /** The default of {@code --inline-limit}. */
  public static final int INLINE_LIMIT = 4 << 10;

  /** What a node uses unless told otherwise, before it sets the inline limit. */
  public static final OriginOptions DEFAULT =
      new OriginOptions(
          4,
          8 << 20,
          500,
          25,
          new CaptureLimits(20_000, 16 << 20),
          0,
          Duration.ofMillis(100),
          true,
          true);

  private static final int ROWS_A_MILLISECOND = 4;
  private static final int MAX_BACKOFF_STEPS = 40;

  /**
   * For how long the file is not looked at after a change set of so many rows. Below some thousand
   * rows a second that is over before the change set is ordered, and delays nothing. Above, it
   * makes the change sets fewer and larger.
   *
   * @param complete whether it has all that was there
   */
  long gatherMillis(int rows, boolean complete) {
    return complete && rows < gatherRows
        ? Math.min(mostGatherMillis, rows / ROWS_A_MILLISECOND)
        : 0;
  }

  /**
   * How much longer changes gather while so many change sets are not applied here. Each of them
   * makes every contended row dearer to apply, so a node that has fallen behind would otherwise
   * stay there.
   */
  long backoffMillis(int inFlight) {
    return (long) mostGatherMillis * Math.clamp(inFlight - 2L * window, 0, MAX_BACKOFF_STEPS);
  }

  /** The same with another inline limit. */
  public OriginOptions withInlineLimit(int bytes) {
    return with(bytes, limits.rows(), whole);
  }

  /**
   * The same with what an operator can set.
   *
   * @param mostRows up to which a change set stays whole
   * @param atOnce whether large transactions arrive whole
   */
  public OriginOptions with(int inlineBytes, int mostRows, boolean atOnce) {
    return new OriginOptions(
        window,
        windowBytes,
        gatherRows,
        mostGatherMillis,
        new CaptureLimits(mostRows, limits.bytes()),
        inlineBytes,
        retryAfter,
        sendsAhead,
        atOnce);
  }
}
