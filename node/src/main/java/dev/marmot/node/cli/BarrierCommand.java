package dev.marmot.node.cli;

import dev.marmot.proto.v1.BarrierReply;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code marmot barrier}. Confined to the main thread. */
@Command(
    description =
        "Returns when everything committed anywhere before the call is visible in this node's file"
            + " and this node's own commits are on the others. Exit code 3: not in time.",
    mixinStandardHelpOptions = true)
final class BarrierCommand extends ReplyCommand {
  @Option(
      names = "--timeout",
      paramLabel = "TIME",
      defaultValue = "30s",
      description = "Such as 500ms, 30s, 2m; default ${DEFAULT-VALUE}.")
  private String timeout = "";

  BarrierCommand(Environment environment) {
    super(environment);
  }

  @Override
  ExitCode run() {
    BarrierReply reply = node().barrier(Numbers.duration("timeout", timeout));
    tell(
        reply,
        "passed at position %d in %d ms".formatted(reply.getPosition(), reply.getTookMillis()));
    return ExitCode.OK;
  }
}
