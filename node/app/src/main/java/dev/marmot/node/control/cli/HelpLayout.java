package dev.marmot.node.control.cli;

import static picocli.CommandLine.Model.UsageMessageSpec.SECTION_KEY_COMMAND_LIST;
import static picocli.CommandLine.Model.UsageMessageSpec.SECTION_KEY_COMMAND_LIST_HEADING;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import picocli.CommandLine;
import picocli.CommandLine.Help;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.UsageMessageSpec;

/** Lays out {@code --help}: commands grouped by task, one line each, then examples. Stateless. */
final class HelpLayout {
  private static final String EXAMPLES = "examples";
  private static final String DEFAULT_GROUP = "Other commands";
  private static final List<TaskGroup> GROUPS =
      List.of(
          TaskGroup.of("Set up and run", "demo doctor init join config run service cleanup"),
          TaskGroup.of("Monitor", "status top events log-level work support-bundle"),
          TaskGroup.of("Wait for replication", "barrier position wait"),
          TaskGroup.of(
              "Check and repair data", "verify conflicts policy held retry schema migrate"),
          TaskGroup.of(
              "Manage the cluster",
              "app primary writers shards move drain rebalance remove voting"),
          TaskGroup.of("Back up and recover", "snapshot restore aside reset recover"),
          TaskGroup.of("Stream changes", "feed watch"),
          TaskGroup.of("Secure the cluster", "token certs user"),
          TaskGroup.of("Tools", "sql bench completion help"));

  private record TaskGroup(String heading, List<String> commands) {
    static TaskGroup of(String heading, String commands) {
      return new TaskGroup(heading, List.of(commands.split(" ", -1)));
    }
  }

  private HelpLayout() {}

  /** Applies to the subcommands that have been added so far. */
  static void install(CommandLine command) {
    UsageMessageSpec usage = command.getCommandSpec().usageMessage();
    List<String> sections = new ArrayList<>(usage.sectionKeys());
    sections.remove(SECTION_KEY_COMMAND_LIST_HEADING);
    sections.add(sections.indexOf(SECTION_KEY_COMMAND_LIST) + 1, EXAMPLES);
    usage.sectionKeys(sections);
    usage.sectionMap().put(SECTION_KEY_COMMAND_LIST, HelpLayout::commands);
    usage.sectionMap().put(EXAMPLES, HelpLayout::examples);
    if (command.getCommand() instanceof RunCommand) {
      usage.abbreviateSynopsis(true);
      usage
          .sectionMap()
          .put(
              UsageMessageSpec.SECTION_KEY_OPTION_LIST,
              help -> OptionGroups.render(help, examples(help)));
      usage.sectionMap().put(EXAMPLES, help -> "");
    }
    if (command.getCommand() instanceof CommandLine.HelpCommand) {
      usage.header(new String[0]).description("Shows the help of a command.");
    }
    command.getSubcommands().values().forEach(HelpLayout::install);
  }

  private static String commands(Help help) {
    Map<String, Help> remaining = new LinkedHashMap<>(help.subcommands());
    if (help.commandSpec().parent() != null) {
      return list("Commands", List.copyOf(remaining.keySet()), remaining);
    }
    StringBuilder text = new StringBuilder();
    for (TaskGroup group : GROUPS) {
      text.append(list(group.heading(), group.commands(), remaining));
      group.commands().forEach(remaining::remove);
    }
    return text + list(DEFAULT_GROUP, List.copyOf(remaining.keySet()), remaining);
  }

  private static String list(String heading, List<String> names, Map<String, Help> commands) {
    StringBuilder lines = new StringBuilder();
    for (String name : names) {
      Help command = commands.get(name);
      if (command != null) {
        lines.append("  %-15s %s%n".formatted(name, firstSentence(command.commandSpec())));
      }
    }
    return lines.isEmpty() ? "" : "%n%s:%n%s".formatted(heading, lines);
  }

  private static String firstSentence(CommandSpec command) {
    return String.join(" ", command.usageMessage().description()).replaceFirst("\\.( .*)?$", "");
  }

  /** Not wrapped, so that an example can be copied into a shell. */
  private static String examples(Help help) {
    CommandSpec command = help.commandSpec();
    String examples = command.parent() == null ? "" : HelpExamples.of(command.qualifiedName());
    return examples.isEmpty() ? "" : "%nExamples:%n%s".formatted(examples.indent(2));
  }
}
