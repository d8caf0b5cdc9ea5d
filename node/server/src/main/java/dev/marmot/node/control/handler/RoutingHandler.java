package dev.marmot.node.control.handler;

import dev.marmot.node.control.ControlException;
import dev.marmot.node.control.ControlException.Kind;
import dev.marmot.node.replication.origin.Cutter;
import dev.marmot.proto.v1.LocateRowReply;
import dev.marmot.proto.v1.LocateRowRequest;
import dev.marmot.proto.v1.MoveReply;
import dev.marmot.raft.NodeId;
import java.util.ArrayList;
import java.util.List;

/** Says which Raft groups the commits of a database pass. Immutable. */
record RoutingHandler(NodeParts node) {
  private int inlineLimit() {
    return node.config().replication().inlineLimit();
  }

  LocateRowReply locate(LocateRowRequest request) {
    long hash;
    try {
      hash = node.store().keyHash(request.getTable(), request.getKey());
    } catch (IllegalArgumentException e) {
      throw new ControlException(Kind.INVALID, "cannot locate the row: " + e.getMessage(), e);
    }
    int shard = Cutter.shardOf(hash, node.raft().shards());
    int leader =
        node.raft().status().stream()
            .filter(it -> it.log().number() == shard)
            .flatMap(it -> it.leader().stream())
            .mapToInt(NodeId::value)
            .findAny()
            .orElse(0);
    return LocateRowReply.newBuilder()
        .setShard(shard)
        .setLeader(leader)
        .setInlineLimit(inlineLimit())
        .build();
  }

  MoveReply withEffect(MoveReply moved) {
    List<String> effects = new ArrayList<>();
    if (moved.getShardsList().contains(0)) {
      effects.add("Every commit passes the order log.");
    }
    if (moved.getShardsList().stream().anyMatch(shard -> shard != 0)) {
      effects.add(
          inlineLimit() == 0
              ? "Each change set passes the shard of its first row; see `marmot shards locate`."
              : "Only change sets of %d bytes or more pass a shard (--inline-limit); smaller ones need just the order log."
                  .formatted(inlineLimit()));
    }
    return moved.toBuilder().setEffect(String.join(" ", effects)).build();
  }
}
