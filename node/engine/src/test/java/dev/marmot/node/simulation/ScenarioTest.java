package dev.marmot.node.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.node.reference.SourceTree;
import dev.marmot.node.simulation.Script.Broken;
import dev.marmot.sqlite.ProtocolRules.Rule;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * The rules of docs/internals/protocol.md, one situation at a time, on the production code. Each
 * situation is a script in src/test/resources/scenarios.
 */
final class ScenarioTest {
  private static final Path SCRIPTS = Path.of("node/engine/src/test/resources/scenarios");
  private static final Path RULES = SCRIPTS.resolve("rules");
  private static final Path DOCUMENT = Path.of("node/engine/src/test/resources/scenarios.md");
  private static final Pattern PHRASE = Pattern.compile("(?m)^\\| `([^`]+)` \\|");

  @ParameterizedTest
  @MethodSource("rules")
  void rule_isWhatHoldsItsScriptTogether(Rule rule) {
    Script script = Script.parse(SourceTree.read(RULES.resolve(rule + ".txt")));
    Broken told = script.without().orElseThrow();

    assertThat(script.play(Set.of())).as(script.reason()).isEmpty();
    assertThat(script.play(Set.of(rule)))
        .as("without %s: %s", rule, told)
        .hasValueSatisfying(broken -> assertThat(broken).matches(one -> one.isTold(told)));
  }

  @ParameterizedTest
  @MethodSource("situations")
  void situation(Path file) {
    Script script = Script.parse(SourceTree.read(file));

    assertThat(script.play(Set.of())).as(script.reason()).isEmpty();
  }

  static Set<Rule> rules() {
    return Rule.ofLogs();
  }

  @Test
  void everyRule_isLeftOutBySomeTest() {
    assertThat(
            Stream.of(
                    Rule.ofLogs(),
                    Rule.ofRows(),
                    Rule.ofTerms(),
                    Rule.ofKeyBlocks(),
                    Rule.ofLargeTransactions())
                .flatMap(Set::stream))
        .containsExactlyInAnyOrder(Rule.values());
  }

  static List<Path> situations() {
    return SourceTree.files(path -> SCRIPTS.equals(Path.of(path).getParent()));
  }

  @Test
  void scriptsOfRules_areAboutRulesThatExist() {
    assertThat(SourceTree.files(path -> path.startsWith(RULES.toString())))
        .containsExactlyInAnyOrderElementsOf(
            rules().stream().map(rule -> RULES.resolve(rule + ".txt")).toList());
  }

  @Test
  void phrases_areDocumented() {
    assertThat(PHRASE.matcher(SourceTree.read(DOCUMENT)).results().map(row -> row.group(1)))
        .containsExactlyElementsOf(ScriptPhrases.all());
  }
}
