package dev.marmot.node.control.cli;

import dev.marmot.proto.v1.MemberStatus;
import dev.marmot.proto.v1.NodeSummary;
import dev.marmot.proto.v1.RaftLogStatus;
import dev.marmot.proto.v1.StatusReply;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code marmot top}. Confined to the main thread. */
@Command(description = "Shows all nodes, refreshed every second.", mixinStandardHelpOptions = true)
final class TopCommand extends PaneCommand {
  /** Goes to the upper left corner, and clears what is below. */
  private static final String ANEW = "\033[H\033[J";

  @Option(names = "--once", description = "Print once and exit.")
  private boolean once;

  TopCommand(Environment environment) {
    super(environment);
  }

  @Override
  ExitCode run() throws InterruptedException {
    Map<Integer, Long> before = new HashMap<>();
    while (true) {
      StatusReply status = node().status();
      out().print((once ? "" : ANEW) + fit(render(status, before)));
      out().flush();
      if (once || out().checkError()) {
        return ExitCode.OK;
      }
      status
          .getMembersList()
          .forEach(member -> before.put(member.getNode(), member.getSummary().getAppliedRows()));
      TimeUnit.SECONDS.sleep(1);
    }
  }

  /**
   * The picture.
   *
   * @param before rows that each node had applied a second ago
   */
  static String render(StatusReply status, Map<Integer, Long> before) {
    StringBuilder text =
        new StringBuilder(status.getCluster())
            .append(": ")
            .append(status.getReady() ? "replicates" : String.join("; ", status.getReasonsList()))
            .append("\n\n");
    TextTable nodes =
        new TextTable()
            .row(
                "NODE",
                "STATE",
                "POSITION",
                "DELAY",
                "99 %",
                "ROWS/S",
                "PENDING",
                "CONFLICTS",
                "HELD",
                "LEADS");
    for (MemberStatus member : status.getMembersList()) {
      NodeSummary told = member.getSummary();
      Long rows = before.get(member.getNode());
      nodes.row(
          StatusTable.name(member),
          member.getReachable()
              ? told.getState()
              : "DOWN since " + TimeUnit.MILLISECONDS.toSeconds(member.getSilentMillis()) + " s",
          StatusTable.index(member.getPosition()),
          millis(told.getDelayMedianMillis()),
          millis(told.getDelay99Millis()),
          rows == null ? "-" : Math.max(0, told.getAppliedRows() - rows),
          told.getPendingChanges(),
          told.getConflicts(),
          told.getHeldRows(),
          status.getLogsList().stream()
              .mapToInt(RaftLogStatus::getLeader)
              .filter(leader -> leader == member.getNode())
              .count());
    }
    nodes.appendTo(text);
    status
        .getMembersList()
        .forEach(
            member -> {
              String problem = member.getSummary().getProblem();
              if (!problem.isEmpty()) {
                text.append("\nn").append(member.getNode()).append(": ").append(problem);
              }
            });
    return text.append('\n').toString();
  }

  private static String millis(double value) {
    return value == 0 ? "-" : String.format(Locale.ROOT, "%.1f ms", value);
  }
}
