package dev.marmot.node.cluster.witness;

import com.google.protobuf.ByteString;
import dev.marmot.raft.Floor;
import dev.marmot.raft.LogId;
import dev.marmot.raft.LogPosition;
import dev.marmot.raft.OrderedLogs;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** A witness applies nothing, so it needs no entry itself. Stateless. */
public final class WitnessListener implements OrderedLogs.Listener {
  @Override
  public void committed(LogId log, LogPosition position, ByteString entry) {
    // The entry stays in the log until WitnessRetention releases it.
  }

  /** The entries in the gap were committed without this node, so a majority has them. */
  @Override
  public CompletionStage<Floor> behind(LogId log, Floor floor) {
    return CompletableFuture.completedFuture(floor);
  }

  @Override
  public void skipped(LogId log, Floor floor) {
    // No state depends on the skipped entries.
  }
}
