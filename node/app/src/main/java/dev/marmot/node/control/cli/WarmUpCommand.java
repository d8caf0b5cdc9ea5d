package dev.marmot.node.control.cli;

import dev.marmot.node.control.demo.WarmUp;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;

/** {@code marmot warm-up}: for the launcher, when it makes the class archive. Confined. */
@Command(description = "Loads the classes that a node needs, then exits.", hidden = true)
final class WarmUpCommand implements Callable<Integer> {
  private final Environment environment;

  WarmUpCommand(Environment environment) {
    this.environment = environment;
  }

  @Override
  public Integer call() throws Exception {
    new WarmUp(environment.launcher()).run();
    return ExitCode.OK.number();
  }
}
