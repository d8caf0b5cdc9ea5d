package dev.marmot.node.control.cli;

import dev.marmot.proto.v1.RebalanceReply;
import dev.marmot.proto.v1.RebalanceRequest;
import picocli.CommandLine.Command;

/** {@code marmot rebalance}. Confined to the main thread. */
@Command(
    description = "Spreads leaders evenly across the nodes. Cancels manual moves and drains.",
    mixinStandardHelpOptions = true)
final class RebalanceCommand extends ReplyCommand {
  RebalanceCommand(Environment environment) {
    super(environment);
  }

  @Override
  ExitCode run() {
    RebalanceReply reply =
        node().change(stub -> stub.rebalance(RebalanceRequest.getDefaultInstance()));
    tell(reply, "leaders are being spread; see marmot shards");
    return ExitCode.OK;
  }
}
