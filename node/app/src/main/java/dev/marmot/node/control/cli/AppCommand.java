package dev.marmot.node.control.cli;

import dev.marmot.node.control.ControlException;
import dev.marmot.node.control.ControlException.Kind;
import dev.marmot.node.control.api.PaneClient;
import dev.marmot.proto.v1.ApplicationLogsReply;
import dev.marmot.proto.v1.ApplicationLogsRequest;
import dev.marmot.proto.v1.ApplicationReply;
import dev.marmot.proto.v1.ApplicationRequest;
import dev.marmot.proto.v1.ControlGrpc;
import dev.marmot.proto.v1.StartApplicationRequest;
import java.util.function.Function;
import java.util.stream.Collectors;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code marmot app}. Confined to the main thread. */
abstract class AppCommand extends ReplyCommand {
  private AppCommand(Environment environment) {
    super(environment);
  }

  static CommandLine line(Environment environment) {
    return CommandGroup.of("Stops, starts and watches the supervised application.")
        .addSubcommand("stop", new Stop(environment))
        .addSubcommand("start", new Start(environment))
        .addSubcommand("restart", new Restart(environment))
        .addSubcommand("logs", new Logs(environment));
  }

  /**
   * @param words has a place for the server
   */
  final ExitCode change(
      Function<ControlGrpc.ControlBlockingStub, ApplicationReply> call, String words) {
    ApplicationReply reply = node().change(PaneClient.READS_FILES, call);
    tell(
        reply,
        words.formatted(reply.getPrimary() == 0 ? "each server" : "node " + reply.getPrimary()));
    warn(reply.getWarningsList());
    return ExitCode.OK;
  }

  /** {@code marmot app stop}. */
  @Command(
      description =
          "Stops the application on all servers. The stop lasts through failovers and restarts, and the proxies answer 503.",
      mixinStandardHelpOptions = true)
  private static final class Stop extends AppCommand {
    private Stop(Environment environment) {
      super(environment);
    }

    @Override
    ExitCode run() {
      return change(
          stub -> stub.stopApplication(ApplicationRequest.getDefaultInstance()),
          "The application is stopped until `marmot app start`. What you change on %s replicates.");
    }
  }

  /** {@code marmot app start}. */
  @Command(
      description = "Ends a stop, and waits until the application is healthy.",
      mixinStandardHelpOptions = true)
  private static final class Start extends AppCommand {
    @Option(
        names = "--force",
        description = "Start it on the data that an interrupted restore has left.")
    private boolean force;

    private Start(Environment environment) {
      super(environment);
    }

    @Override
    ExitCode run() {
      return change(
          stub ->
              stub.startApplication(StartApplicationRequest.newBuilder().setForce(force).build()),
          "The application runs on %s.");
    }
  }

  /** {@code marmot app restart}. */
  @Command(
      description = "Restarts the application. The proxies hold requests meanwhile.",
      mixinStandardHelpOptions = true)
  private static final class Restart extends AppCommand {
    private Restart(Environment environment) {
      super(environment);
    }

    @Override
    ExitCode run() {
      return change(
          stub -> stub.restartApplication(ApplicationRequest.getDefaultInstance()),
          "The application runs on %s.");
    }
  }

  /** {@code marmot app logs}. */
  @Command(
      description =
          "Prints the application's recent output on all servers. Each keeps the last 512 KiB until Marmot exits.",
      mixinStandardHelpOptions = true)
  private static final class Logs extends AppCommand {
    private static final long POLL_MILLIS = 500;

    @Option(
        names = {"-n", "--lines"},
        paramLabel = "N",
        description = "How many; default 100.")
    private int lines = 100;

    @Option(
        names = {"-f", "--follow"},
        description = "Keep printing new lines.")
    private boolean follow;

    private Logs(Environment environment) {
      super(environment);
    }

    @Override
    ExitCode run() throws InterruptedException {
      if (lines < 1) {
        throw new ControlException(
            Kind.INVALID, "lines: must be a whole number from 1 (got " + lines + ")");
      }
      ApplicationLogsReply reply = print(lines, "");
      warn(reply.getWarningsList());
      while (follow && !out().checkError()) {
        Thread.sleep(POLL_MILLIS); // the call does not wait for lines
        reply = print(Integer.MAX_VALUE, reply.getAfter());
      }
      return ExitCode.OK;
    }

    private ApplicationLogsReply print(int most, String after) {
      ApplicationLogsReply reply =
          node()
              .ask(
                  stub ->
                      stub.applicationLogs(
                          ApplicationLogsRequest.newBuilder()
                              .setLines(most)
                              .setAfter(after)
                              .build()));
      if (reply.getLinesCount() > 0 || !(follow || printsForPerson())) {
        tell(
            reply,
            reply.getLinesList().stream()
                .map(
                    line ->
                        "%s n%d %s"
                            .formatted(
                                RowText.time(line.getMicros() / 1000),
                                line.getNode(),
                                line.getText()))
                .collect(Collectors.joining("\n")));
      }
      return reply;
    }
  }
}
