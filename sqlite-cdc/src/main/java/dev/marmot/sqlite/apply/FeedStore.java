package dev.marmot.sqlite.apply;

import dev.marmot.sqlite.Migration;

/**
 * A replica that no application writes, and that notes what each entry of the order log does to it
 * (docs/internals/merging.md#the-mirror). Confined to one thread.
 */
public interface FeedStore {
  /** The rows. Nothing is ever pending in them. */
  ApplyTarget replica();

  /**
   * As {@link ApplyTarget#prepare}; the transaction of the change notes it, too.
   *
   * @param millis when the origin found the change, since 1970
   */
  PreparedMigration prepare(Migration migration, long millis);

  /** What the open transaction of the replica writes from now on happens at this position. */
  void begin(long position, int origin, long millis);

  /** Whether it was made from estimated rows, and the order log has yet to accept it. */
  default boolean isSeeded() {
    return false;
  }

  /** That was all of the position. */
  void end();
}
