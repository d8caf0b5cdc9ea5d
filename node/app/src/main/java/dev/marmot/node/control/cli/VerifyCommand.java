package dev.marmot.node.control.cli;

import dev.marmot.node.control.api.PaneClient;
import dev.marmot.node.control.api.ProtoJson;
import dev.marmot.proto.v1.ControlGrpc;
import dev.marmot.proto.v1.DifferingTable;
import dev.marmot.proto.v1.VerifiedNode;
import dev.marmot.proto.v1.VerifyReply;
import dev.marmot.proto.v1.VerifyReport;
import dev.marmot.proto.v1.VerifyRequest;
import java.util.List;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code marmot verify}. Confined to the main thread. */
@Command(
    description =
        "Checks that all nodes have the same rows. Compares at one order log position"
            + " while writes continue. Exits with 0 if all nodes are equal, 5 if they differ or a row does not replicate,"
            + " and 3 if some did not answer and the rest are equal.",
    mixinStandardHelpOptions = true,
    sortOptions = false)
final class VerifyCommand extends PaneCommand {
  @Option(names = "--json", description = "Print one JSON object.")
  private boolean json;

  @Option(
      names = "--repair",
      description =
          "Replace differing rows with the primary's, or else the majority's, then compare again. Replaced rows go"
              + " to the conflict log.")
  private boolean repair;

  @Option(
      names = "--wait",
      paramLabel = "TIME",
      defaultValue = "30s",
      description = "Maximum wait for a lagging node; default ${DEFAULT-VALUE}.")
  private String wait = "";

  VerifyCommand(Environment environment) {
    super(environment);
  }

  @Override
  ExitCode run() throws InterruptedException {
    VerifyRequest request =
        VerifyRequest.newBuilder()
            .setWaitMillis(Numbers.duration("wait", wait).toMillis())
            .setRepair(repair)
            .build();
    VerifyReply reply =
        showing(
            ControlGrpc.getVerifyMethod(),
            node ->
                repair
                    ? node.change(PaneClient.READS_FILES, stub -> stub.verify(request))
                    : node.ask(PaneClient.READS_FILES, stub -> stub.verify(request)));
    out().println(json ? ProtoJson.pretty(reply) : text(reply));
    return exitCode(reply.getReport());
  }

  private static ExitCode exitCode(VerifyReport report) {
    if (report.getDifferencesCount() > 0 || hasBehind(report)) {
      return ExitCode.FINDINGS;
    }
    return report.getEqual() ? ExitCode.OK : ExitCode.UNAVAILABLE;
  }

  private static boolean hasBehind(VerifyReport report) {
    return report.getNodesList().stream().anyMatch(node -> node.getBehindCount() > 0);
  }

  private String text(VerifyReply reply) {
    if (reply.getReport().getDirectory()) {
      return directory(reply.getReport());
    }
    StringBuilder text = new StringBuilder();
    if (reply.hasBeforeRepair()) {
      append(reply.getBeforeRepair(), text);
      text.append(reply.getResent()).append(" rows were sent again\n");
    }
    append(reply.getReport(), text);
    List<DifferingTable> left = reply.getReport().getDifferencesList();
    if (left.stream().anyMatch(DifferingTable::getSearchIndex)) {
      text.append("--repair does not copy search indexes: rebuild them on the nodes that differ\n");
    }
    if (repair && left.stream().anyMatch(table -> !table.getSearchIndex())) {
      text.append(
          "not repaired: a table is missing, there is no majority, or not all nodes answered\n");
    }
    return text.toString().stripTrailing();
  }

  private static String directory(VerifyReport report) {
    StringBuilder text = verdict(report, new StringBuilder());
    text.append(
        ", %s, %d ms%n"
            .formatted(DirectoryVerdict.count(report.getFiles(), "file"), report.getTookMillis()));
    appendSilentNodes(report, text);
    if (report.getDifferencesCount() > 0) {
      TextTable table = new TextTable().row("PATH", "NODES");
      for (DifferingTable path : report.getDifferencesList()) {
        table.row(RowText.printable(path.getTable()), list(path.getDifferingList()));
      }
      table.appendTo(text);
      text.append("a standby sets such a file aside and repairs it; the primary's file replicates");
    }
    return text.toString().stripTrailing();
  }

  private static StringBuilder verdict(VerifyReport report, StringBuilder text) {
    long answered = report.getNodesList().stream().filter(VerifiedNode::getAnswered).count();
    return text.append(
            report.getDifferencesCount() > 0
                ? "DIFFERENT"
                : hasBehind(report) ? "INCOMPLETE" : equal(report))
        .append(" at position %d: ".formatted(report.getPosition()))
        .append("%d of %d nodes answered".formatted(answered, report.getNodesCount()));
  }

  private static void appendSilentNodes(VerifyReport report, StringBuilder text) {
    for (VerifiedNode node : report.getNodesList()) {
      if (!node.getAnswered()) {
        text.append("node %d at %s: ".formatted(node.getNode(), node.getAddress()))
            .append(RowText.printable(node.getError()))
            .append('\n');
      }
    }
  }

  private static void append(VerifyReport report, StringBuilder text) {
    verdict(report, text)
        .append(", %d tables, %,d rows".formatted(report.getTables(), report.getRows()))
        .append(
            report.getSearchIndexes() == 0
                ? ""
                : ", %d search indexes".formatted(report.getSearchIndexes()))
        .append(", %,d rows left out".formatted(report.getLeftOut()))
        .append(", %d ms%n".formatted(report.getTookMillis()));
    for (VerifiedNode node : report.getNodesList()) {
      node.getBehindList()
          .forEach(
              it -> text.append("node %d: %s%n".formatted(node.getNode(), RowText.printable(it))));
      if (!node.getMirrorDamage().isEmpty()) {
        text.append(
            "node %d makes its mirror again: %s%n"
                .formatted(node.getNode(), RowText.printable(node.getMirrorDamage())));
      }
    }
    for (String index : report.getNotComparedList()) {
      text.append("not compared: ").append(RowText.printable(index)).append('\n');
    }
    appendSilentNodes(report, text);
    if (report.getDifferencesCount() > 0) {
      TextTable table = new TextTable();
      table.row("TABLE", "NODES", "DIFFER FROM", "KEY RANGES OF 256");
      for (DifferingTable difference : report.getDifferencesList()) {
        table.row(
            RowText.printable(difference.getTable())
                + (difference.getMissingCount() > 0
                    ? " (missing on " + list(difference.getMissingList()) + ")"
                    : ""),
            list(difference.getDifferingList()),
            difference.getMajorityCount() > 0
                ? list(difference.getMajorityList())
                : "each other; no majority",
            difference.getSearchIndex() ? "search index" : ranges(difference.getRangesList()));
      }
      table.appendTo(text);
    }
  }

  /** Never just equal while a node has not answered. */
  private static String equal(VerifyReport report) {
    return report.getEqual() ? "equal" : "equal as far as nodes answered";
  }

  private static String ranges(List<Integer> ranges) {
    return ranges.size() > 8
        ? ranges.size() + " of them"
        : ranges.stream().map(String::valueOf).collect(Collectors.joining(","));
  }

  private static String list(List<Integer> nodes) {
    return nodes.stream().map(String::valueOf).collect(Collectors.joining(","));
  }
}
