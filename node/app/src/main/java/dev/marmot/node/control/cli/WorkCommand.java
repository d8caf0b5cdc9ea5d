package dev.marmot.node.control.cli;

import dev.marmot.proto.v1.CancelWorkRequest;
import dev.marmot.proto.v1.WorkReply;
import dev.marmot.proto.v1.WorkRequest;
import java.util.StringJoiner;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code marmot work}. Confined to the main thread. */
@Command(
    description = "Shows or cancels a running verification or backup.",
    mixinStandardHelpOptions = true)
final class WorkCommand extends ReplyCommand {
  @Option(
      names = "--cancel",
      paramLabel = "WHAT",
      description = "Cancel Verify or SaveSnapshot at its next step.")
  private @Nullable String cancel;

  WorkCommand(Environment environment) {
    super(environment);
  }

  @Override
  ExitCode run() {
    if (cancel != null) {
      CancelWorkRequest request = CancelWorkRequest.newBuilder().setWhat(cancel).build();
      tell(node().change(stub -> stub.cancelWork(request)), cancel + " stops at its next step");
      return ExitCode.OK;
    }
    WorkReply reply = node().ask(stub -> stub.work(WorkRequest.getDefaultInstance()));
    StringJoiner lines = new StringJoiner("\n").setEmptyValue("nothing is running");
    reply.getWorkList().forEach(work -> lines.add(work.getWhat() + ": " + Terminal.progress(work)));
    tell(reply, lines);
    return ExitCode.OK;
  }
}
