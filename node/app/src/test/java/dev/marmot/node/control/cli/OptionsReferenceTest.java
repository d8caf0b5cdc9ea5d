package dev.marmot.node.control.cli;

import dev.marmot.node.config.ConfigFault;
import dev.marmot.node.config.InvalidConfigException;
import dev.marmot.node.config.NodeConfigLoader;
import dev.marmot.node.reference.ReferencePage;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/** docs/reference/cli.md against the command line itself. */
class OptionsReferenceTest {
  private static final String A_NUMBER = "must be a whole number from ";

  @Test
  void commands() {
    StringWriter nowhere = new StringWriter();
    Environment environment =
        new Environment(
            new PrintWriter(nowhere),
            new PrintWriter(nowhere),
            Map.of(),
            (config, progress) -> {
              throw new IllegalStateException("nothing is started here");
            },
            file -> {});
    List<String> text = new ArrayList<>();
    describe(new Main().commandLine(environment), text);
    ReferencePage.of("cli.md").hasPart("commands", String.join("\n", text));
  }

  private static void describe(CommandLine command, List<String> text) {
    CommandSpec spec = command.getCommandSpec();
    if (spec.usageMessage().hidden() || spec.name().equals("help")) {
      return;
    }
    text.add("## " + spec.qualifiedName());
    text.add("");
    text.add(String.join(" ", spec.usageMessage().description()) + commonOptions(spec));
    text.add("");
    List<ArgSpec> arguments =
        Stream.concat(spec.positionalParameters().stream(), spec.options().stream())
            .filter(argument -> !argument.hidden() && !isEverywhere(argument, spec))
            .toList();
    if (!arguments.isEmpty()) {
      arguments.forEach(argument -> text.add(item(spec, argument)));
      text.add("");
    }
    command.getSubcommands().values().stream()
        .distinct()
        .forEach(subcommand -> describe(subcommand, text));
  }

  /** Told once, where the whole command line is described. */
  private static boolean isEverywhere(ArgSpec argument, CommandSpec spec) {
    return argument instanceof OptionSpec option
        && spec.parent() != null
        && Stream.of("--help", "--version", "--verbose", "--pane", "--json")
            .anyMatch(option.longestName()::equals);
  }

  /** Options that many commands share are only named; the top of the page explains them. */
  private static String commonOptions(CommandSpec spec) {
    return Stream.of("--pane", "--json")
        .filter(name -> spec.parent() != null && spec.findOption(name) != null)
        .map(name -> " `[" + name + "]`")
        .collect(Collectors.joining());
  }

  private static String item(CommandSpec spec, ArgSpec argument) {
    String description = String.join(" ", argument.description()).replace("<", "&lt;");
    if (!(argument instanceof OptionSpec option)) {
      return "* `" + argument.paramLabel() + "`: " + description;
    }
    String value = option.arity().min() == 0 ? "" : " " + option.paramLabel();
    String range = spec.name().equals("run") ? range(option.longestName()).orElse("") : "";
    return "* `" + option.longestName() + value + "`: " + description + range;
  }

  /** The range of a number, as the fault says it that a wrong value gets. */
  private static Optional<String> range(String option) {
    String name = option.substring(2);
    try {
      NodeConfigLoader.load(Map.of(name, "wrong"), Map.of());
      return Optional.empty();
    } catch (InvalidConfigException e) {
      return e.faults().stream()
          .filter(fault -> fault.key().equals(name))
          .map(ConfigFault::problem)
          .filter(problem -> problem.startsWith(A_NUMBER))
          .map(problem -> " Range: " + problem.substring(A_NUMBER.length()).split(",", 2)[0] + ".")
          .findFirst();
    }
  }
}
