package dev.marmot.directory;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;

/** The seeds that the options of {@code scripts/simulate} choose. */
final class Seeds {
  private Seeds() {}

  interface Trial {
    void play(long seed) throws IOException;
  }

  /** Returns the range that it has played; without options, so many from 1 on. */
  static String play(int count, Trial trial) {
    Instant end = Instant.now().plus(Duration.ofMinutes(Long.getLong("minutes", 0)));
    long from = Long.getLong("seed", Long.getLong("from", 1));
    long least = Long.getLong("count", Long.getLong("seed") == null ? count : 1);
    long seed = from;
    for (; seed < from + least || Instant.now().isBefore(end); seed++) {
      try {
        trial.play(seed);
      } catch (AssertionError | IOException | RuntimeException e) {
        throw new AssertionError("seed " + seed + ": " + e, e);
      }
    }
    return "seeds %d to %d".formatted(from, seed - 1);
  }
}
