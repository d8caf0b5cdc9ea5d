package dev.marmot.node.simulation.schema;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import dev.marmot.sqlite.ProtocolRules.Rule;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Key blocks and renumbering on SQLite files. {@code -Dseed=} runs one schedule again; the campaign
 * is {@code scripts/simulate --keys}.
 */
@Tag("slow")
final class ConcurrentInsertsTest {
  private static final int SEARCHED = 60;

  /** The seed that is tried first for each rule. */
  private static final Map<Rule, Long> KNOWN =
      Map.of(
          Rule.FORGOTTEN_ROWS_STAY,
          2L,
          Rule.INSERTS_ARE_REMEMBERED,
          3L,
          Rule.CHANGES_FOLLOW_EVICTIONS,
          11L);

  @TempDir Path directory;

  @Test
  void concurrentInserts_keepTheirKeysAndParents() {
    Long one = Long.getLong("seed");
    Map<String, Integer> events = new TreeMap<>();
    for (long seed : one == null ? new long[] {1, 2, 3, 4} : new long[] {one}) {
      assertThatCode(() -> run(seed, Set.of(), events))
          .as("seed %d", seed)
          .doesNotThrowAnyException();
    }
    if (one == null) {
      assertThat(events).containsKeys("writes without Marmot", "rebuilds", "rows are renumbered");
    }
  }

  /** With a thread that advances the read snapshot, this seed takes different courses. */
  @Test
  void schedule_runTwice_takesTheSameCourse() throws IOException, SQLException {
    assertThat(run(1065, Set.of(), new TreeMap<>()))
        .isEqualTo(run(1065, Set.of(), new TreeMap<>()));
  }

  /** Some are left out in {@link KeyBlocksTest}. */
  static Stream<Rule> rules() {
    Set<Rule> scripted =
        Set.of(Rule.USED_KEYS_ARE_SKIPPED, Rule.INSTALL_EVICTS, Rule.MOVED_ROWS_ASCEND);
    return Rule.ofKeyBlocks().stream().filter(rule -> !scripted.contains(rule));
  }

  @ParameterizedTest
  @MethodSource("rules")
  void rule_leftOut_isFound(Rule rule) {
    OptionalLong found =
        LongStream.concat(
                LongStream.of(KNOWN.getOrDefault(rule, 1L)), LongStream.rangeClosed(1, SEARCHED))
            .filter(
                seed ->
                    catchThrowable(() -> run(seed, Set.of(rule), new TreeMap<>()))
                        instanceof AssertionError)
            .findFirst();

    assertThat(found).isPresent();
  }

  /** Returns the counts of events, and where each node ends. */
  @CanIgnoreReturnValue
  private String run(long seed, Set<Rule> leftOut, Map<String, Integer> events)
      throws IOException, SQLException {
    try (KeysTrial trial =
        new KeysTrial(seed, Files.createTempDirectory(directory, "seed"), leftOut, events)) {
      trial.run();
      return events + " " + Stream.of(1, 2, 3).map(id -> trial.node(id).describe()).toList();
    }
  }
}
