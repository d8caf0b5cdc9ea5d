package dev.marmot.node.control.cli;

import dev.marmot.proto.v1.SetLogLevelReply;
import dev.marmot.proto.v1.SetLogLevelRequest;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** {@code marmot log-level}. Confined to the main thread. */
@Command(
    description = "Changes a node's log level until it exits.",
    mixinStandardHelpOptions = true)
final class LogLevelCommand extends ReplyCommand {
  @Parameters(paramLabel = "LEVEL", description = "error, warn, info or debug.")
  private String level = "";

  LogLevelCommand(Environment environment) {
    super(environment);
  }

  @Override
  ExitCode run() {
    SetLogLevelRequest request = SetLogLevelRequest.newBuilder().setLevel(level).build();
    SetLogLevelReply reply = node().change(stub -> stub.setLogLevel(request));
    tell(reply, "logs at " + reply.getLevel());
    return ExitCode.OK;
  }
}
