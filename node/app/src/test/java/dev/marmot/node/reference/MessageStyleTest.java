package dev.marmot.node.reference;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Objects;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** Error, log and status texts use the standard terms of docs/reference/glossary.md. */
class MessageStyleTest {
  /** Comments and character literals are matched too, so that a quote in them starts no string. */
  private static final Pattern TOKEN =
      Pattern.compile(
          "(?s)//[^\\n]*|/\\*.*?\\*/|'(?:\\\\.|[^'\\\\])++'|\"\"\".*?\"\"\""
              + "|\"(?:[^\"\\\\]++|\\\\.)*+\"");

  private static final Pattern CONCATENATION = Pattern.compile("\"\\s*\\+\\s*\"");

  /** Leaves out words that also name a flag or a command, such as pane and held. */
  private static final Pattern PRIVATE_TERM =
      Pattern.compile(
          "(?i)\\b(?:hooks?|(?:the|a) (?:control )?pane|processor time|ordered last|not ordered yet"
              + "|pin|echo|floors?|purged?|parked|hidden rows?|held rows?|rows (?:are )?held"
              + "|adopted|set back|g[ai]ves? way|mend|somebody|whoever|nobody)\\b");

  /** Skips the benchmark: the names of its figures are the keys of its JSON reports. */
  @Test
  void messages_useStandardTerms() {
    assertThat(
            SourceTree.mainTypes().stream()
                .filter(file -> !Objects.requireNonNull(file.getParent()).endsWith("bench"))
                .flatMap(
                    file ->
                        violations(SourceTree.read(file)).stream()
                            .map(text -> file.getFileName() + ": " + text)))
        .as("see docs/reference/glossary.md for the standard terms")
        .isEmpty();
  }

  @Test
  void violation_isFoundAcrossConcatenation() {
    assertThat(violations("f('\"', \"it was set\"\n + \" back\");"))
        .containsExactly("\"it was set back\"");
  }

  @Test
  void commentsAndSingleWords_areAllowed() {
    assertThat(violations("// \"the hooks\"\n/* \"the pin\" */ key(\"floor\");")).isEmpty();
  }

  private static List<String> violations(String source) {
    return TOKEN
        .matcher(CONCATENATION.matcher(source).replaceAll(""))
        .results()
        .map(MatchResult::group)
        .filter(token -> token.startsWith("\"") && token.contains(" "))
        .filter(text -> PRIVATE_TERM.matcher(text).find())
        .toList();
  }
}
