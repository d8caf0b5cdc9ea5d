package dev.marmot.node.control.cli;

import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** A command that only has others below it. Confined to the main thread. */
@Command(synopsisSubcommandLabel = "COMMAND", mixinStandardHelpOptions = true)
final class CommandGroup implements Runnable {
  @Spec private CommandSpec spec = CommandSpec.create();

  private CommandGroup() {}

  static CommandLine of(String description) {
    CommandLine line = new CommandLine(new CommandGroup());
    line.getCommandSpec().usageMessage().description(description);
    return line;
  }

  @Override
  public void run() {
    throw new ParameterException(spec.commandLine(), "a command is missing");
  }
}
