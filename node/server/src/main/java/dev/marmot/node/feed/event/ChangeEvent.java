package dev.marmot.node.feed.event;

import com.google.protobuf.ByteString;

/**
 * One event of the change feed (docs/guides/change-feed.md#events). Immutable.
 *
 * @param id the same whenever and wherever this event is delivered to this sink
 * @param position in the order log; the events of one position are one transaction
 * @param history the life of the cluster to which the position belongs
 * @param table of a row or value; empty for the other kinds
 * @param keyHash of a row's table and key, to spread rows over partitions; else 0
 * @param json one object in UTF-8, without a line break
 */
public record ChangeEvent(
    Kind kind,
    String id,
    long position,
    String history,
    String table,
    long keyHash,
    ByteString json) {
  /** What it tells. */
  public enum Kind {
    BEGIN,
    SCHEMA,
    ROW,
    /** A piece of a large value, ahead of its row. */
    VALUE,
    END
  }
}
