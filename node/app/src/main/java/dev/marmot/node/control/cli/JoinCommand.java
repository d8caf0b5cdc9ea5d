package dev.marmot.node.control.cli;

import dev.marmot.proto.v1.JoinClusterReply;
import dev.marmot.proto.v1.JoinClusterRequest;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.security.GeneralSecurityException;
import java.time.Duration;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code marmot join}. Confined to the main thread. */
@Command(
    description =
        "Sets up this server with a join token, and starts it. It gets an id, a certificate, the cluster's settings and the data. Takes the options of marmot run, too, and can be repeated. With only --to and no token, it joins a node that was started with --follow.",
    mixinStandardHelpOptions = true,
    sortOptions = false,
    abbreviateSynopsis = true)
final class JoinCommand extends ReplyCommand {
  private static final Duration ANSWERED_WITHIN = Duration.ofSeconds(40);

  @Option(
      names = "--to",
      paramLabel = "HOST:PORT",
      required = true,
      description = "Raft address of any member; with a token, of one or more servers.")
  private String to = "";

  @Mixin private TokenJoin withToken = new TokenJoin();

  @Mixin private SetupOptions flags = new SetupOptions();

  private final Environment environment;

  JoinCommand(Environment environment) {
    super(environment);
    this.environment = environment;
  }

  @Override
  ExitCode run() throws InterruptedException {
    if (withToken.isWanted(environment)) {
      try {
        withToken.run(environment, flags, to);
      } catch (IOException e) {
        throw new UncheckedIOException(e.getMessage(), e);
      } catch (GeneralSecurityException e) {
        throw new IllegalStateException(
            "cannot create this node's credentials: " + e.getMessage(), e);
      }
      return ExitCode.OK;
    }
    JoinClusterRequest request = JoinClusterRequest.newBuilder().setTo(to).build();
    JoinClusterReply reply = node().change(ANSWERED_WITHIN, stub -> stub.join(request));
    tell(reply, "n" + reply.getNode() + " joins cluster " + reply.getCluster());
    return ExitCode.OK;
  }
}
