package dev.marmot.node.simulation.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.node.simulation.oracle.KnownFault;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** The runs of {@code scripts/simulate}; not part of the ordinary build. */
final class LongSimulator {
  private final SortedMap<String, Long> counts = new TreeMap<>();
  private final List<Verdict> failures = new ArrayList<>();
  private final long begun = System.nanoTime();

  @Test
  void schedules_differFromAPlainFileOnlyAsExpected() {
    Long seed = Long.getLong("seed");
    if (seed == null) {
      campaign();
    } else {
      Verdict verdict = Verdict.of(mix(seed), System.out::println);
      add(verdict);
      System.out.println(verdict);
    }
    assertThat(failures).as("replay with scripts/simulate --seed").isEmpty();
  }

  private void campaign() {
    long from = Long.getLong("from", System.currentTimeMillis() * 1_000);
    long end = from + Long.getLong("count", Long.MAX_VALUE / 2);
    long seconds = 60 * Long.getLong("minutes", 10);
    AtomicLong next = new AtomicLong(from);
    IntStream.range(0, Runtime.getRuntime().availableProcessors())
        .parallel()
        .forEach(
            thread ->
                LongStream.generate(next::getAndIncrement)
                    .takeWhile(seed -> seed < end && seconds() < seconds)
                    .forEach(seed -> add(Verdict.of(mix(seed), line -> {}))));
    counts.forEach((event, count) -> System.out.printf("%,11d %s%n", count, event));
    System.out.printf("seeds from %d on, %d s, %d failed%n", from, seconds(), failures.size());
  }

  private static Mix mix(long seed) {
    String rule = System.getProperty("without");
    return rule == null ? Mix.of(seed) : Mix.of(seed).without(rule);
  }

  private synchronized void add(Verdict verdict) {
    verdict
        .log()
        .counts()
        .forEach(
            (event, count) -> {
              if (event.startsWith(KnownFault.EVENT) && !counts.containsKey(event)) {
                System.out.printf(
                    "after %d s, seed %d: %s%n", seconds(), verdict.mix().seed(), event);
              }
              counts.merge(event, count, Long::sum);
            });
    counts.merge("schedules", 1L, Long::sum);
    if (verdict.failure().isPresent()) {
      failures.add(verdict);
      System.out.println(verdict);
    }
  }

  private long seconds() {
    return TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - begun);
  }
}
