package dev.marmot.sqlite.file.bookkeeping;

import java.time.Duration;

/**
 * Decides when the background work of schema change capture runs. A simulation replaces it, so that
 * no thread and no real clock takes part in a schedule.
 */
public interface SchemaScheduler {
  /** Threads and real time. */
  SchemaScheduler SYSTEM = new SchemaScheduler() {};

  /**
   * Offers the periodic task that advances the read snapshot.
   *
   * @return false if the store must run it on a thread of its own
   */
  default boolean schedule(Runnable task) {
    return false;
  }

  /** The applier is about to take the write lock to change the schema or Marmot's triggers. */
  default void beforeLock() {}

  /** Waits between two looks at a schema that is changing. */
  default void sleep(Duration time) throws InterruptedException {
    Thread.sleep(time.toMillis()); // the end of a migration raises no event
  }
}
