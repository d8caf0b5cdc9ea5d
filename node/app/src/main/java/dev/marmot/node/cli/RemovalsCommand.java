package dev.marmot.node.cli;

import dev.marmot.node.control.ProtoJson;
import dev.marmot.proto.v1.AcceptRemovalsRequest;
import dev.marmot.proto.v1.ConflictEntry;
import dev.marmot.proto.v1.NodeRemovals;
import dev.marmot.proto.v1.RemovalsOutcome;
import dev.marmot.proto.v1.RemovalsReply;
import dev.marmot.proto.v1.RemovalsRequest;
import dev.marmot.proto.v1.RetryRemovalsRequest;
import java.time.Duration;
import java.util.List;
import java.util.stream.Collectors;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code marmot removals}. Confined to the main thread. */
@Command(
    description =
        "Lists the rows that tripped the circuit breaker. A node stops applying changes"
            + " if it would have to remove more than --max-removed-rows rows that violate a"
            + " constraint. Exits with 0 even if there are such rows.",
    mixinStandardHelpOptions = true)
final class RemovalsCommand extends PaneCommand {
  private static final Duration ANSWERED_WITHIN = Duration.ofSeconds(40);
  private static final int PAGE = 1_000;
  private static final int SHOWN = 20;

  @Option(
      names = "--json",
      description = "Print one JSON object per line, as in GET /api/v1/removals.")
  private boolean json;

  private RemovalsCommand(Environment environment) {
    super(environment);
  }

  static CommandLine line(Environment environment) {
    return new CommandLine(new RemovalsCommand(environment))
        .addSubcommand("accept", new AcceptRemovals(environment))
        .addSubcommand("retry", new RetryRemovals(environment));
  }

  @Override
  ExitCode run() {
    if (json) {
      List<ConflictEntry> rows = page(0, PAGE).getRowsList();
      while (!rows.isEmpty()) {
        rows.forEach(row -> out().println(ProtoJson.line(row)));
        rows = page(rows.get(rows.size() - 1).getId(), PAGE).getRowsList();
      }
    } else {
      print(page(0, SHOWN));
    }
    return ExitCode.OK;
  }

  private RemovalsReply page(long after, int limit) {
    RemovalsRequest request = RemovalsRequest.newBuilder().setAfter(after).setLimit(limit).build();
    return node().ask(stub -> stub.removals(request));
  }

  private void print(RemovalsReply reply) {
    if (reply.getTotal() == 0) {
      out().println("no removals wait on this node");
      return;
    }
    TextTable table = new TextTable().row("TABLE", "KEY", "REASON", "FROM", "VALUES");
    for (ConflictEntry row : reply.getRowsList()) {
      table.row(
          RowText.printable(row.getTable()),
          RowText.of(row.getKeyList()),
          row.getReason(),
          RowText.node(row.getLosingOrigin()),
          RowText.of(row.getLosingList()));
    }
    StringBuilder text = new StringBuilder();
    table.appendTo(text);
    out().print(fit(text));
    if (reply.getTotal() > reply.getRowsCount()) {
      out().println("and " + (reply.getTotal() - reply.getRowsCount()) + " more; --json lists all");
    }
    out().println();
    out().println(RowText.printable(reply.getReason()));
  }

  /** A choice of the operator; prints what each node did. */
  private abstract static class RemovalsChoice extends ReplyCommand {
    RemovalsChoice(Environment environment) {
      super(environment);
    }

    final ExitCode report(RemovalsOutcome outcome) {
      List<NodeRemovals> nodes = outcome.getNodesList();
      tell(outcome, nodes.stream().map(RemovalsChoice::line).collect(Collectors.joining("\n")));
      return nodes.stream().allMatch(one -> one.getStopped().isEmpty() && one.getError().isEmpty())
          ? ExitCode.OK
          : ExitCode.FAILED;
    }

    private static String line(NodeRemovals one) {
      String state = one.getStopped().isEmpty() ? "continues" : one.getStopped();
      if (!one.getError().isEmpty()) {
        state = "unknown (" + one.getError() + "); run `marmot removals` on that node";
      }
      return RowText.node(one.getNode()) + ": " + RowText.printable(state);
    }
  }

  /** {@code marmot removals accept}. */
  @Command(
      description =
          "Accepts the removals on all nodes. The nodes move the rows to the conflict log"
              + " and continue. Exits with 1 if a node is still stopped or did not answer.",
      mixinStandardHelpOptions = true)
  private static final class AcceptRemovals extends RemovalsChoice {
    @Parameters(paramLabel = "POSITION", description = "The position that marmot removals shows.")
    private long position;

    private AcceptRemovals(Environment environment) {
      super(environment);
    }

    @Override
    ExitCode run() {
      AcceptRemovalsRequest request =
          AcceptRemovalsRequest.newBuilder().setPosition(position).build();
      return report(node().change(ANSWERED_WITHIN, stub -> stub.acceptRemovals(request)));
    }
  }

  /** {@code marmot removals retry}. */
  @Command(
      description =
          "Retries after you have corrected the rows on this node. Then run accept on a"
              + " node that is still stopped; the corrected rows replicate to it. Exits with 1 if"
              + " this node is still stopped.",
      mixinStandardHelpOptions = true)
  private static final class RetryRemovals extends RemovalsChoice {
    private RetryRemovals(Environment environment) {
      super(environment);
    }

    @Override
    ExitCode run() {
      RetryRemovalsRequest request = RetryRemovalsRequest.getDefaultInstance();
      return report(node().change(ANSWERED_WITHIN, stub -> stub.retryRemovals(request)));
    }
  }
}
