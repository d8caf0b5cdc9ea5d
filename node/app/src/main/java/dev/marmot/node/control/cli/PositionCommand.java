package dev.marmot.node.control.cli;

import dev.marmot.proto.v1.PositionReply;
import dev.marmot.proto.v1.PositionRequest;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code marmot position}. Confined to the main thread. */
@Command(
    description =
        "Prints a position that covers this node's commits. Waits until they are"
            + " committed to the order log. Pass the position to `marmot wait` on another node. Exits with 1 while a row or table of this node does not replicate.",
    mixinStandardHelpOptions = true)
final class PositionCommand extends ReplyCommand {
  @Option(names = "--partial", description = "Succeed although rows or tables do not replicate.")
  private boolean partial;

  PositionCommand(Environment environment) {
    super(environment);
  }

  @Override
  ExitCode run() {
    PositionReply reply =
        node()
            .change(
                stub -> stub.position(PositionRequest.newBuilder().setPartial(partial).build()));
    tell(reply, reply.getPosition());
    return ExitCode.OK;
  }
}
