package dev.marmot.node.simulation.schema;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import dev.marmot.raft.file.FileTrees;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Races over generated schemas. {@code -Dfrom} and {@code -Dcount} choose the seeds, each of which
 * is one schema with twenty races, or {@code -Draces}. {@code -Dfrom=2 -Dstep=3} gives only schemas
 * with tables whose last writer wins.
 */
@Tag("ci")
final class GeneratedRacesTest {
  private static final int RACES = Integer.getInteger("races", 20);

  @TempDir Path directory;

  /** A snapshot hides from the history that an insert has not seen the row under its key. */
  @Test
  void insertOverADeferredRow_isALaterClaim() throws SQLException {
    try (RaceTrial trial = new RaceTrial(directory, 207)) {
      for (int i = 0; i < 20; i++) {
        assertThatCode(trial::race).doesNotThrowAnyException();
      }
    }
  }

  @Test
  void races_keepEveryOldRow_andAllConstraints() throws SQLException, IOException {
    long from = Long.getLong("from", 1);
    Map<String, List<String>> failures = new TreeMap<>();
    int races = 0;
    for (int n = 0; n < Integer.getInteger("count", 15); n++) {
      long seed = from + n * Long.getLong("step", 1);
      Path place = Files.createDirectory(directory.resolve("seed" + seed));
      try (RaceTrial trial = new RaceTrial(place, seed)) {
        for (int i = 0; i < RACES; i++) {
          races++;
          trial.race();
        }
      } catch (RaceTrial.Failure e) {
        System.out.printf("seed %d failed: %s%n", seed, e.kind);
        failures
            .computeIfAbsent(e.kind, kind -> new ArrayList<>())
            .add("seed " + seed + ": " + e.getMessage());
      }
      FileTrees.delete(place);
    }
    System.out.printf("%d races from seed %d on%n", races, from);
    StringBuilder report = new StringBuilder();
    failures.forEach(
        (kind, stories) ->
            report.append(
                "%d times %s (%s), the shortest with %s%n"
                    .formatted(
                        stories.size(),
                        kind,
                        stories.stream()
                            .map(it -> it.substring(0, it.indexOf(':')))
                            .collect(Collectors.joining(", ")),
                        Collections.min(stories, Comparator.comparingInt(String::length)))));
    assertThat(failures.size()).withFailMessage("of %d races:%n%s", races, report).isZero();
  }
}
