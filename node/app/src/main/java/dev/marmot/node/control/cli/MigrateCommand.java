package dev.marmot.node.control.cli;

import dev.marmot.node.control.ControlException;
import dev.marmot.node.control.ControlException.Kind;
import dev.marmot.node.control.api.PaneClient;
import dev.marmot.node.failover.exec.ForegroundTool;
import dev.marmot.proto.v1.PositionRequest;
import dev.marmot.proto.v1.SpreadKeysRequest;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code marmot migrate}. Confined to the main thread, apart from its renewals. */
@Command(
    description =
        "Runs a migration tool so that no id is given twice. The other nodes keep writing."
            + " Returns when all nodes have the result. Exits with 1 if the tool fails.",
    mixinStandardHelpOptions = true)
final class MigrateCommand extends PaneCommand {
  /** The other nodes return to their usual blocks so long after this process has been killed. */
  private static final int LEASE_SECONDS = 120;

  private static final int RENEWAL_SECONDS = 2;

  @Option(
      names = "--force",
      description =
          "Run the tool although a node does not answer. That node may give the same ids.")
  private boolean force;

  @Option(
      names = "--timeout",
      paramLabel = "TIME",
      defaultValue = "5m",
      description =
          "Maximum wait for the other nodes, before and after the tool; default ${DEFAULT-VALUE}.")
  private String timeout = "";

  @Parameters(
      paramLabel = "COMMAND",
      arity = "1..*",
      description = "The tool and its arguments, after --.")
  private List<String> command = List.of();

  private final Map<String, String> variables;

  private MigrateCommand(Environment environment) {
    super(environment);
    this.variables = environment.variables();
  }

  /** All words from the tool's name on are the tool's. */
  static CommandLine line(Environment environment) {
    return new CommandLine(new MigrateCommand(environment)).setStopAtPositional(true);
  }

  @Override
  ExitCode run() throws InterruptedException {
    Duration wait = Numbers.duration("timeout", timeout);
    command.forEach(ArgumentBytes::requireText);
    ForegroundTool.Outcome outcome = migrate(node(), wait);
    if (outcome.signal().isPresent()) {
      ForegroundTool.Signal signal = outcome.signal().get();
      note(
          "marmot migrate: interrupted by SIG%s; %s has exited with code %d, so check how far it has come"
              .formatted(signal, command.get(0), outcome.exitCode()));
      Runtime.getRuntime().exit(signal.exitCode());
    } else if (outcome.exitCode() != 0) {
      throw new ControlException(
          Kind.FAILED,
          "%s has exited with code %d; see its output"
              .formatted(command.get(0), outcome.exitCode()));
    }
    return ExitCode.OK;
  }

  private ForegroundTool.Outcome migrate(PaneClient node, Duration wait)
      throws InterruptedException {
    List<String> problems = spread(node, LEASE_SECONDS);
    ScheduledExecutorService renewals = Executors.newSingleThreadScheduledExecutor();
    boolean inUse = false;
    try {
      if (!problems.isEmpty() && !force) {
        throw new ControlException(
            Kind.UNAVAILABLE,
            "cannot migrate safely: %s; try again when all nodes are up, or add --force"
                .formatted(String.join(", ", problems)));
      }
      problems.forEach(problem -> note("warning: " + problem));
      var unused =
          renewals.scheduleWithFixedDelay(
              () -> renew(node), RENEWAL_SECONDS, RENEWAL_SECONDS, TimeUnit.SECONDS);
      synchronise(node, wait, problems.isEmpty());
      inUse = true;
      ForegroundTool.Outcome outcome =
          new ForegroundTool()
              .run(
                  command,
                  variables.getOrDefault("MARMOT_UMASK", ""),
                  signal ->
                      note(
                          "passed SIG%s on; waiting for %s to exit"
                              .formatted(signal, command.get(0))));
      awaitResult(node, wait, problems.isEmpty());
      inUse = false;
      return outcome;
    } finally {
      renewals.shutdown();
      if (renewals.awaitTermination(LEASE_SECONDS, TimeUnit.SECONDS) && !inUse) {
        var unused = spread(node, 0);
      }
    }
  }

  private static List<String> spread(PaneClient node, int seconds) {
    SpreadKeysRequest request = SpreadKeysRequest.newBuilder().setSeconds(seconds).build();
    return node.change(stub -> stub.spreadKeys(request)).getProblemsList();
  }

  /** A node that has restarted learns of the migration again. */
  private void renew(PaneClient node) {
    try {
      var unused = spread(node, LEASE_SECONDS);
    } catch (ControlException e) {
      note("warning: " + e.getMessage());
    }
  }

  /**
   * Before the tool, this file needs the last rows of the other nodes' former blocks. A table that
   * does not replicate must not stop the migration that corrects it.
   */
  private static void synchronise(PaneClient node, Duration wait, boolean allAnswer) {
    if (allAnswer) {
      var unused = node.barrier(wait, true);
    } else {
      var unused =
          node.change(
              wait, stub -> stub.position(PositionRequest.newBuilder().setPartial(true).build()));
    }
  }

  private static void awaitResult(PaneClient node, Duration wait, boolean allAnswer) {
    try {
      synchronise(node, wait, allAnswer);
    } catch (ControlException e) {
      throw new ControlException(
          Kind.UNKNOWN_OUTCOME, "the tool has run, but Marmot " + e.getMessage(), e);
    }
  }
}
