package dev.marmot.node.config;

import dev.marmot.raft.Retention;
import dev.marmot.sqlite.bookkeeping.StoreOptions;

/** How much a node keeps. These options may change while it runs. Thread-safe. */
public final class Retained {
  public static final int DEFAULT_LOG_ENTRIES = 1024;

  private volatile int logEntries;
  private volatile int conflictRows;

  Retained(ConfigValues values) {
    logEntries = values.number("max-log-entries", DEFAULT_LOG_ENTRIES, 16, Integer.MAX_VALUE);
    conflictRows =
        values.number("max-conflicts", StoreOptions.DEFAULT_CONFLICT_ROWS, 100, Integer.MAX_VALUE);
  }

  /** What a raft log keeps for nodes that lag behind. */
  public Retention logs() {
    return new Retention(logEntries, Retention.DEFAULT.bytes());
  }

  /** Entries of the conflict log; when one more comes, the oldest go. */
  public int conflictRows() {
    return conflictRows;
  }

  /** The options were read again. */
  public void follow(Retained now) {
    logEntries = now.logEntries;
    conflictRows = now.conflictRows;
  }

  @Override
  public String toString() {
    return logEntries + " log entries, " + conflictRows + " conflicts";
  }
}
