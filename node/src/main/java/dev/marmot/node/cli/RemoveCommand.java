package dev.marmot.node.cli;

import dev.marmot.proto.v1.RemoveReply;
import dev.marmot.proto.v1.RemoveRequest;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code marmot remove}. Confined to the main thread. */
@Command(
    description =
        "Takes a node out of the cluster for ever, up or not; its number is never used again. Ask"
            + " another member than that.",
    mixinStandardHelpOptions = true)
final class RemoveCommand extends ReplyCommand {
  @Option(names = "--node", paramLabel = "N", required = true, description = "Which one.")
  private String node = "";

  @Option(
      names = "--force",
      description = "Also when too few of those that remain are up to decide anything.")
  private boolean force;

  RemoveCommand(Environment environment) {
    super(environment);
  }

  @Override
  ExitCode run() {
    RemoveRequest request =
        RemoveRequest.newBuilder().setNode(Numbers.node("node", node)).setForce(force).build();
    RemoveReply reply = node().change(stub -> stub.remove(request));
    String lost = "; it did not answer before: what it had not sent is only in its file";
    tell(
        reply, "n" + reply.getNode() + " is no member any more" + (reply.getFlushed() ? "" : lost));
    return ExitCode.OK;
  }
}
