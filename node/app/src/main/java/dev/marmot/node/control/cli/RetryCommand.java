package dev.marmot.node.control.cli;

import dev.marmot.proto.v1.RetryReply;
import dev.marmot.proto.v1.RetryRequest;
import java.time.Duration;
import picocli.CommandLine.Command;

/** {@code marmot retry}. Confined to the main thread. */
@Command(
    description = "Retries this node's rejected rows. Exits with 1 if some are still rejected.",
    mixinStandardHelpOptions = true)
final class RetryCommand extends ReplyCommand {
  private static final Duration ANSWERED_WITHIN = Duration.ofSeconds(40);

  RetryCommand(Environment environment) {
    super(environment);
  }

  @Override
  ExitCode run() {
    RetryReply reply =
        node().change(ANSWERED_WITHIN, stub -> stub.retry(RetryRequest.getDefaultInstance()));
    tell(
        reply,
        reply.getSettled()
            + " rejected rows resolved, "
            + reply.getHeld()
            + (reply.getHeld() == 0 ? " remain" : " remain; see marmot held"));
    return reply.getHeld() == 0 ? ExitCode.OK : ExitCode.FAILED;
  }
}
