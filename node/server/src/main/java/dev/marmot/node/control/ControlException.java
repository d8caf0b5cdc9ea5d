package dev.marmot.node.control;

/**
 * A call to a node failed. The message gives reason and remedy; {@link Kind} says whether to repeat
 * it.
 */
public final class ControlException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  private final Kind kind;

  public ControlException(Kind kind, String message) {
    super(message);
    this.kind = kind;
  }

  public ControlException(Kind kind, String message, Throwable cause) {
    super(message, cause);
    this.kind = kind;
  }

  /** Returns why the call failed, which decides whether a retry is safe. */
  public Kind kind() {
    return kind;
  }

  /** Why a call failed. */
  public enum Kind {
    /** The request itself is wrong; repeating it is futile. */
    INVALID,
    /** The secret is missing or wrong. */
    UNAUTHENTICATED,
    /** Not from there. */
    FORBIDDEN,
    /** What was asked for is not kept any more; repeating it here is futile. */
    GONE,
    /** Too many requests wait; repeat later. */
    BUSY,
    /** It was not done because of something in the node. */
    FAILED,
    /** It may have been done or not. */
    UNKNOWN_OUTCOME,
    /** The node is not there or not ready; safe to repeat. */
    UNAVAILABLE,
    /** It was not done in time and left nothing behind; safe to repeat. */
    TIMEOUT
  }
}
