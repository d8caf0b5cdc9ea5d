package dev.marmot.node.control.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.node.Node;
import dev.marmot.node.reference.SourceTree;
import java.io.PrintWriter;
import java.io.Writer;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.PositionalParamSpec;

/** The manual page of the packages, against the command line, of which it is made. */
class ManPageReferenceTest {
  private static final Path FILE = Path.of("node/app/src/dist/marmot.1");

  @Test
  void manPage() {
    PrintWriter nowhere = new PrintWriter(Writer.nullWriter());
    CommandLine line =
        new Main()
            .commandLine(new Environment(nowhere, nowhere, Map.of(), Node::start, Node::cleanup));
    StringBuilder text =
        new StringBuilder(
            """
            .TH MARMOT 1
            .SH NAME
            marmot \\- asynchronous multi\\-master replication for SQLite
            .SH SYNOPSIS
            .B marmot
            [run] [options] FILE
            .br
            .B marmot
            COMMAND [options]
            .SH COMMANDS
            """);
    line.getSubcommands().values().stream().distinct().forEach(command -> describe(command, text));
    text.append(
        """
        .SH FILES
        .TP
        /etc/marmot/marmot.yaml
        Configuration of the service. The keys are the options of marmot run.
        .TP
        /etc/marmot/environment
        AUTH_KEY, the secret of the control API.
        """);
    if (Boolean.getBoolean("reference.write")) {
      SourceTree.write(FILE, text.toString());
    }
    assertThat(SourceTree.read(FILE))
        .as("write it anew with -Dreference.write=true")
        .isEqualTo(text.toString());
  }

  private static void describe(CommandLine command, StringBuilder text) {
    CommandSpec spec = command.getCommandSpec();
    if (spec.usageMessage().hidden() || spec.name().equals("help")) {
      return;
    }
    text.append(".SS ").append(spec.qualifiedName()).append('\n');
    text.append(plain(String.join(" ", spec.usageMessage().description()))).append('\n');
    for (PositionalParamSpec word : spec.positionalParameters()) {
      item(text, word.paramLabel(), word.description());
    }
    for (OptionSpec option : spec.options()) {
      if (!option.hidden() && !option.usageHelp() && !option.versionHelp()) {
        String value = option.arity().min() == 0 ? "" : " " + option.paramLabel();
        item(text, option.longestName() + value, option.description());
      }
    }
    command.getSubcommands().values().stream()
        .distinct()
        .forEach(subcommand -> describe(subcommand, text));
  }

  private static void item(StringBuilder text, String name, String... description) {
    text.append(".TP\n.B ").append(plain(name)).append('\n');
    text.append(plain(String.join(" ", description))).append('\n');
  }

  /** Nothing that the formatter takes for a request. */
  private static String plain(String words) {
    String text = words.replace("\\", "\\\\").replace("-", "\\-").replace("%n", " ").strip();
    return text.startsWith(".") || text.startsWith("'") ? "\\&" + text : text;
  }
}
