package dev.marmot.node.cli;

import dev.marmot.proto.v1.AddSinkRequest;
import dev.marmot.proto.v1.RemoveSinkRequest;
import dev.marmot.proto.v1.ReplaySinkRequest;
import dev.marmot.proto.v1.SinkStatus;
import dev.marmot.proto.v1.SinksReply;
import dev.marmot.proto.v1.SinksRequest;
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
    return CommandGroup.of("Delivers every transaction of the cluster to files, NATS or webhooks.")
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
    return text.toString().stripTrailing();
  }

  @Command(description = "Shows the sinks with their options.", mixinStandardHelpOptions = true)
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
      description = "Shows which node feeds each sink, how far that is, and what is in the way.",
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
          "Has the cluster feed one more sink. Secrets are in the environment of the nodes:"
              + " MARMOT_SINK_<NAME>_SECRET and MARMOT_SINK_<NAME>_HASH_KEY.",
      mixinStandardHelpOptions = true)
  private static final class AddSink extends ReplyCommand {
    @Parameters(index = "0", paramLabel = "NAME", description = "Small letters, digits and dashes.")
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
            "For all: from (snapshot, oldest, now or a position), tables, omit, hash,"
                + " operations, format, node. For files: rotate-size, rotate-age, compress,"
                + " fsync. For NATS: subject, stream, shards, replicas. For webhooks: batch,"
                + " timeout.")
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
      description = "Has the cluster feed a sink no more. What it got stays.",
      mixinStandardHelpOptions = true)
  private static final class RemoveSink extends ReplyCommand {
    @Parameters(paramLabel = "NAME", description = "Of the sink.")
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

  @Command(description = "Has a sink go on from another place.", mixinStandardHelpOptions = true)
  private static final class ReplaySink extends ReplyCommand {
    @Parameters(paramLabel = "NAME", description = "Of the sink.")
    private String name = "";

    @Option(
        names = "--from",
        required = true,
        paramLabel = "PLACE",
        description = "snapshot, oldest, now, or the position after which it goes on.")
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
          name + " goes on from " + from);
      return ExitCode.OK;
    }
  }
}
