package dev.marmot.node.control.cli;

import dev.marmot.node.control.api.ProtoJson;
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
        "Shows replicated schema changes. Lists applied changes with their origin,"
            + " waiting changes, and those that lost a conflict or cannot be applied here.",
    mixinStandardHelpOptions = true,
    sortOptions = false)
final class SchemaCommand extends PaneCommand {
  @Option(names = "--json", description = "Print the JSON of GET /api/v1/schema.")
  private boolean json;

  @Option(
      names = "--limit",
      paramLabel = "N",
      defaultValue = "20",
      description = "Show the newest N of the last 1,000 changes; default ${DEFAULT-VALUE}.")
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
          "Applies schema changes waiting under --replicate-schema hold. Also applies the"
              + " changes queued behind them and retries missing schema objects. Exits with 1 if"
              + " an object is still missing.",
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
