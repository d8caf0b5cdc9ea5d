package dev.marmot.node.control.handler;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Projects when the keys of each table reach 2^31, from readings of its sequence. Confined to one
 * thread.
 *
 * <p>A rate is the median growth of the last seven periods. So a jump, such as a start value, a
 * join or a renumbering, is no rate, and neither is an import that lasts less than four periods.
 * Periods of three lengths find a runaway table within a minute, steady traffic within an hour, and
 * nightly batches within days. The history is in memory and begins with each start.
 */
final class KeyGrowth {
  static final long LIMIT = 1L << 31;
  private static final int PERIODS = 7;
  private static final Duration YEAR = Duration.ofDays(365);

  // One busy minute says little about a year, so the shortest periods look only a day ahead.
  private final List<Window> windows =
      List.of(
          new Window(Duration.ofSeconds(10), Duration.ofDays(1)),
          new Window(Duration.ofMinutes(10), YEAR),
          new Window(Duration.ofDays(1), YEAR));

  private record Sample(Instant time, Map<String, Long> keys) {}

  /**
   * Takes a reading, and returns when the limit is reached by each table that is near it.
   *
   * @param keys the largest key of each table
   */
  SortedMap<String, Instant> project(Instant now, Map<String, Long> keys) {
    SortedMap<String, Instant> dates = new TreeMap<>();
    for (Window window : windows) {
      window.add(new Sample(now, keys));
      keys.forEach(
          (table, key) ->
              window
                  .timeLeft(table, key)
                  .ifPresent(
                      left -> dates.merge(table, now.plus(left), (a, b) -> a.isBefore(b) ? a : b)));
    }
    return dates;
  }

  /** The readings at the ends of the last periods of one length. */
  private static final class Window {
    private final Duration period;
    private final Duration horizon;
    private final List<Sample> samples = new ArrayList<>();

    Window(Duration period, Duration horizon) {
      this.period = period;
      this.horizon = horizon;
    }

    void add(Sample sample) {
      samples.removeIf(old -> old.time().isAfter(sample.time())); // the clock was set back
      if (samples.isEmpty()
          || !sample.time().isBefore(samples.get(samples.size() - 1).time().plus(period))) {
        samples.add(sample);
      }
      if (samples.size() > PERIODS + 1) {
        samples.remove(0);
      }
    }

    /** Empty if the limit is beyond the horizon, or has been passed. */
    Optional<Duration> timeLeft(String table, long key) {
      double perSecond = rate(table);
      double left = (double) LIMIT - (double) key;
      return left > 0 && left <= perSecond * (double) horizon.toSeconds()
          ? Optional.of(Duration.ofSeconds((long) (left / perSecond)))
          : Optional.empty();
    }

    /** Keys per second. A period without both readings counts as one without growth. */
    private double rate(String table) {
      double[] rates = new double[PERIODS];
      for (int i = 1; i < samples.size(); i++) {
        Sample begin = samples.get(i - 1);
        Sample end = samples.get(i);
        Long from = begin.keys().get(table);
        Long to = end.keys().get(table);
        if (from != null && to != null) {
          double seconds = (double) Duration.between(begin.time(), end.time()).toSeconds();
          rates[i - 1] = (to.doubleValue() - from.doubleValue()) / seconds;
        }
      }
      Arrays.sort(rates);
      return rates[PERIODS / 2];
    }
  }
}
