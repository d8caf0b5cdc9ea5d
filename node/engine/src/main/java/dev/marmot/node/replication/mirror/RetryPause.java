package dev.marmot.node.replication.mirror;

import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Collections;
import java.util.List;

/**
 * Spaces the attempts to make a mirror. The first retry follows at once, and the pause then doubles
 * until a mirror lasts. Not thread-safe.
 */
final class RetryPause {
  private static final Duration MAX = Duration.ofMinutes(10);

  /** While replication waits for the mirror. */
  private static final Duration MAX_URGENT = Duration.ofSeconds(10);

  private final InstantSource clock;
  private Instant since = Instant.MIN;
  private Duration length = Duration.ZERO;

  RetryPause(InstantSource clock) {
    this.clock = clock;
  }

  void begin() {
    Instant now = clock.instant();
    boolean lasted = now.isAfter(since.plus(length).plus(MAX));
    length = lasted ? Duration.ZERO : min(MAX, length.multipliedBy(2).plusSeconds(1));
    since = now;
  }

  void end() {
    since = Instant.MIN;
  }

  boolean isOver(boolean urgent) {
    return !clock.instant().isBefore(since.plus(urgent ? min(MAX_URGENT, length) : length));
  }

  private static Duration min(Duration one, Duration other) {
    return Collections.min(List.of(one, other));
  }
}
