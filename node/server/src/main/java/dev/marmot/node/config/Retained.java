package dev.marmot.node.config;

import dev.marmot.raft.Retention;
import dev.marmot.sqlite.file.bookkeeping.StoreOptions;

/** How much a node keeps. These options may change while it runs. Thread-safe. */
public final class Retained {
  public static final int DEFAULT_LOG_ENTRIES = 1024;
  public static final int DEFAULT_CONFLICT_ARCHIVE_MB = 1024;

  private volatile int logEntries;
  private volatile int conflictRows;
  private volatile int conflictArchiveMb;

  Retained(ConfigValues values) {
    logEntries = values.number("max-log-entries", DEFAULT_LOG_ENTRIES, 16, Integer.MAX_VALUE);
    conflictRows =
        values.number("max-conflicts", StoreOptions.DEFAULT_CONFLICT_ROWS, 100, Integer.MAX_VALUE);
    conflictArchiveMb =
        values.bytes(
            "max-conflict-archive-mb", 1 << 20, DEFAULT_CONFLICT_ARCHIVE_MB, 1, Integer.MAX_VALUE);
  }

  /** What a raft log keeps for nodes that lag behind. */
  public Retention logs() {
    return new Retention(logEntries, Retention.DEFAULT.bytes());
  }

  /** Entries of the conflict log; the excess is evicted or archived. */
  public int conflictRows() {
    return conflictRows;
  }

  /** Size of the conflict archive beyond which its oldest file is deleted. */
  public long conflictBytes() {
    return (long) conflictArchiveMb << 20;
  }

  /** The options were read again. */
  public void follow(Retained now) {
    logEntries = now.logEntries;
    conflictRows = now.conflictRows;
    conflictArchiveMb = now.conflictArchiveMb;
  }

  @Override
  public String toString() {
    return logEntries + " log entries, " + conflictRows + " conflicts";
  }
}
