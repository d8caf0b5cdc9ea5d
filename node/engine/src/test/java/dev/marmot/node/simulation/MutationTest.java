package dev.marmot.node.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.node.reference.SourceTree;
import dev.marmot.sqlite.ProtocolRules.Rule;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.LongPredicate;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * The simulation can find bugs: it notices when a rule of the protocol is left out.
 *
 * <p>A file keeps the seed that found each, which is tried first. Once the simulation draws other
 * numbers some of them find nothing: then others are searched, which takes longer and is no
 * failure. {@code -Dmutations.write=true} writes the file anew.
 */
final class MutationTest {
  private static final int FIRST = 60;
  private static final int SCHEDULES = 1_600;
  private static final int LENGTH = 600;

  private static final Path FILE = Path.of("node/engine/src/test/resources/mutations.txt");
  private static final Map<String, Long> KNOWN =
      SourceTree.read(FILE)
          .lines()
          .map(line -> line.split(" ", 2))
          .collect(Collectors.toMap(words -> words[0], words -> Long.valueOf(words[1])));
  private static final Map<String, Long> FOUND = new TreeMap<>();

  /** Those of terms are left out in {@code PrimaryTermsTest}. */
  static Stream<Rule> rules() {
    return Rule.ofLogs().stream();
  }

  @ParameterizedTest
  @MethodSource("rules")
  void rule_leftOut_isFound(Rule rule) {
    find(rule.name(), setup -> setup.without(Set.of(rule)));
  }

  @ParameterizedTest
  @EnumSource(Sabotage.class)
  void sabotage_isFound(Sabotage broken) {
    find(broken.name(), setup -> setup.with(broken));
  }

  @AfterAll
  static void write() {
    if (Boolean.getBoolean("mutations.write")) {
      SourceTree.write(
          FILE,
          FOUND.entrySet().stream()
              .map(found -> found.getKey() + " " + found.getValue() + "\n")
              .collect(Collectors.joining()));
    }
  }

  private static void find(String name, UnaryOperator<Setup> change) {
    long known = KNOWN.getOrDefault(name, 0L);
    Optional<Long> found = search(known, seed -> fails(seed, change));
    assertThat(found).as("the seed of a schedule that fails with %s", name).isPresent();
    long seed = found.orElseThrow();
    FOUND.put(name, seed);
    if (seed != known) {
      System.out.printf("%s is found by seed %d; -Dmutations.write=true notes it%n", name, seed);
    }
  }

  /** Most are found among the first; the rest is shared by all processors. */
  private static Optional<Long> search(long known, LongPredicate fails) {
    return LongStream.concat(LongStream.of(known), LongStream.range(0, FIRST))
        .filter(fails)
        .boxed()
        .findFirst()
        .or(() -> LongStream.range(FIRST, SCHEDULES).parallel().filter(fails).boxed().findAny());
  }

  private static boolean fails(long seed, UnaryOperator<Setup> change) {
    Schedule schedule = Schedule.of(seed, LENGTH);
    return Trial.of(schedule.with(change.apply(schedule.setup()))).failure().isPresent();
  }
}
