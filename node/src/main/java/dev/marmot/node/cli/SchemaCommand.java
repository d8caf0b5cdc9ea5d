package dev.marmot.node.cli;

import dev.marmot.node.control.ProtoJson;
import dev.marmot.proto.v1.ApplySchemaReply;
import dev.marmot.proto.v1.ApplySchemaRequest;
import dev.marmot.proto.v1.SchemaChangesReply;
import dev.marmot.proto.v1.SchemaChangesRequest;
import java.time.Duration;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code marmot schema}. Confined to the main thread. */
@Command(
    description =
        "Shows the schema changes that replicate: those that were made, with the node whose"
            + " application made them, those that wait, and what gave way or cannot be made here.",
    mixinStandardHelpOptions = true,
    sortOptions = false)
final class SchemaCommand extends PaneCommand {
  @Option(names = "--json", description = "For scripts: the fields of GET /api/v1/schema.")
  private boolean json;

  @Option(
      names = "--limit",
      paramLabel = "N",
      defaultValue = "20",
      description = "At most the newest N of the last 1,000 changes; default ${DEFAULT-VALUE}.")
  private int limit;

  private SchemaCommand(Environment environment) {
    super(environment);
  }

  static CommandLine line(Environment environment) {
    return new CommandLine(new SchemaCommand(environment))
        .addSubcommand("apply", new Apply(environment));
  }

  @Override
  ExitCode run() {
    SchemaChangesRequest request = SchemaChangesRequest.newBuilder().setLimit(limit).build();
    SchemaChangesReply reply = node().ask(stub -> stub.schemaChanges(request));
    out().println(json ? ProtoJson.pretty(reply) : SchemaTable.render(reply));
    return ExitCode.OK;
  }

  /** {@code marmot schema apply}. */
  @Command(
      description =
          "Makes the schema changes that wait on a node with --replicate-schema hold, applies what"
              + " came behind them, and tries again to create what is missing. Exit code 1:"
              + " something still is.",
      mixinStandardHelpOptions = true)
  private static final class Apply extends ReplyCommand {
    private static final Duration ANSWERED_WITHIN = Duration.ofSeconds(40);

    private Apply(Environment environment) {
      super(environment);
    }

    @Override
    ExitCode run() {
      ApplySchemaReply reply =
          node()
              .change(
                  ANSWERED_WITHIN,
                  stub -> stub.applySchema(ApplySchemaRequest.getDefaultInstance()));
      tell(
          reply,
          "everything is applied up to position %d%s"
              .formatted(
                  reply.getPosition(),
                  reply.getMissing() == 0
                      ? ""
                      : "; %d objects cannot be created here, see marmot schema"
                          .formatted(reply.getMissing())));
      return reply.getMissing() == 0 ? ExitCode.OK : ExitCode.FAILED;
    }
  }
}
