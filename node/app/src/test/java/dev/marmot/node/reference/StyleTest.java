package dev.marmot.node.reference;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.HashSet;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Names of types. What a single file can break alone is in config/checkstyle.xml. */
class StyleTest {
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
}
