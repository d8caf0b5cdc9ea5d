package dev.marmot.node.control.cli;

import dev.marmot.node.config.NodeOptions;
import dev.marmot.node.config.NodeOptions.Option;
import java.util.Set;
import java.util.stream.Collectors;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.PositionalParamSpec;

/** The command line of {@code marmot run}, made from {@link NodeOptions}. Pure functions. */
final class RunSpec {
  private RunSpec() {}

  static CommandSpec describe(CommandSpec spec) {
    spec.usageMessage()
        .description(
            "Runs a node that replicates a SQLite database or a directory. Without options, it runs the node that marmot init or join has set up. The word run is optional. Long"
                + " options take one dash or two.")
        .sortOptions(false);
    spec.mixinStandardHelpOptions(true);
    spec.addPositional(
        PositionalParamSpec.builder()
            .type(String.class)
            .arity("0..1")
            .index("0")
            .paramLabel("FILE")
            .description(
                "SQLite database file; required without --data-dir. It must exist unless the node joins or restores.")
            .build());
    NodeOptions.all().forEach(option -> spec.addOption(of(option)));
    return spec;
  }

  /** Reads as a text what picocli would read as a boolean; see {@link Arguments}. */
  static OptionSpec of(Option option) {
    OptionSpec.Builder one =
        OptionSpec.builder("--" + option.name())
            .type(String.class)
            .arity("1")
            .paramLabel(option.label())
            .description(option.description());
    return switch (option.arity()) {
      case ONE -> one.build();
      case MANY -> one.type(String[].class).build();
      case OPTIONAL -> one.arity("0..1").fallbackValue("true").build();
    };
  }

  /** The options that need no value. */
  static Set<String> flags() {
    return NodeOptions.all().stream()
        .filter(Option::isFlag)
        .map(option -> "--" + option.name())
        .collect(Collectors.toUnmodifiableSet());
  }
}
