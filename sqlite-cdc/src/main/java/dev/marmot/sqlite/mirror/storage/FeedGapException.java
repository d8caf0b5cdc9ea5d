package dev.marmot.sqlite.mirror.storage;

/** What comes behind a position is not kept, or not any more. */
public final class FeedGapException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  public FeedGapException(long position, String why) {
    super(
        "cannot resume after position %d: %s; start again from a snapshot"
            .formatted(position, why));
  }
}
