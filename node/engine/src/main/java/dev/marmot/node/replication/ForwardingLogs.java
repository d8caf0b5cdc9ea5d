package dev.marmot.node.replication;

import com.google.protobuf.ByteString;
import dev.marmot.raft.Floor;
import dev.marmot.raft.LogId;
import dev.marmot.raft.LogPosition;
import dev.marmot.raft.OrderedLogs;
import java.util.concurrent.CompletionStage;

/** The raft logs, for whoever changes one thing about them. Thread-safe. */
class ForwardingLogs implements OrderedLogs {
  private final OrderedLogs logs;

  ForwardingLogs(OrderedLogs logs) {
    this.logs = logs;
  }

  @Override
  public int shards() {
    return logs.shards();
  }

  @Override
  public int allShards() {
    return logs.allShards();
  }

  @Override
  public CompletionStage<LogPosition> propose(LogId log, ByteString entry) {
    return logs.propose(log, entry);
  }

  @Override
  public Read read(LogId log, long index) {
    return logs.read(log, index);
  }

  @Override
  public long committed(LogId log) {
    return logs.committed(log);
  }

  @Override
  public Floor floor(LogId log) {
    return logs.floor(log);
  }

  @Override
  public void raiseFloor(LogId log, Floor floor) {
    logs.raiseFloor(log, floor);
  }
}
