package dev.marmot.node.control.cli;

import dev.marmot.node.control.api.ProtoJson;
import dev.marmot.proto.v1.StatusReply;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code marmot status}. Confined to the main thread. */
@Command(
    description = "Shows a node's position, Raft groups and pending changes.",
    mixinStandardHelpOptions = true)
final class StatusCommand extends PaneCommand {
  @Option(names = "--json", description = "Print the JSON of GET /api/v1/status.")
  private boolean json;

  StatusCommand(Environment environment) {
    super(environment);
  }

  @Override
  ExitCode run() {
    StatusReply status = node().status();
    out().println(json ? ProtoJson.pretty(status) : StatusTable.render(status));
    return ExitCode.OK;
  }
}
