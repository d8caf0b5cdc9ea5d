package dev.marmot.node.control.cli;

import dev.marmot.proto.v1.DrainReply;
import dev.marmot.proto.v1.DrainRequest;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code marmot drain}. Confined to the main thread. */
@Command(
    description =
        "Moves all leaders and the primary off a node for maintenance. The node stays drained until it"
            + " restarts or you run `marmot rebalance`.",
    mixinStandardHelpOptions = true)
final class DrainCommand extends ReplyCommand {
  @Option(
      names = "--node",
      paramLabel = "N",
      defaultValue = "",
      description = "Node id; default: the contacted node.")
  private String node = "";

  DrainCommand(Environment environment) {
    super(environment);
  }

  @Override
  ExitCode run() {
    int which = node.isEmpty() ? 0 : Numbers.node("node", node);
    DrainRequest request = DrainRequest.newBuilder().setNode(which).build();
    DrainReply reply = node().change(PrimaryCommand.CHANGED_WITHIN, stub -> stub.drain(request));
    warn(reply.getWarningsList());
    tell(
        reply,
        "n" + reply.getNode() + " leads nothing until it restarts or you run `marmot rebalance`");
    return ExitCode.OK;
  }
}
