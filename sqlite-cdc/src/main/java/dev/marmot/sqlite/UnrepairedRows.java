package dev.marmot.sqlite;

import java.util.OptionalLong;
import java.util.function.BiConsumer;
import java.util.function.Predicate;

/**
 * The rows of a mirror that violate a constraint until their repairs are ordered. While there are
 * any, the feed's transaction stays open (docs/internals/feed.md#repairs). Confined to the mirror's
 * transactions.
 */
public interface UnrepairedRows {
  /**
   * Tells each changed row of the present position, as it was and as it is; tombstones for none.
   */
  void watch(BiConsumer<RowImage, RowImage> changes);

  void add(RowImage key, long position);

  /** Gives up on the rows that were added up to a position. */
  void removeUpTo(long position);

  /** Forgets rows until it meets one that is not repaired. */
  void removeWhile(Predicate<RowImage> repaired);

  /** The first position of the open transaction. */
  OptionalLong since();
}
