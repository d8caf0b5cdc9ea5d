package dev.marmot.node.control.cli;

import dev.marmot.proto.v1.AddSinkRequest;
import dev.marmot.proto.v1.RemoveSinkRequest;
import dev.marmot.proto.v1.ReplaySinkRequest;
import dev.marmot.proto.v1.SinkStatus;
import dev.marmot.proto.v1.SinksReply;
import dev.marmot.proto.v1.SinksRequest;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code marmot feed}. Confined to the main thread. */
final class FeedCommand {
  private FeedCommand() {}

  static CommandLine line(Environment environment) {
    return CommandGroup.of("Manages change feed delivery to files, NATS and webhooks.")
        .addSubcommand("list", new ListSinks(environment))
        .addSubcommand("status", new FeedStatus(environment))
        .addSubcommand("add", new AddSink(environment))
        .addSubcommand("remove", new RemoveSink(environment))
        .addSubcommand("replay", new ReplaySink(environment));
  }

  private static String text(SinksReply reply, TextTable sinks) {
    StringBuilder text =
        new StringBuilder(
            reply.getWaiting().isEmpty()
                ? "this node keeps what came after position %d up to %d of history %s: %,d bytes%n"
                    .formatted(
                        reply.getOldest(), reply.getNewest(), reply.getHistory(), reply.getBytes())
                : "no feed: %s%n".formatted(reply.getWaiting()));
    if (reply.getSinksCount() > 0) {
      sinks.appendTo(text);
    }
    if (reply.getCheckedMillis() > 0) {
      text.append("the newest backup passed its check at ")
          .append(Instant.ofEpochMilli(reply.getCheckedMillis()).truncatedTo(ChronoUnit.SECONDS));
    }
    return text.toString().stripTrailing();
  }

  @Command(description = "Lists the sinks and their options.", mixinStandardHelpOptions = true)
  private static final class ListSinks extends ReplyCommand {
    ListSinks(Environment environment) {
      super(environment);
    }

    @Override
    ExitCode run() {
      SinksReply reply = node().ask(stub -> stub.sinks(SinksRequest.getDefaultInstance()));
      TextTable table = new TextTable().row("SINK", "TARGET");
      reply
          .getSinksList()
          .forEach(sink -> table.row(sink.getName(), RowText.printable(sink.getTarget())));
      tell(reply, text(reply, table));
      return ExitCode.OK;
    }
  }

  @Command(
      description = "Shows each sink's delivering node, progress and errors.",
      mixinStandardHelpOptions = true)
  private static final class FeedStatus extends ReplyCommand {
    FeedStatus(Environment environment) {
      super(environment);
    }

    @Override
    ExitCode run() {
      SinksReply reply = node().ask(stub -> stub.sinks(SinksRequest.getDefaultInstance()));
      TextTable table = new TextTable().row("SINK", "NODE", "POSITION", "LAG", "ERROR");
      for (SinkStatus sink : reply.getSinksList()) {
        table.row(
            sink.getName(),
            sink.getNode() == 0 ? "-" : "" + sink.getNode(),
            sink.getPosition() < 0 ? "-" : "" + sink.getPosition(),
            "" + sink.getLag(),
            RowText.printable(sink.getError()));
      }
      tell(reply, text(reply, table));
      return ExitCode.OK;
    }
  }

  @Command(
      description =
          "Adds a sink. Nodes read its secrets from MARMOT_SINK_<NAME>_SECRET and"
              + " MARMOT_SINK_<NAME>_HASH_KEY.",
      mixinStandardHelpOptions = true)
  private static final class AddSink extends ReplyCommand {
    @Parameters(
        index = "0",
        paramLabel = "NAME",
        description = "Lowercase letters, digits and dashes.")
    private String name = "";

    @Parameters(
        index = "1",
        paramLabel = "URL",
        description = "file:/DIRECTORY, nats://HOST:PORT, tls://HOST:PORT or https://HOST/PATH.")
    private String url = "";

    @Parameters(
        index = "2..*",
        paramLabel = "OPTION=VALUE",
        description =
            "All sinks: from (snapshot, oldest, now or a position), tables, omit, hash,"
                + " operations, format, node. Files: rotate-size, rotate-age, compress, fsync."
                + " NATS: subject, stream, shards, replicas. Webhooks: batch, timeout."
                + " TLS: ca, cert, key.")
    private List<String> options = new ArrayList<>();

    AddSink(Environment environment) {
      super(environment);
    }

    @Override
    ExitCode run() {
      AddSinkRequest request =
          AddSinkRequest.newBuilder()
              .setSink(name + " " + url + " " + String.join(" ", options))
              .build();
      tell(
          node().change(stub -> stub.addSink(request)), name + " is added; see marmot feed status");
      return ExitCode.OK;
    }
  }

  @Command(
      description = "Removes a sink. Delivered events are kept.",
      mixinStandardHelpOptions = true)
  private static final class RemoveSink extends ReplyCommand {
    @Parameters(paramLabel = "NAME", description = "Sink name.")
    private String name = "";

    RemoveSink(Environment environment) {
      super(environment);
    }

    @Override
    ExitCode run() {
      tell(
          node()
              .change(
                  stub -> stub.removeSink(RemoveSinkRequest.newBuilder().setName(name).build())),
          name + " is removed");
      return ExitCode.OK;
    }
  }

  @Command(description = "Restarts a sink from another position.", mixinStandardHelpOptions = true)
  private static final class ReplaySink extends ReplyCommand {
    @Parameters(paramLabel = "NAME", description = "Sink name.")
    private String name = "";

    @Option(
        names = "--from",
        required = true,
        paramLabel = "PLACE",
        description = "snapshot, oldest, now, or the position after which to resume.")
    private String from = "";

    ReplaySink(Environment environment) {
      super(environment);
    }

    @Override
    ExitCode run() {
      tell(
          node()
              .change(
                  stub ->
                      stub.replaySink(
                          ReplaySinkRequest.newBuilder().setName(name).setFrom(from).build())),
          name + " resumes from " + from);
      return ExitCode.OK;
    }
  }
}
