package dev.marmot.node.control.cli;

import dev.marmot.proto.v1.MoveReply;
import dev.marmot.proto.v1.MoveRequest;
import java.util.List;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code marmot move}. Confined to the main thread. */
@Command(
    description =
        "Transfers shard leadership to a node. The node keeps it until it fails or you"
            + " run `marmot rebalance`.",
    mixinStandardHelpOptions = true)
final class MoveCommand extends ReplyCommand {
  @Option(
      names = "--shard",
      paramLabel = "S",
      required = true,
      description = "Shards, such as 1-3,7; 0 or order means the order log. Repeatable.")
  private List<String> shards = List.of();

  @Option(
      names = "--to",
      paramLabel = "NODE",
      required = true,
      description = "Node id of the new leader.")
  private String to = "";

  MoveCommand(Environment environment) {
    super(environment);
  }

  @Override
  ExitCode run() {
    MoveRequest request =
        MoveRequest.newBuilder()
            .addAllShards(Numbers.shardList(String.join(",", shards)))
            .setTo(Numbers.node("to", to))
            .build();
    MoveReply reply = node().change(stub -> stub.move(request));
    String names =
        reply.getShardsList().stream()
            .map(shard -> shard == 0 ? "the order log" : "shard " + shard)
            .collect(Collectors.joining(", "));
    tell(reply, "n" + reply.getTo() + " leads " + names);
    if (!reply.getEffect().isEmpty()) {
      note(reply.getEffect());
    }
    return ExitCode.OK;
  }
}
