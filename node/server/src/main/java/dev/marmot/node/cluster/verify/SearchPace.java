package dev.marmot.node.cluster.verify;

import dev.marmot.sqlite.capture.watch.Commits;
import java.time.Duration;
import java.util.Optional;

/**
 * When the next search for missed writes is due. The pause after a search grows with its duration,
 * which bounds its share of the time. Immutable.
 *
 * @param covered the commits that the last complete search has covered; empty before the first
 * @param keyless so many keyless commits call for no search
 * @param took the duration of the last search
 */
record SearchPace(Optional<Commits> covered, long keyless, Duration took) {
  static final SearchPace FIRST = new SearchPace(Optional.empty(), 0, Duration.ZERO);

  private static final Duration AFTER_KEYLESS = Duration.ofSeconds(1);
  private static final Duration WITH_MIRROR = Duration.ofSeconds(10);

  /** All nodes then read their files. */
  private static final Duration WITH_STANDBYS = Duration.ofMinutes(5);

  private static final int KEYLESS_FACTOR = 50;
  private static final int FACTOR = 200;

  boolean hasKeyless(Commits now) {
    return now.keyless() != keyless;
  }

  /**
   * The keyless commits so far were Marmot's own, so that a start or a failover calls for no haste.
   */
  SearchPace excusing(Commits now) {
    return new SearchPace(covered, now.keyless(), took);
  }

  /**
   * @param commits those before the search, if it was complete
   */
  SearchPace after(Optional<Commits> commits, Duration duration) {
    return new SearchPace(
        commits.or(() -> covered), commits.map(Commits::keyless).orElse(keyless), duration);
  }

  /**
   * @param pause since the last search ended
   */
  boolean isDue(Commits now, Duration pause, boolean hasMirror) {
    if (hasKeyless(now) || (covered.isEmpty() && hasMirror)) {
      return isOver(pause, AFTER_KEYLESS, KEYLESS_FACTOR);
    }
    return !covered.equals(Optional.of(now))
        && isOver(pause, hasMirror ? WITH_MIRROR : WITH_STANDBYS, FACTOR);
  }

  private boolean isOver(Duration pause, Duration least, int factor) {
    return pause.compareTo(least) >= 0 && pause.compareTo(took.multipliedBy(factor)) >= 0;
  }
}
