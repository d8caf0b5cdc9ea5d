package dev.marmot.node.control.cli;

import dev.marmot.proto.v1.RemoveReply;
import dev.marmot.proto.v1.RemoveRequest;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code marmot remove}. Confined to the main thread. */
@Command(
    description =
        "Permanently removes a node from the cluster. A running node must first send all its"
            + " commits, and then refuses writes. Its id cannot be reused. Send the command to a"
            + " different member.",
    mixinStandardHelpOptions = true)
final class RemoveCommand extends ReplyCommand {
  @Option(names = "--node", paramLabel = "N", required = true, description = "Node id.")
  private String node = "";

  @Option(
      names = "--force",
      description =
          "Remove it although commits or rows may be lost, or no quorum remains. Still needs a quorum now.")
  private boolean force;

  @Option(
      names = "--require-flush",
      description = "Also refuse a node that is down, since it may have unsent commits.")
  private boolean requireFlush;

  RemoveCommand(Environment environment) {
    super(environment);
  }

  @Override
  ExitCode run() {
    RemoveRequest request =
        RemoveRequest.newBuilder()
            .setNode(Numbers.node("node", node))
            .setForce(force)
            .setRequireFlush(requireFlush)
            .build();
    RemoveReply reply = node().change(PrimaryCommand.CHANGED_WITHIN, stub -> stub.remove(request));
    warn(reply.getWarningsList());
    String lost =
        "; it did not answer before, or could not send everything: what it had not sent is only in its file, so keep that";
    tell(
        reply, "n" + reply.getNode() + " is no longer a member" + (reply.getFlushed() ? "" : lost));
    return ExitCode.OK;
  }
}
