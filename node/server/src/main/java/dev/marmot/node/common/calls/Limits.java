package dev.marmot.node.common.calls;

import dev.marmot.node.control.ControlException;
import dev.marmot.node.control.ControlException.Kind;
import dev.marmot.proto.v1.BarrierRequest;
import java.time.Duration;

/** How much a request may ask for, and what it gets when it does not say. Pure functions. */
public final class Limits {
  private static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(30);
  private static final Duration LONGEST_TIMEOUT = Duration.ofHours(1);
  private static final int DEFAULT_PAGE = 100;
  private static final int LARGEST_PAGE = 1_000;

  private Limits() {}

  /** For how long a barrier may take. */
  public static Duration timeout(BarrierRequest request) {
    return timeout(request.getTimeoutMillis());
  }

  /** The same for any call; 0 when it does not say. */
  public static Duration timeout(long millis) {
    if (millis < 0 || millis > LONGEST_TIMEOUT.toMillis()) {
      throw new ControlException(
          Kind.INVALID, "timeout: must be at most 1h (got " + millis + " ms)");
    }
    return millis == 0 ? DEFAULT_TIMEOUT : Duration.ofMillis(millis);
  }

  /** How many entries a page may have. */
  public static int page(long after, int limit) {
    if (after < 0 || limit < 0 || limit > LARGEST_PAGE) {
      throw new ControlException(
          Kind.INVALID,
          "after: must be the id of an entry, limit: at most %d (got %s and %s)"
              .formatted(
                  LARGEST_PAGE, Long.toUnsignedString(after), Integer.toUnsignedString(limit)));
    }
    return limit == 0 ? DEFAULT_PAGE : limit;
  }
}
