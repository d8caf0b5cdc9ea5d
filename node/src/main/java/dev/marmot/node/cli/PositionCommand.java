package dev.marmot.node.cli;

import dev.marmot.proto.v1.PositionReply;
import dev.marmot.proto.v1.PositionRequest;
import picocli.CommandLine.Command;

/** {@code marmot position}. Confined to the main thread. */
@Command(
    description =
        "Prints where the node stands once everything is ordered that its application has committed."
            + " `marmot wait` on another node returns when that is there, too.",
    mixinStandardHelpOptions = true)
final class PositionCommand extends ReplyCommand {
  PositionCommand(Environment environment) {
    super(environment);
  }

  @Override
  ExitCode run() {
    PositionReply reply =
        node().change(stub -> stub.position(PositionRequest.getDefaultInstance()));
    tell(reply, reply.getPosition());
    return ExitCode.OK;
  }
}
