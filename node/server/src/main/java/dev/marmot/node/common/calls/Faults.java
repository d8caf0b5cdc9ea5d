package dev.marmot.node.common.calls;

import dev.marmot.node.control.ControlException;
import dev.marmot.node.control.ControlException.Kind;
import dev.marmot.raft.Failures;
import dev.marmot.sqlite.mirror.storage.FeedGapException;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeoutException;

/** Brings failures into the one form that both transports translate. Pure functions. */
public final class Faults {
  private Faults() {}

  /** What a call failed of. */
  public static ControlException of(Throwable thrown) {
    Throwable cause = Failures.root(thrown);
    if (cause instanceof ControlException known) {
      return known;
    }
    if (cause instanceof FeedGapException) {
      return new ControlException(Kind.GONE, String.valueOf(cause.getMessage()), cause);
    }
    if (cause instanceof TimeoutException) {
      return new ControlException(Kind.TIMEOUT, String.valueOf(cause.getMessage()), cause);
    }
    if (cause instanceof RejectedExecutionException) {
      return new ControlException(
          Kind.BUSY, "cannot answer now: too many requests are queued; try again later", cause);
    }
    String message = cause.getMessage() == null ? cause.toString() : cause.getMessage();
    return new ControlException(Kind.FAILED, message, cause);
  }
}
