package dev.marmot.node.control.cli;

import java.io.PrintWriter;
import picocli.AutoComplete;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code marmot completion}. Confined to the main thread. */
@Command(description = "Prints a shell completion script.", mixinStandardHelpOptions = true)
final class CompletionCommand implements Runnable {
  @Spec private CommandSpec spec = CommandSpec.create();

  @Parameters(
      paramLabel = "SHELL",
      arity = "0..1",
      description = "bash, zsh or fish; default bash.")
  private Dialect shell = Dialect.BASH;

  /** The script of picocli is for the first two. */
  enum Dialect {
    BASH,
    ZSH,
    FISH
  }

  @Override
  public void run() {
    PrintWriter out = spec.commandLine().getOut();
    if (shell == Dialect.FISH) {
      fish(spec.root(), "true", out);
    } else {
      out.println(AutoComplete.bash("marmot", spec.root().commandLine()));
    }
  }

  private static void fish(CommandSpec command, String when, PrintWriter out) {
    for (OptionSpec option : command.options()) {
      out.printf(
          "complete -c marmot -n '%s' -l %s%s -d %s%n",
          when,
          option.longestName().substring(2),
          option.arity().min() > 0 ? " -r" : "",
          brief(option.description()));
    }
    String seen = "__fish_seen_subcommand_from ";
    String none = when + "; and not " + seen + String.join(" ", command.subcommands().keySet());
    command
        .subcommands()
        .forEach(
            (name, line) -> {
              CommandSpec below = line.getCommandSpec();
              if (!below.usageMessage().hidden()) {
                out.printf(
                    "complete -c marmot -f -n '%s' -a %s -d %s%n",
                    none, name, brief(below.usageMessage().description()));
                fish(below, when + "; and " + seen + name, out);
              }
            });
  }

  /** The first clause, quoted. */
  private static String brief(String[] description) {
    String first =
        String.join(" ", description)
            .replace("%n", " ")
            .strip()
            .replaceFirst("(?s)[.;:]( .*)?$", "");
    return "'" + first.replaceAll("['\\\\]", "\\\\$0") + "'";
  }
}
