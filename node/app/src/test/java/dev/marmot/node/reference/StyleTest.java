package dev.marmot.node.reference;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Names of types. What a single file can break alone is in config/checkstyle.xml. */
class StyleTest {
  private static final Path WORDS = Path.of("CONTRIBUTING.md");
  private static final Pattern TYPE = Pattern.compile("\\b(?:class|interface|record|enum) (\\w+)");
  private static final Pattern MESSAGE = Pattern.compile("(?m)^message (\\w+)");

  /** Messages of the wire formats count, too. */
  @Test
  void noName_meansTwoThings() {
    Stream<String> messages =
        SourceTree.files(path -> path.endsWith(".proto")).stream()
            .flatMap(file -> MESSAGE.matcher(SourceTree.read(file)).results())
            .map(message -> message.group(1));
    Set<String> met = new HashSet<>();
    assertThat(
            Stream.concat(messages, SourceTree.mainTypes().stream().map(SourceTree::simpleName))
                .filter(name -> !met.add(name)))
        .isEmpty();
  }

  /** The words that CONTRIBUTING.md rules out. */
  @Test
  void types_bearNoPrivateWord() {
    String text = SourceTree.read(WORDS);
    List<String> words =
        Pattern.compile("(?m)^\\| ([A-Z][\\w, ]+) \\|")
            .matcher(text.substring(text.indexOf("## Not to be used")))
            .results()
            .flatMap(row -> Stream.of(row.group(1).split(", ", -1)))
            .toList();
    assertThat(words).contains("Manager");
    Pattern ruledOut = Pattern.compile(".*(" + String.join("|", words) + ")(?![a-z]).*");
    assertThat(
            SourceTree.mainTypes().stream()
                .flatMap(file -> TYPE.matcher(SourceTree.read(file)).results())
                .map(type -> type.group(1))
                .filter(name -> ruledOut.matcher(name).matches()))
        .as("see %s", WORDS)
        .isEmpty();
  }
}
