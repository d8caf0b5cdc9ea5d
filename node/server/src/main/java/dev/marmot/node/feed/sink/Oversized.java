package dev.marmot.node.feed.sink;

import dev.marmot.node.feed.event.ChangeEvent;

/** Describes an event that a receiver refuses for its size. Pure functions. */
final class Oversized {
  private Oversized() {}

  /** Such an event blocks its sink: skipping it would leave the consumer with wrong rows. */
  static String advice(ChangeEvent event, String limit) {
    return "event %s%s has %d bytes; raise %s, or add the sink again with omit=TABLE.COLUMN"
        .formatted(
            event.id(),
            event.table().isEmpty() ? "" : " of table " + event.table(),
            event.json().size(),
            limit);
  }
}
