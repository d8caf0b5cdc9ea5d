package dev.marmot.node.failover.exec;

import java.time.Duration;

/**
 * When to restart an application that fails, and when to try another node. Both pauses double, so
 * that a cluster whose application fails everywhere hands over less and less often. Confined to the
 * supervisor's thread.
 */
final class RestartPolicy {
  private static final int ATTEMPTS_PER_TERM = 3;
  private static final Duration LONGEST_DELAY = Duration.ofSeconds(15);
  private static final Duration FIRST_ABSENCE = Duration.ofSeconds(30);
  private static final Duration LONGEST_ABSENCE = Duration.ofMinutes(10);

  private final Duration firstDelay;
  private final Duration stableAfter;
  private int failures;
  private int failuresInTerm;
  private int stepDowns;

  RestartPolicy() {
    this(Duration.ofMillis(500), Duration.ofSeconds(30));
  }

  RestartPolicy(Duration firstDelay, Duration stableAfter) {
    this.firstDelay = firstDelay;
    this.stableAfter = stableAfter;
  }

  /** Counts a failure, and returns the pause before the next start. */
  Duration failed() {
    failuresInTerm++;
    return doubled(firstDelay, failures++, LONGEST_DELAY);
  }

  /** Call before {@link #failed} for a run that hung. It took long, so it counts twice. */
  void hung() {
    failuresInTerm++;
  }

  /** Failures since the last stable run. */
  int failures() {
    return failures;
  }

  /** A run that has lasted long enough clears the record. */
  void running(Duration age) {
    if (age.compareTo(stableAfter) >= 0) {
      failures = 0;
      failuresInTerm = 0;
      stepDowns = 0;
    }
  }

  boolean shouldStepDown() {
    return failuresInTerm >= ATTEMPTS_PER_TERM;
  }

  /** How long this node does not stand for election if it steps down now. */
  Duration absence() {
    return doubled(FIRST_ABSENCE, stepDowns, LONGEST_ABSENCE);
  }

  void steppedDown() {
    stepDowns++;
    failuresInTerm = 0;
  }

  private static Duration doubled(Duration first, int times, Duration longest) {
    Duration pause = first.multipliedBy(1L << Math.min(times, 20));
    return pause.compareTo(longest) < 0 ? pause : longest;
  }
}
