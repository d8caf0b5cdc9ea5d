package dev.marmot.node.control.cli;

import dev.marmot.proto.v1.RotateCaReply;
import dev.marmot.proto.v1.RotateCaRequest;
import picocli.CommandLine.Command;

/** {@code marmot certs rotate}. Confined to the main thread. */
@Command(
    description =
        "Replaces the CA of a running cluster from marmot init. That locks out all servers that are no longer members, and ends all tokens. All members must be running.",
    mixinStandardHelpOptions = true)
final class RotateCommand extends ReplyCommand {
  RotateCommand(Environment environment) {
    super(environment);
  }

  @Override
  ExitCode run() {
    RotateCaReply reply =
        node().change(stub -> stub.rotateCa(RotateCaRequest.getDefaultInstance()));
    tell(
        reply,
        "The CA is replaced on %s. Former certificates and tokens are no longer valid."
            .formatted(DirectoryVerdict.count(reply.getNodesCount(), "node")));
    return ExitCode.OK;
  }
}
