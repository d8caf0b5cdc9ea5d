package dev.marmot.node.control.cli;

import dev.marmot.proto.v1.WaitReply;
import dev.marmot.proto.v1.WaitRequest;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code marmot wait}. Confined to the main thread. */
@Command(
    description =
        "Waits until the node has caught up, or has applied a position. Exits with 3 on timeout.",
    mixinStandardHelpOptions = true)
final class WaitCommand extends ReplyCommand {
  private static final Duration MARGIN = Duration.ofSeconds(10);

  @Option(
      names = "--position",
      paramLabel = "N",
      description = "Output of `marmot position` on another node; default: the newest position.")
  private @Nullable Long position;

  @Option(
      names = "--timeout",
      paramLabel = "TIME",
      defaultValue = "30s",
      description = "Maximum wait, such as 500ms or 2m; default ${DEFAULT-VALUE}.")
  private String timeout = "";

  WaitCommand(Environment environment) {
    super(environment);
  }

  @Override
  ExitCode run() {
    Duration most = Numbers.duration("timeout", timeout);
    WaitRequest.Builder request = WaitRequest.newBuilder().setTimeoutMillis(most.toMillis());
    if (position != null) {
      request.setPosition(position);
    }
    WaitReply reply = node().ask(most.plus(MARGIN), stub -> stub.wait(request.build()));
    tell(reply, reply.getPosition());
    return ExitCode.OK;
  }
}
