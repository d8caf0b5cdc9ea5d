package dev.marmot.node.control.cli;

import dev.marmot.node.control.demo.Demo;
import dev.marmot.node.control.demo.DemoOptions;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code marmot demo}. Confined to the main thread. */
@Command(
    description =
        "Runs a three-node demo cluster on this machine. It replicates a sample shop"
            + " database. Ctrl-C stops it and cleans up.",
    mixinStandardHelpOptions = true)
final class DemoCommand implements Callable<Integer> {
  private final Environment environment;

  @Option(
      names = "--dir",
      paramLabel = "DIR",
      description = "Use and keep this new or empty directory.")
  private @Nullable Path directory;

  @Option(
      names = "--once",
      description = "Exit when finished, with 0 only if the databases are equal.")
  private boolean once;

  @Option(names = "--tls", description = "Use mutual TLS between nodes.")
  private boolean tls;

  @Option(
      names = "--failover",
      description = "Kill a primary under load; check every acknowledged write.")
  private boolean failover;

  DemoCommand(Environment environment) {
    this.environment = environment;
  }

  @Override
  public Integer call() throws Exception {
    String launcher = environment.variables().getOrDefault("MARMOT_LAUNCHER", "scripts/marmot");
    DemoOptions options =
        new DemoOptions(
            Optional.ofNullable(directory), once, tls, failover, ThisProgram.command(), launcher);
    boolean equal = new Demo(options, environment.out()).run();
    return (equal ? ExitCode.OK : ExitCode.FAILED).number();
  }
}
