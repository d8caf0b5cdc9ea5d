package dev.marmot.node.control.cli;

import dev.marmot.node.config.Address;
import dev.marmot.node.control.demo.WarmUp;
import java.io.PrintWriter;
import java.io.Writer;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;

/** {@code marmot warm-up}: for the launcher, when it makes the class archive. Confined. */
@Command(description = "Loads the classes that nodes and commands need, then exits.", hidden = true)
final class WarmUpCommand implements Callable<Integer> {
  private final Environment environment;

  WarmUpCommand(Environment environment) {
    this.environment = environment;
  }

  @Override
  public Integer call() throws Exception {
    new WarmUp(environment.launcher(), this::runCommands).run();
    return ExitCode.OK.number();
  }

  private void runCommands(Address pane) {
    PrintWriter silent = new PrintWriter(Writer.nullWriter());
    Environment own =
        new Environment(
            silent, environment.err(), Map.of(), environment.launcher(), environment.cleanup());
    for (String words : List.of("--help", "status --pane %s", "status --json --pane %s")) {
      if (Main.run(own, words.formatted(pane).split(" ", -1)) != ExitCode.OK.number()) {
        throw new IllegalStateException(
            "cannot warm up: the command has failed: " + words.formatted(pane));
      }
    }
  }
}
