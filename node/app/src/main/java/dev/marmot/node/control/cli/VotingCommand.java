package dev.marmot.node.control.cli;

import dev.marmot.node.common.units.Booleans;
import dev.marmot.proto.v1.SetVotingReply;
import dev.marmot.proto.v1.SetVotingRequest;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code marmot voting}. Confined to the main thread. */
@Command(
    description =
        "Makes a member vote, or stop voting. Refused if the voters would lack a running majority.",
    mixinStandardHelpOptions = true)
final class VotingCommand extends ReplyCommand {
  @Parameters(paramLabel = "on|off", description = "Whether the member votes.")
  private String voting = "";

  @Option(names = "--node", paramLabel = "N", required = true, description = "Node id.")
  private String node = "";

  VotingCommand(Environment environment) {
    super(environment);
  }

  @Override
  ExitCode run() {
    SetVotingRequest request =
        SetVotingRequest.newBuilder().setNode(Numbers.node("node", node)).setVoting(word()).build();
    SetVotingReply reply = node().change(stub -> stub.setVoting(request));
    tell(reply, "n" + reply.getNode() + (reply.getVoting() ? " votes" : " does not vote"));
    return ExitCode.OK;
  }

  /** The node takes only these two words, and reports any other. */
  private String word() {
    return Booleans.isTrue(voting) ? "on" : Booleans.isFalse(voting) ? "off" : voting;
  }
}
