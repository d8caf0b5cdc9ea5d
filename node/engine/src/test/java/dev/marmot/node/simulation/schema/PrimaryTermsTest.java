package dev.marmot.node.simulation.schema;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.marmot.sqlite.ProtocolRules.Rule;
import java.nio.file.Files;
import java.nio.file.Path;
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
 * Terms, fencing and rollback on SQLite files. {@code -Dseed=} runs one schedule again; the
 * campaign is {@code scripts/simulate --primary}.
 */
@Tag("slow")
final class PrimaryTermsTest {

  private static final int SEARCHED = 60;

  /** The seed that is tried first for each rule. */
  private static final Map<Rule, Long> KNOWN =
      Map.of(
          Rule.TERMS_FOLLOW,
          1L,
          Rule.TERM_ENDS_EPOCHS,
          2L,
          Rule.STANDBY_SENDS_NOTHING,
          5L,
          Rule.STANDBY_STOPS,
          5L,
          Rule.INSTALL_ROLLS_BACK,
          41L,
          Rule.ROLLBACK_FAILS_RECEIPTS,
          1L);

  @TempDir Path directory;

  @Test
  void everyFile_holdsOneServersHistory() throws Exception {
    Long one = Long.getLong("seed");
    Map<String, Integer> events = new TreeMap<>();
    for (long seed :
        one == null ? new long[] {1, 2, PrimaryTrial.WITH_LARGE_TRANSACTIONS} : new long[] {one}) {
      new PrimaryTrial(seed, events, Set.of()).run(Files.createTempDirectory(directory, "seed"));
    }
    if (one == null) {
      assertThat(events)
          .containsKeys("confirms a commit", "loses power", "rolls back", "rolls back a migration");
    }
  }

  /** Those that need more than these schedules have are left out in {@link DeposedPrimaryTest}. */
  static Stream<Rule> rules() {
    return Rule.ofTerms().stream()
        .filter(
            rule ->
                !Set.of(
                        Rule.FENCED_NODE_STOPS,
                        Rule.PARTS_AWAIT_THE_LAST,
                        Rule.UNSENT_ROWS_YIELD,
                        Rule.ROLLBACK_REFUSES_WRITES)
                    .contains(rule));
  }

  @ParameterizedTest
  @MethodSource("rules")
  void rule_leftOut_isFound(Rule rule) {
    OptionalLong found =
        LongStream.concat(
                LongStream.of(KNOWN.getOrDefault(rule, 1L)), LongStream.rangeClosed(1, SEARCHED))
            .filter(seed -> fails(seed, rule))
            .findFirst();

    assertThat(found).isPresent();
  }

  private boolean fails(long seed, Rule rule) {
    Throwable thrown =
        catchThrowable(
            () ->
                new PrimaryTrial(seed, new TreeMap<>(), Set.of(rule))
                    .run(Files.createTempDirectory(directory, "seed")));
    return thrown instanceof AssertionError && thrown.getCause() instanceof AssertionError;
  }
}
