package dev.marmot.node.control.cli;

import dev.marmot.node.control.api.PaneClient;
import dev.marmot.proto.v1.DifferingRows;
import dev.marmot.proto.v1.ResetReply;
import dev.marmot.proto.v1.ResetRequest;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code marmot reset}. Confined to the main thread. */
@Command(
    description =
        "Repairs one node whose database was replaced while it ran. This includes a"
            + " truncated, overwritten or restored file. The node exits and resets at its next"
            + " start, keeping a copy of the file. marmot restore can give that copy to all nodes.",
    mixinStandardHelpOptions = true,
    sortOptions = false)
final class ResetCommand extends ReplyCommand {
  @Option(
      names = "--to-cluster",
      required = true,
      description = "Replace the file's rows with the cluster's.")
  boolean toCluster;

  @Option(
      names = "--dry-run",
      description = "Only list schema changes and count the rows that differ from another node.")
  private boolean dryRun;

  ResetCommand(Environment environment) {
    super(environment);
  }

  @Override
  ExitCode run() {
    ResetRequest request = ResetRequest.newBuilder().setDryRun(dryRun).build();
    if (dryRun) {
      ResetReply found = node().ask(PaneClient.READS_FILES, stub -> stub.reset(request));
      tell(found, text(found).stripTrailing());
      return ExitCode.OK;
    }
    ResetReply reply = node().change(stub -> stub.reset(request));
    tell(
        reply,
        "the node exits now; unless a service manager restarts it, start it again as before: it"
            + " then takes the rows of the cluster");
    return ExitCode.OK;
  }

  private static String text(ResetReply reply) {
    TextTable table = new TextTable();
    table.row("TABLE", "ROWS THAT DIFFER");
    for (DifferingRows rows : reply.getTablesList()) {
      table.row(RowText.printable(rows.getTable()), rows.getRows());
    }
    StringBuilder text = new StringBuilder();
    table.appendTo(text);
    if (reply.getSchemaChangesCount() > 0) {
      text.append("\nSCHEMA CHANGES\n");
      reply.getSchemaChangesList().forEach(it -> text.append(RowText.printable(it)).append('\n'));
    }
    return text.toString();
  }
}
