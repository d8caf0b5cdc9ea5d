package dev.marmot.node.reference;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Pages for users describe the present product (CONTRIBUTING.md#the-manual). */
class ManualStyleTest {
  private static final int MAX_SKIPPED_BLOCKS = 3;
  private static final Path TROUBLESHOOTING = Path.of("docs/operations/troubleshooting.md");

  private static final Pattern CODE_BLOCK = Pattern.compile("(?ms)^ *```.*?^ *```");

  /** Literal names, link targets, and text that is generated from help texts and comments. */
  private static final Pattern NOT_PROSE =
      Pattern.compile(
          "(?s)<!-- made from the code.*?<!-- end of \\w+ -->|<!--.*?-->|`[^`]*`|]\\([^)]*\\)");

  private static final Pattern TEST_CLASS =
      Pattern.compile("\\b[A-Z][a-z]\\w*(?:Test|IT|Campaign)\\b");
  private static final Pattern SEED = Pattern.compile("(?i)\\bseeds? \\d+");
  private static final Pattern DATE =
      Pattern.compile(
          "\\b20\\d\\d-\\d\\d-\\d\\d\\b|\\b\\d+ (?:January|February|March|April|May|June|July"
              + "|August|September|October|November|December)\\b");

  @Test
  void pagesForUsers_followTheStyle() {
    List<Path> pages = pagesForUsers();
    assertThat(pages).contains(Path.of("README.md"), TROUBLESHOOTING);
    assertThat(
            pages.stream()
                .flatMap(
                    page -> violations(SourceTree.read(page)).map(found -> page + ": " + found)))
        .isEmpty();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "See `KeysTest`.",
        "Seed 201 passed.",
        "Four runs on 26 December.",
        "Measured 2026-12-25."
      })
  void violation_isFound(String text) {
    assertThat(violations(text)).hasSize(1);
  }

  @Test
  void fewCommandBlocks_areSkippedByTheCheck() {
    assertThat(
            pagesForUsers().stream()
                .flatMap(page -> SourceTree.read(page).lines())
                .filter(line -> line.contains("<!-- check: skip")))
        .hasSizeLessThanOrEqualTo(MAX_SKIPPED_BLOCKS);
  }

  @Test
  void troubleshooting_quotesMessagesThatTheCodeHas() {
    String code =
        SourceTree.mainTypes().stream()
            .map(SourceTree::read)
            .map(
                text -> text.replaceAll("(?s)/\\*\\*.*?\\*/", "").replaceAll("\"\\s*\\+\\s*\"", ""))
            .collect(Collectors.joining());
    List<String> quoted =
        Pattern.compile("(?m)^\\| `([^`]+)` \\|")
            .matcher(SourceTree.read(TROUBLESHOOTING))
            .results()
            .map(row -> row.group(1))
            .toList();
    assertThat(quoted).hasSizeGreaterThan(20);
    assertThat(quoted.stream().filter(message -> !code.contains(message))).isEmpty();
  }

  private static List<Path> pagesForUsers() {
    return SourceTree.files(path -> path.matches("(README|CHANGELOG|docs/(?!internals/).*)\\.md"));
  }

  private static Stream<String> violations(String page) {
    String prose =
        NOT_PROSE
            .matcher(CODE_BLOCK.matcher(page).replaceAll(""))
            .replaceAll("_ _")
            .replaceAll("\\s+", " ");
    return Stream.of(found(TEST_CLASS, page), found(SEED, page), found(DATE, prose))
        .flatMap(List::stream);
  }

  private static List<String> found(Pattern pattern, String text) {
    return pattern.matcher(text).results().map(match -> match.group()).toList();
  }
}
