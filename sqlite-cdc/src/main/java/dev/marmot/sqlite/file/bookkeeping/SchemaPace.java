package dev.marmot.sqlite.file.bookkeeping;

import java.time.Duration;
import java.util.Set;

/**
 * How schema changes replicate. Immutable.
 *
 * @param gap a schema has to stand still for so long before its change is taken for complete
 * @param longestLock what would keep the application from writing for longer is done in short steps
 * @param manyRows a migration that touches more rows is sent in stages, or compared afterwards
 * @param leftOut none, except in the simulation
 */
public record SchemaPace(
    Duration gap,
    Duration longestLock,
    long manyRows,
    Set<SchemaRule> leftOut,
    SchemaScheduler scheduler) {
  /** The longest pause that a node expects between two statements of a migration. */
  public static final Duration GAP = Duration.ofMillis(500);

  public static final Duration LONGEST_LOCK = Duration.ofSeconds(1);

  /** In real time. */
  public SchemaPace(Duration gap, Duration longestLock, long manyRows, Set<SchemaRule> leftOut) {
    this(gap, longestLock, manyRows, leftOut, SchemaScheduler.SYSTEM);
  }

  /** With all rules. */
  public SchemaPace(Duration gap, Duration longestLock) {
    this(gap, longestLock, 5_000, Set.of());
  }

  /** With the usual steps. */
  public SchemaPace(Duration gap) {
    this(gap, LONGEST_LOCK);
  }

  /** For the simulation. */
  public SchemaPace with(SchemaScheduler other) {
    return new SchemaPace(gap, longestLock, manyRows, leftOut, other);
  }
}
