package dev.marmot.node.simulation.schema;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.base.Splitter;
import dev.marmot.raft.file.FileTrees;
import dev.marmot.sqlite.ProtocolRules.Rule;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Races over generated schemas. {@code -Dfrom} and {@code -Dcount}, or {@code -Dseeds=4,9}, choose
 * the seeds, each of which is one schema with twenty races, or {@code -Draces}. {@code -Dfrom=2
 * -Dstep=3} gives only schemas with tables whose last writer wins.
 */
@Tag("ci")
final class GeneratedRacesTest {
  private static final int RACES = Integer.getInteger("races", 20);

  @TempDir Path directory;

  /**
   * Races that no script can play. In 207, a snapshot hides from the history that an insert has not
   * seen the row under its key. In 2451, a new index refuses the former version of a deferred row.
   * In 3217, a row that an update keeps goes with its parent, and returns with it. In 3478, a child
   * that follows its parent back meets a new index. In 7082, a whole row differs from the one that
   * it replaces only until it follows its parent. In 7167, a key has been corrected since the
   * position that stands for the unnamed deferred keys. In 7740, a parent gets the key that the
   * mirror has given it already. In 10019, a deleted row returns under the key of one that another
   * node updates. In 10579, a lost insert replaces a row that a new index has taken out.
   */
  @ParameterizedTest
  @ValueSource(longs = {207, 2451, 3217, 3478, 7082, 7167, 7740, 10019, 10579})
  void rareRace_endsWell(long seed) throws SQLException {
    try (RaceTrial trial = new RaceTrial(directory, seed, Set.of())) {
      for (int i = 0; i < 20; i++) {
        assertThatCode(trial::race).doesNotThrowAnyException();
      }
    }
  }

  @Test
  void races_keepEveryOldRow_andAllConstraints() throws SQLException, IOException {

    Map<String, List<Long>> failures = new TreeMap<>();
    int races = 0;
    for (long seed : seeds()) {
      Path place = Files.createDirectory(directory.resolve("seed" + seed));
      try (RaceTrial trial = new RaceTrial(place, seed, Set.of())) {
        for (int i = 0; i < RACES; i++) {
          races++;
          trial.race();
        }
      } catch (RaceTrial.Failure e) {
        System.out.printf("seed %d failed: %s%n", seed, e.getMessage());
        failures.computeIfAbsent(e.kind, kind -> new ArrayList<>()).add(seed);
      }
      FileTrees.delete(place);
    }
    System.out.printf("%d races%n", races);
    assertThat(failures).as("the seeds that failed, by what went wrong").isEmpty();
  }

  /** Without these two rules, an outcome depends on size and lag, as in release 1.2.0. */
  @ParameterizedTest
  @EnumSource(names = {"PARTS_ARE_DECIDED_AS_ONE", "WATERMARKS_HOLD_THE_WINDOW"})
  void rule_leftOut_failsARace(Rule rule) {
    assertThatThrownBy(
            () -> {
              for (long seed : seeds()) {
                Path place = Files.createDirectory(directory.resolve("seed" + seed));
                try (RaceTrial trial = new RaceTrial(place, seed, Set.of(rule))) {
                  for (int i = 0; i < RACES; i++) {
                    trial.race();
                  }
                }
              }
            })
        .isInstanceOfSatisfying(
            RaceTrial.Failure.class, it -> System.out.printf("without %s: %s%n", rule, it.kind));
  }

  private static long[] seeds() {
    String listed = System.getProperty("seeds");
    return listed != null
        ? Splitter.on(',').splitToStream(listed).mapToLong(Long::parseLong).toArray()
        : LongStream.iterate(Long.getLong("from", 1), it -> it + Long.getLong("step", 1))
            .limit(Integer.getInteger("count", 15))
            .toArray();
  }
}
