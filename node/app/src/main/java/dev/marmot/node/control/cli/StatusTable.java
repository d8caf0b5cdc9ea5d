package dev.marmot.node.control.cli;

import dev.marmot.proto.v1.DirectoryStatus;
import dev.marmot.proto.v1.MemberStatus;
import dev.marmot.proto.v1.NodeSummary;
import dev.marmot.proto.v1.ProxySummary;
import dev.marmot.proto.v1.RaftLogStatus;
import dev.marmot.proto.v1.SchemaStatus;
import dev.marmot.proto.v1.StatusReply;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Collectors;

/** A node's status for a person. Pure functions. */
final class StatusTable {
  private StatusTable() {}

  static String render(StatusReply status) {
    StringBuilder text = new StringBuilder();
    text.append("node n")
        .append(status.getNode())
        .append(" of cluster ")
        .append(status.getCluster());
    text.append(": ").append(status.getState());
    if (status.getMembersList().stream()
        .anyMatch(member -> member.getNode() == status.getNode() && member.getDrained())) {
      text.append(", drained");
    }
    text.append(status.getReady() ? ", ready" : ", not ready");
    status.getReasonsList().stream().findFirst().ifPresent(why -> text.append(": ").append(why));
    text.append('\n');
    TextTable facts =
        new TextTable()
            .row("  version", status.getVersion())
            .row("  format", formatNumber(status.getClusterFormat()));
    if (status.hasToleratedFailures()) {
      facts.row("  tolerates", tolerance(status));
      untried(status).ifPresent(nodes -> facts.row("  untried", nodes));
    }
    if (status.getMembersList().stream()
        .anyMatch(member -> member.getNode() == status.getNode() && member.getWitness())) {
      facts.row("  database", "none; this node is a witness");
    } else if (status.hasDirectory()) {
      directory(facts, status);
    } else {
      database(facts, status);
    }
    status.getMembersList().stream()
        .filter(member -> member.getNode() == status.getNode())
        .forEach(member -> served(facts, member.getSummary()));
    facts
        .row("  security", status.getPeerSecurity() + certificates(status))
        .row("  up", uptime(Duration.ofSeconds(status.getUptimeSeconds())))
        .appendTo(text);
    members(text, status.getMembersList());
    logs(text, status.getLogsList());
    if (!status.getCatchingUp().isEmpty()) {
      text.append("\ncatching up: ").append(status.getCatchingUp());
    }
    if (!status.getLargeTransaction().isEmpty()) {
      text.append('\n').append(status.getLargeTransaction());
    }
    status.getReasonsList().stream()
        .skip(1)
        .forEach(reason -> text.append("\nnot ready: ").append(reason));
    status.getWarningsList().forEach(warning -> text.append("\nwarning: ").append(warning));
    otherProblems(text, status);
    if (!status.getLastError().isEmpty()) {
      text.append("\nlast error: ").append(status.getLastError());
    }
    return text.toString().stripTrailing();
  }

  /** A quorum does not show that a standby could serve. */
  private static Optional<String> untried(StatusReply status) {
    return status.getMembersList().stream()
        .filter(member -> member.getSummary().getApplicationUntried())
        .map(member -> "n" + member.getNode())
        .reduce((one, other) -> one + ", " + other)
        .map(
            nodes ->
                "the application has never run on " + nodes + "; `marmot primary trial` tries it");
  }

  /** Completes "The cluster tolerates". */
  static String tolerance(StatusReply status) {
    List<MemberStatus> voters =
        status.getMembersList().stream().filter(member -> !member.getNonVoting()).toList();
    long up = voters.stream().filter(MemberStatus::getReachable).count();
    int failures = status.getToleratedFailures();
    String counted =
        "%d of %s reachable".formatted(up, DirectoryVerdict.count(voters.size(), "voter"));
    if (failures > 0) {
      return DirectoryVerdict.count(failures, "node failure") + " now: " + counted;
    }
    String why =
        failures < 0
            ? ", which is no quorum"
            : voters.size() < 3
                ? "; it takes 3 to survive one"
                : up == voters.size() ? ", but too few servers are replicating" : "";
    return "no node failure now: " + counted + why;
  }

  private static void directory(TextTable facts, StatusReply status) {
    DirectoryStatus directory = status.getDirectory();
    facts
        .row("  directory", directory.getPath())
        .row(
            "  files",
            "%,d with %,d bytes, including %,d databases; %,d bytes missing here"
                .formatted(
                    directory.getFiles(),
                    directory.getBytes(),
                    directory.getDatabases(),
                    directory.getMissingBytes()))
        .row("  compared", comparison(status))
        .row("  writers", PrimaryCommand.words(status.getPrimary()))
        .row("  position", index(status.getPositionIndex()));
  }

  /** Only the primary compares. */
  private static String comparison(StatusReply status) {
    return status.getMembersList().stream()
        .filter(
            member -> member.getNode() == status.getPrimary().getPrimary() && member.getReachable())
        .map(member -> member.getSummary().getDirectory())
        .filter(DirectoryStatus::hasComparisonAgeMillis)
        .map(
            primary ->
                "in full up to %,d s ago; %,d missed writes"
                    .formatted(primary.getComparisonAgeMillis() / 1_000, primary.getMissedWrites()))
        .findAny()
        .orElse("-");
  }

  private static void database(TextTable facts, StatusReply status) {
    facts
        .row("  database", status.getDatabase())
        .row("  writers", status.hasPrimary() ? PrimaryCommand.words(status.getPrimary()) : "-")
        .row(
            "  position",
            index(status.getPositionIndex()) + " (term " + status.getPositionTerm() + ")")
        .row(
            "  applied",
            status.getAppliedChangeSets()
                + " change sets, "
                + status.getAppliedRows()
                + " rows; write lock held "
                + status.getLongestApplyMillis()
                + " ms at most")
        .row(
            "  pending",
            status.getPendingChanges()
                + " changes, "
                + status.getChangeSetsInFlight()
                + " change sets in flight"
                + (status.getSplits() == 0
                    ? ""
                    : "; " + status.getSplits() + " large ones were sent in parts"))
        .row(
            "  conflicts",
            status.getConflicts()
                + " logged, "
                + status.getHeldRows()
                + " rejected rows, "
                + status.getParkedRows()
                + " deferred rows")
        .row(
            "  compared",
            status.hasComparisonAgeMillis()
                ? "%,d s ago".formatted(status.getComparisonAgeMillis() / 1_000)
                : "-")
        .row("  schema", schema(status.getSchema()));
  }

  private static void served(TextTable facts, NodeSummary node) {
    if (!node.getApplication().isEmpty()) {
      facts.row(
          "  application",
          node.getApplication().toLowerCase(Locale.ROOT)
              + (node.getRelease().isEmpty() ? "" : ", release " + node.getRelease()));
    }
    if (node.hasProxy()) {
      ProxySummary proxy = node.getProxy();
      facts.row(
          "  proxy",
          "%d connections, %d requests waiting, %d failed"
              .formatted(proxy.getConnections(), proxy.getHeld(), proxy.getFailed()));
    }
  }

  /** A node that is starting reports none. */
  private static String formatNumber(int format) {
    return format == 0 ? "-" : Integer.toString(format);
  }

  private static String schema(SchemaStatus schema) {
    return "%d changes made, %d pending".formatted(schema.getMade(), schema.getPending());
  }

  private static String certificates(StatusReply status) {
    return status.getCertificatesList().stream()
        .map(one -> "; " + one.getOption() + " until " + RowText.time(one.getExpiresMillis()))
        .collect(Collectors.joining());
  }

  private static String uptime(Duration up) {
    return up.toHours() > 0
        ? up.toHours() + " h " + up.toMinutesPart() + " min"
        : up.toMinutes() + " min " + up.toSecondsPart() + " s";
  }

  private static void members(StringBuilder text, List<MemberStatus> members) {
    TextTable table =
        new TextTable()
            .row("NODE", "ADDRESS", "REACHABLE", "POSITION", "VERSION", "FORMAT", "PROBLEM");
    for (MemberStatus member : members) {
      table.row(
          name(member),
          member.getAddress(),
          member.getReachable() ? "yes" : "no",
          index(member.getPosition()),
          member.getVersion().isEmpty() ? "-" : member.getVersion(),
          formatNumber(member.getSupportedFormat()),
          member.getReason());
    }
    table.appendTo(text.append('\n'));
  }

  /** The node, with its role unless it is a voting server. */
  static String name(MemberStatus member) {
    List<String> roles = new ArrayList<>();
    if (member.getWitness() || member.getNonVoting()) {
      roles.add(member.getWitness() ? "witness" : "non-voting");
    }
    if (member.getDrained()) {
      roles.add("drained");
    }
    return "n" + member.getNode() + (roles.isEmpty() ? "" : " (" + String.join(", ", roles) + ")");
  }

  /** A witness's problem endangers the servers, and so does a server that does not replicate. */
  private static void otherProblems(StringBuilder text, StatusReply status) {
    for (MemberStatus member : status.getMembersList()) {
      String problem = member.getSummary().getProblem();
      if ((member.getWitness() || !member.getSummary().getState().equals("REPLICATING"))
          && member.getReachable()
          && member.getNode() != status.getNode()
          && !problem.isEmpty()) {
        text.append("\nwarning: n").append(member.getNode()).append(": ").append(problem);
      }
    }
  }

  private static void logs(StringBuilder text, List<RaftLogStatus> logs) {
    TextTable table =
        new TextTable().row("RAFT LOG", "LEADER", "TERM", "COMMITTED", "APPLIED", "LAG");
    for (RaftLogStatus log : logs) {
      table.row(
          log.getName(),
          log.getLeader() == 0 ? "none" : "n" + log.getLeader(),
          log.getTerm(),
          index(log.getCommitted()),
          index(log.getApplied()),
          log.getLag());
    }
    table.appendTo(text.append('\n'));
  }

  /** Of a position, or of an entry of a raft log. */
  static String index(long index) {
    return index < 0 ? "-" : Long.toString(index);
  }
}
