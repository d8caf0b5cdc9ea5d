package dev.marmot.node.cli;

import dev.marmot.proto.v1.WaitReply;
import dev.marmot.proto.v1.WaitRequest;
import java.time.Duration;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code marmot wait}. Confined to the main thread. */
@Command(
    description =
        "Returns when the node's file stands at a position or later. Exit code 3: not in time.",
    mixinStandardHelpOptions = true)
final class WaitCommand extends ReplyCommand {
  private static final Duration MARGIN = Duration.ofSeconds(10);

  @Option(
      names = "--position",
      paramLabel = "N",
      required = true,
      description = "As `marmot position` on another node printed it.")
  private long position;

  @Option(
      names = "--timeout",
      paramLabel = "TIME",
      defaultValue = "30s",
      description = "Such as 500ms, 30s, 2m; default ${DEFAULT-VALUE}.")
  private String timeout = "";

  WaitCommand(Environment environment) {
    super(environment);
  }

  @Override
  ExitCode run() {
    Duration most = Numbers.duration("timeout", timeout);
    WaitRequest request =
        WaitRequest.newBuilder().setPosition(position).setTimeoutMillis(most.toMillis()).build();
    WaitReply reply = node().ask(most.plus(MARGIN), stub -> stub.wait(request));
    tell(reply, reply.getPosition());
    return ExitCode.OK;
  }
}
