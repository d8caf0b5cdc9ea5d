package dev.marmot.node.replication;

import dev.marmot.sqlite.ChangeSet;

/** Is told how long replication takes. Implementations are thread-safe, quick, and never throw. */
public interface Timings {
  Timings NONE = new Timings() {};

  /** Parts of the way of a change set. */
  enum Step {
    /** Reading the changed rows from the file. */
    CAPTURE,
    /** Making them durable in the file of their origin. */
    SYNC,
    /** Committing an entry with rows in the log of a shard. */
    SHARD,
    /** Committing an entry in the order log. */
    ORDER,
    /** Holding the write lock of the file to apply change sets. */
    APPLY
  }

  default void took(Step step, long nanos) {}

  /** Rows were read from the file to be sent. */
  default void captured(int rows) {}

  /** A change set is in the file. */
  default void visible(ChangeSet changes) {}
}
