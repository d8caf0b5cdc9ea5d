package dev.marmot.node.simulation.schema;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * The long run of scripts/simulate --migrations, --pairs and the other narrower simulations on
 * files; not part of the ordinary build.
 */
final class LongMigrations {
  @TempDir Path directory;

  @Test
  void schedules_forSomeTime_noneFails() throws Exception {
    long from = Long.getLong("from", System.currentTimeMillis() * 1_000);
    long end = from + Long.getLong("count", Long.MAX_VALUE / 2);
    long deadline =
        System.nanoTime() + Duration.ofMinutes(Integer.getInteger("minutes", 10)).toNanos();
    List<String> failures = new ArrayList<>();
    Map<String, Integer> events = new TreeMap<>();
    long seed = from;
    for (; seed < end && System.nanoTime() < deadline; seed++) {
      Path place = Files.createDirectory(directory.resolve("seed" + seed));
      try {
        if (Boolean.getBoolean("single_writer")) {
          new SingleWriterTrial(seed, events).run(place);
        } else if (Boolean.getBoolean("keys")) {
          try (KeysTrial trial = new KeysTrial(seed, place, Set.of(), events)) {
            trial.run();
          }
        } else if (Boolean.getBoolean("merging")) {
          new MergeTrial(seed, place, events).run(MergeTrial.ROUNDS);
        } else if (Boolean.getBoolean("pairs")) {
          new PairTrial(seed, place, events).run(PairTrial.PAIRS);
        } else if (Boolean.getBoolean("primary")) {
          new PrimaryTrial(seed, events, Set.of()).run(place);
        } else {
          new MigrationsTrial(seed).run(place);
        }
      } catch (Exception | AssertionError e) {
        failures.add(
            "seed " + seed + ": " + e.toString().lines().limit(4).collect(Collectors.joining(" ")));
        System.out.println(
            Boolean.getBoolean("trace") ? "seed " + seed + ": " + e : failures.getLast());
      }
      delete(place);
    }
    System.out.printf("%,d schedules from seed %d on%n", seed - from, from);
    events.forEach((event, count) -> System.out.printf("%,9d %s%n", count, event));
    assertThat(failures).isEmpty();
  }

  /** Each leaves some files of some hundred KiB. */
  private static void delete(Path place) throws Exception {
    try (Stream<Path> files = Files.walk(place)) {
      for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
        Files.delete(file);
      }
    }
  }
}
