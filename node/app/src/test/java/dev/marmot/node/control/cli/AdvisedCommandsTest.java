package dev.marmot.node.control.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.node.Node;
import dev.marmot.node.reference.SourceTree;
import java.io.PrintWriter;
import java.io.Writer;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;

/** The commands that messages advise are valid. They may leave out what is required. */
class AdvisedCommandsTest {
  private static final Pattern COMMAND = Pattern.compile("`marmot ([^`\"\n]+)`");
  private static final Pattern CONCATENATION = Pattern.compile("\"\\s*\\+\\s*\"");

  @Test
  void everyCommandInAMessage_parses() {
    List<String> commands =
        SourceTree.mainTypes().stream()
            .map(file -> CONCATENATION.matcher(SourceTree.read(file)).replaceAll(""))
            .flatMap(source -> COMMAND.matcher(source).results().map(found -> found.group(1)))
            .distinct()
            .toList();
    assertThat(commands).hasSizeGreaterThan(30);
    assertThat(commands.stream().flatMap(command -> fault(command).stream())).isEmpty();
  }

  @Test
  void unknownWordsAndOptions_areFound() {
    assertThat(Stream.of("remove %1$d", "status --now", "restoer"))
        .allMatch(command -> fault(command).isPresent());
  }

  private static Optional<String> fault(String command) {
    PrintWriter none = new PrintWriter(Writer.nullWriter());
    Environment environment = new Environment(none, none, Map.of(), Node::start, Node::cleanup);
    String[] words = command.replaceAll("%(\\d\\$)?[ds]|\\b[A-Z]+\\b", "1").split(" ", -1);
    CommandLine line = new Main().commandLine(environment, words);
    collectErrors(line);
    for (CommandLine.ParseResult level = line.parseArgs(words);
        level != null;
        level = level.subcommand()) {
      if (!level.unmatched().isEmpty()) {
        return Optional.of(command + ": " + level.unmatched());
      }
    }
    return Optional.empty();
  }

  private static void collectErrors(CommandLine line) {
    line.getCommandSpec().parser().collectErrors(true);
    line.getSubcommands().values().forEach(AdvisedCommandsTest::collectErrors);
  }
}
