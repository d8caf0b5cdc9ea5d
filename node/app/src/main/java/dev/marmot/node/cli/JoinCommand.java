package dev.marmot.node.cli;

import dev.marmot.proto.v1.JoinClusterReply;
import dev.marmot.proto.v1.JoinClusterRequest;
import java.time.Duration;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code marmot join}. Confined to the main thread. */
@Command(
    description =
        "Joins a node started with --follow to a cluster. The choice persists across"
            + " restarts. `marmot status` shows when the node has joined.",
    mixinStandardHelpOptions = true)
final class JoinCommand extends ReplyCommand {
  private static final Duration ANSWERED_WITHIN = Duration.ofSeconds(40);

  @Option(
      names = "--to",
      paramLabel = "HOST:PORT",
      required = true,
      description = "Raft address of any member.")
  private String to = "";

  JoinCommand(Environment environment) {
    super(environment);
  }

  @Override
  ExitCode run() {
    JoinClusterRequest request = JoinClusterRequest.newBuilder().setTo(to).build();
    JoinClusterReply reply = node().change(ANSWERED_WITHIN, stub -> stub.join(request));
    tell(reply, "n" + reply.getNode() + " joins cluster " + reply.getCluster());
    return ExitCode.OK;
  }
}
