package dev.marmot.node.feed.event;

import java.util.Locale;

/** Where a consumer begins. Immutable. */
public sealed interface FeedStart {
  /** A place that depends on the moment. */
  enum Named implements FeedStart {
    /** With all rows. */
    SNAPSHOT,
    /** With the oldest change that is kept. */
    OLDEST,
    /** With the next change. */
    NOW
  }

  /**
   * Behind a position that it has seen.
   *
   * @param history to which that belongs; empty when it is not to be checked
   */
  record After(long position, String history) implements FeedStart {}

  /**
   * Reads one.
   *
   * @throws IllegalArgumentException with the reason
   */
  static FeedStart parse(String text) {
    if (text.matches("snapshot|oldest|now")) {
      return Named.valueOf(text.toUpperCase(Locale.ROOT));
    }
    if (!text.matches("(-1|[0-9]{1,18})(@[\\w-]+)?")) {
      throw new IllegalArgumentException(
          "from: must be snapshot, oldest, now, or the last position that was seen (got %s)"
              .formatted(text));
    }
    String[] parts = text.split("@", 2);
    return new After(Long.parseLong(parts[0]), parts.length > 1 ? parts[1] : "");
  }
}
