package dev.marmot.node.control.cli;

import dev.marmot.node.control.ControlException;
import dev.marmot.node.control.ControlException.Kind;
import dev.marmot.node.control.api.ProtoJson;
import dev.marmot.proto.v1.LocateRowReply;
import dev.marmot.proto.v1.LocateRowRequest;
import dev.marmot.proto.v1.SetShardsReply;
import dev.marmot.proto.v1.SetShardsRequest;
import dev.marmot.proto.v1.ShardsReply;
import dev.marmot.proto.v1.ShardsRequest;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code marmot shards}. Confined to the main thread. */
@Command(
    description =
        "Shows shard leaders and traffic. Also finds the shard of a row, or sets the shard count.",
    mixinStandardHelpOptions = true)
final class ShardsCommand extends PaneCommand {
  @Option(
      names = "--json",
      description = "Print the shards as JSON. For the order log, use `marmot status --json`.")
  private boolean json;

  @Parameters(
      paramLabel = "set N | locate TABLE KEY",
      arity = "0..*",
      description =
          "Use N shards for new changes; all members must be up. Or show the shard and leader of a row.")
  private List<String> words = List.of();

  ShardsCommand(Environment environment) {
    super(environment);
  }

  @Override
  ExitCode run() {
    if (words.isEmpty()) {
      show();
    } else if (words.size() == 2 && words.get(0).equals("set")) {
      set(Numbers.shards(words.get(1)));
    } else if (words.size() > 2 && words.get(0).equals("locate")) {
      locate(words.get(1), String.join(",", words.subList(2, words.size())));
    } else {
      throw new ControlException(
          Kind.INVALID,
          "cannot do `shards %s`: only `shards [--json]`, `shards set N` and `shards locate TABLE KEY` are known"
              .formatted(String.join(" ", words)));
    }
    return ExitCode.OK;
  }

  private void show() {
    ShardsReply reply = node().ask(stub -> stub.shards(ShardsRequest.getDefaultInstance()));
    out().println(json ? ProtoJson.pretty(reply.getShardsList()) : ShardsTable.render(reply));
  }

  private void locate(String table, String key) {
    LocateRowRequest request = LocateRowRequest.newBuilder().setTable(table).setKey(key).build();
    LocateRowReply reply = node().ask(stub -> stub.locateRow(request));
    String text =
        "shard %d, %s"
            .formatted(
                reply.getShard(),
                reply.getLeader() == 0 ? "no leader" : "led by n" + reply.getLeader());
    if (reply.getInlineLimit() > 0) {
      text +=
          "; change sets below %d bytes skip it (--inline-limit)".formatted(reply.getInlineLimit());
    }
    out().println(json ? ProtoJson.line(reply) : text);
  }

  private void set(int shards) {
    SetShardsRequest request = SetShardsRequest.newBuilder().setShards(shards).build();
    SetShardsReply reply = node().change(stub -> stub.setShards(request));
    out()
        .println(
            json
                ? ProtoJson.line(reply)
                : reply.getShards()
                    + " shards get new changes, "
                    + reply.getBefore()
                    + " did before");
  }
}
