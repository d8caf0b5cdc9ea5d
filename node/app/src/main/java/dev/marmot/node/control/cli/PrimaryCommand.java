package dev.marmot.node.control.cli;

import dev.marmot.node.control.api.PaneClient;
import dev.marmot.proto.v1.CandidateStatus;
import dev.marmot.proto.v1.ControlGrpc;
import dev.marmot.proto.v1.MovePrimaryRequest;
import dev.marmot.proto.v1.PrimaryReply;
import dev.marmot.proto.v1.PrimaryRequest;
import dev.marmot.proto.v1.TrialReply;
import java.time.Duration;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** {@code marmot primary}. Confined to the main thread. */
@Command(
    description = "Shows the primary and the nodes that could take over.",
    mixinStandardHelpOptions = true)
final class PrimaryCommand extends ReplyCommand {
  /** Applications take their time to stop. */
  static final Duration CHANGED_WITHIN = Duration.ofMinutes(11);

  private PrimaryCommand(Environment environment) {
    super(environment);
  }

  static CommandLine line(Environment environment) {
    return new CommandLine(new PrimaryCommand(environment))
        .addSubcommand("move", new MovePrimary(environment))
        .addSubcommand("trial", new Trial(environment))
        .addSubcommand("keep-unsent", new KeepUnsent(environment));
  }

  @Override
  ExitCode run() {
    PrimaryReply reply = node().ask(stub -> stub.primary(PrimaryRequest.getDefaultInstance()));
    StringBuilder text = new StringBuilder(words(reply)).append("\n\n");
    TextTable table = new TextTable().row("NODE", "ROLE", "CANDIDATE");
    for (CandidateStatus one : reply.getCandidatesList()) {
      String able = one.getPreferred() ? "preferred" : "yes";
      table.row(
          "n" + one.getNode(),
          role(reply, one.getNode()),
          one.getObstacle().isEmpty() ? able : "no: " + RowText.printable(one.getObstacle()));
    }
    table.appendTo(text);
    tell(reply, text.toString().stripTrailing());
    return ExitCode.OK;
  }

  private static String role(PrimaryReply reply, int node) {
    if (reply.getWriters().equals("all")) {
      return "writer";
    }
    return reply.getPrimary() == node ? "primary" : "standby";
  }

  /** Who writes, in one line. */
  static String words(PrimaryReply reply) {
    if (!reply.getWriters().equals("primary")) {
      return "all nodes write";
    } else if (reply.getPrimary() == 0) {
      return "no primary is elected yet";
    }
    return "n%d is the primary (term %d)%s%s"
        .formatted(
            reply.getPrimary(),
            reply.getTerm(),
            reply.getRole().equals("PRIMARY") && !reply.getServing()
                ? ", and does not serve now"
                : "",
            reply.getStandbyWrites().equals("replicate") ? "; writes on standbys replicate" : "");
  }

  /** {@code marmot primary move}. */
  @Command(
      description = "Hands the primary role to a node without losing a commit.",
      mixinStandardHelpOptions = true)
  private static final class MovePrimary extends ReplyCommand {
    @Parameters(paramLabel = "NODE", description = "Node id of the new primary.")
    private String to = "";

    private MovePrimary(Environment environment) {
      super(environment);
    }

    @Override
    ExitCode run() {
      MovePrimaryRequest request =
          MovePrimaryRequest.newBuilder().setTo(Numbers.node("node", to)).build();
      PrimaryReply reply = node().change(CHANGED_WITHIN, stub -> stub.movePrimary(request));
      warn(reply.getWarningsList());
      tell(reply, words(reply));
      return ExitCode.OK;
    }
  }

  /** {@code marmot primary trial}. */
  @Command(
      description =
          "Tries the application on every server. Moves the primary through all of them and back, reports each outage, and exits with 5 if one cannot serve.",
      mixinStandardHelpOptions = true)
  private static final class Trial extends ReplyCommand {
    private Trial(Environment environment) {
      super(environment);
    }

    @Override
    ExitCode run() throws InterruptedException {
      TrialReply reply =
          showing(
              ControlGrpc.getTrialFailoverMethod(),
              node ->
                  node.change(
                      PaneClient.READS_FILES,
                      stub -> stub.trialFailover(PrimaryRequest.getDefaultInstance())));
      TextTable table = new TextTable().row("NODE", "OUTAGE", "RESULT");
      reply
          .getStepsList()
          .forEach(
              step ->
                  table.row(
                      "n" + step.getNode(),
                      "%.1f s".formatted(step.getOutageMillis() / 1e3),
                      step.getProblem().isEmpty() ? "serves" : step.getProblem()));
      StringBuilder text = new StringBuilder();
      table.appendTo(text);
      tell(reply, text.toString().stripTrailing());
      return reply.getStepsList().stream().allMatch(step -> step.getProblem().isEmpty())
          ? ExitCode.OK
          : ExitCode.FINDINGS;
    }
  }

  /** {@code marmot primary keep-unsent}. */
  @Command(
      description =
          "Keeps a deposed primary's unsent commits. Use it only if no other node with a database will return.",
      mixinStandardHelpOptions = true)
  private static final class KeepUnsent extends ReplyCommand {
    private KeepUnsent(Environment environment) {
      super(environment);
    }

    @Override
    ExitCode run() {
      tell(
          node().change(stub -> stub.keepUnsent(PrimaryRequest.getDefaultInstance())),
          "the unsent commits stay, except in rows that a later primary wrote");
      return ExitCode.OK;
    }
  }
}
