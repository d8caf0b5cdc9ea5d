package dev.marmot.node.control.cli;

import dev.marmot.proto.v1.BarrierReply;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code marmot barrier}. Confined to the main thread. */
@Command(
    description =
        "Waits until the node is in sync with the cluster. On return, its file has every"
            + " transaction committed on any node before the call, and the other nodes have its"
            + " commits. Exits with 3 on timeout, and with 1 while a row or table does not replicate.",
    mixinStandardHelpOptions = true)
final class BarrierCommand extends ReplyCommand {
  @Option(
      names = "--timeout",
      paramLabel = "TIME",
      defaultValue = "30s",
      description = "Maximum wait, such as 500ms or 2m; default ${DEFAULT-VALUE}.")
  private String timeout = "";

  @Option(names = "--partial", description = "Succeed although rows or tables do not replicate.")
  private boolean partial;

  BarrierCommand(Environment environment) {
    super(environment);
  }

  @Override
  ExitCode run() {
    BarrierReply reply = node().barrier(Numbers.duration("timeout", timeout), partial);
    tell(
        reply,
        "passed at position %d in %d ms".formatted(reply.getPosition(), reply.getTookMillis()));
    return ExitCode.OK;
  }
}
