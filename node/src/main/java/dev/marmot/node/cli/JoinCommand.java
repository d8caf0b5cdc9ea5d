package dev.marmot.node.cli;

import dev.marmot.proto.v1.JoinClusterReply;
import dev.marmot.proto.v1.JoinClusterRequest;
import java.time.Duration;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code marmot join}. Confined to the main thread. */
@Command(
    description =
        "Tells a node that waits (run --follow) which cluster to join. It remembers that; `marmot"
            + " status` says when it has joined.",
    mixinStandardHelpOptions = true)
final class JoinCommand extends ReplyCommand {
  private static final Duration ANSWERED_WITHIN = Duration.ofSeconds(40);

  @Option(
      names = "--to",
      paramLabel = "HOST:PORT",
      required = true,
      description = "The raft address of any member of the cluster.")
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
