package dev.marmot.node.control.cli;

import dev.marmot.node.control.ControlException;
import dev.marmot.node.control.ControlException.Kind;
import dev.marmot.proto.v1.PrimaryReply;
import dev.marmot.proto.v1.PrimaryRequest;
import dev.marmot.proto.v1.SetWritersRequest;
import java.util.Locale;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code marmot writers}. Confined to the main thread. */
@Command(description = "Shows or sets which nodes may write.", mixinStandardHelpOptions = true)
final class WritersCommand extends ReplyCommand {
  @Parameters(
      arity = "0..1",
      paramLabel = "all|primary",
      description = "The new setting of the cluster.")
  private @Nullable String writers;

  @Option(
      names = "--standby-writes",
      paramLabel = "refuse|replicate",
      description = "As for marmot run; default refuse.")
  private String standbyWrites = "";

  @Option(
      names = "--force",
      description = "Switch without unreachable nodes. Their unsent commits will be rolled back.")
  private boolean force;

  WritersCommand(Environment environment) {
    super(environment);
  }

  @Override
  ExitCode run() {
    PrimaryReply reply;
    if (writers != null) {
      SetWritersRequest request =
          SetWritersRequest.newBuilder()
              .setWriters(writers.toLowerCase(Locale.ROOT))
              .setStandbyWrites(standbyWrites.toLowerCase(Locale.ROOT))
              .setForce(force)
              .build();
      reply = node().change(PrimaryCommand.CHANGED_WITHIN, stub -> stub.setWriters(request));
      warn(reply.getWarningsList());
    } else if (force || !standbyWrites.isEmpty()) {
      throw new ControlException(
          Kind.INVALID, "writers: must be all or primary when an option is given");
    } else {
      reply = node().ask(stub -> stub.primary(PrimaryRequest.getDefaultInstance()));
    }
    tell(reply, PrimaryCommand.words(reply));
    return ExitCode.OK;
  }
}
