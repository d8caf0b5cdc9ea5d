package dev.marmot.node.control.cli;

import dev.marmot.node.config.NodeConfig;
import dev.marmot.node.config.NodeConfigLoader;
import dev.marmot.node.database.FileFence;
import dev.marmot.node.failover.exec.ApplicationCommand;
import java.util.Map;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;

/** {@code marmot service stopped}, the ExecStopPost of a unit. Confined to the main thread. */
@Command(
    description =
        "Fences a primary's file and runs --exec-stop, if the node was killed before it could.",
    hidden = true)
record StoppedCommand(Environment environment) implements Callable<Integer> {
  @Override
  public Integer call() {
    Map<String, String> options =
        RunOptions.all(
                RunCommand.spec(environment),
                new InstalledNode(environment).complete(Map.of()),
                environment.variables())
            .values();
    LogSetup.beforeFirstLine(options);
    NodeConfig config = NodeConfigLoader.load(options, environment.variables());
    config
        .availability()
        .exec()
        .ifPresent(exec -> new ApplicationCommand(exec, config).stopAbandoned());
    FileFence.runIfDue(config);
    return ExitCode.OK.number();
  }
}
