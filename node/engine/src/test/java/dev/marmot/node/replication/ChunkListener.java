package dev.marmot.node.replication;

import com.google.protobuf.ByteString;
import dev.marmot.node.replication.order.ChunkIndex;
import dev.marmot.raft.Floor;
import dev.marmot.raft.LogId;
import dev.marmot.raft.LogPosition;
import dev.marmot.raft.OrderedLogs;
import java.util.concurrent.CompletionStage;

/** Tells the index which chunks the shards have, where nobody purges their logs. */
public record ChunkListener(ChunkIndex chunks) implements OrderedLogs.Listener {
  @Override
  public void committed(LogId log, LogPosition position, ByteString entry) {
    if (!log.isOrderLog()) {
      chunks.committed(log, position, entry);
    }
  }

  @Override
  public CompletionStage<Floor> behind(LogId log, Floor floor) {
    throw new AssertionError("nothing was purged");
  }

  @Override
  public void skipped(LogId log, Floor floor) {
    throw new AssertionError("nothing was purged");
  }
}
