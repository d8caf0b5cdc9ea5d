package dev.marmot.node.control.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.node.Node;
import java.io.PrintWriter;
import java.io.Writer;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;
import picocli.CommandLine.Help.Ansi;
import picocli.CommandLine.Model.CommandSpec;

/** The layout, examples and terms of {@code --help}. */
class HelpTest {
  private static final Pattern INVOCATION =
      Pattern.compile("(?m)^  (?:source <\\()?marmot ((?:'[^']*'|[^|>)\\n])+)");
  private static final Pattern WORD = Pattern.compile("'[^']*'|\\S+");

  private final PrintWriter nowhere = new PrintWriter(Writer.nullWriter());
  private final Environment environment =
      new Environment(nowhere, nowhere, Map.of(), Node::start, Node::cleanup);
  private final CommandLine marmot = new Main().commandLine(environment);

  @Test
  void everyCommand_isListedOnce_onOneLine() {
    for (CommandLine parent : withSubcommands(marmot).toList()) {
      List<String> lines = parent.getUsageMessage(Ansi.OFF).lines().toList();
      for (CommandLine command : subcommands(parent).toList()) {
        assertThat(lines)
            .filteredOn(line -> line.matches("  " + command.getCommandName() + " +[A-Z].*"))
            .as(command.getCommandSpec().qualifiedName())
            .singleElement()
            .satisfies(line -> assertThat(line).hasSizeLessThanOrEqualTo(80));
      }
    }
    assertThat(marmot.getUsageMessage(Ansi.OFF))
        .containsSubsequence("Monitor:", "  status ", "Back up and recover:", "  snapshot ")
        .doesNotContain("warm-up");
  }

  @Test
  void commandWithoutAGroup_isListedInTheDefaultGroup() {
    CommandSpec added = CommandSpec.create();
    added.usageMessage().description("Does something new. Details follow.");
    marmot.addSubcommand("novel", added);

    assertThat(marmot.getUsageMessage(Ansi.OFF))
        .containsPattern("(?s)Other commands:.*  novel +Does something new\\R");
  }

  @Test
  void everyCommand_hasExamplesThatParse() {
    for (CommandLine command : withSubcommands(marmot).skip(1).toList()) {
      String name = command.getCommandSpec().qualifiedName();
      List<String[]> examples = examples(command);
      assertThat(examples).as("examples of %s in HelpExamples", name).isNotEmpty();
      for (String[] words : examples) {
        assertThat(new Main().commandLine(environment, words).parseArgs(words).asCommandLineList())
            .extracting(parsed -> parsed.getCommandSpec().qualifiedName())
            .contains(name);
      }
    }
  }

  /** The arguments of each example, read from the rendered help. */
  private static List<String[]> examples(CommandLine command) {
    String help = command.getUsageMessage(Ansi.OFF).replace("\\\n", "");
    int start = help.indexOf("Examples:");
    return INVOCATION
        .matcher(start < 0 ? "" : help.substring(start))
        .results()
        .map(example -> WORD.matcher(example.group(1)).results())
        .map(words -> words.map(word -> word.group().replace("'", "")).toArray(String[]::new))
        .toList();
  }

  private static Stream<CommandLine> withSubcommands(CommandLine command) {
    return Stream.concat(
        Stream.of(command), subcommands(command).flatMap(HelpTest::withSubcommands));
  }

  private static Stream<CommandLine> subcommands(CommandLine command) {
    return command.getSubcommands().values().stream()
        .filter(subcommand -> !subcommand.getCommandSpec().usageMessage().hidden());
  }
}
