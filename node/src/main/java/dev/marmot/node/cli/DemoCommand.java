package dev.marmot.node.cli;

import dev.marmot.node.demo.Demo;
import dev.marmot.node.demo.DemoOptions;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code marmot demo}. Confined to the main thread. */
@Command(
    description =
        "Three nodes on this machine, with a small shop: watch rows written on one arrive at the"
            + " others. Ctrl-C ends it and cleans up.",
    mixinStandardHelpOptions = true)
final class DemoCommand implements Callable<Integer> {
  private final Environment environment;

  @Option(
      names = "--dir",
      paramLabel = "DIR",
      description = "Work in this new or empty directory and keep it.")
  private @Nullable Path directory;

  @Option(
      names = "--once",
      description = "End by itself; exit code 0 only if the files were compared equal.")
  private boolean once;

  @Option(names = "--tls", description = "With certificates and mutual TLS between the nodes.")
  private boolean tls;

  DemoCommand(Environment environment) {
    this.environment = environment;
  }

  @Override
  public Integer call() throws Exception {
    String launcher = environment.variables().getOrDefault("MARMOT_LAUNCHER", "scripts/marmot");
    DemoOptions options =
        new DemoOptions(Optional.ofNullable(directory), once, tls, ThisProgram.command(), launcher);
    boolean equal = new Demo(options, environment.out()).run();
    return (equal ? ExitCode.OK : ExitCode.FAILED).number();
  }
}
