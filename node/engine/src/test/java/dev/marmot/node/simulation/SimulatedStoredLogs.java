package dev.marmot.node.simulation;

import com.google.protobuf.ByteString;
import dev.marmot.raft.Floor;
import dev.marmot.raft.LogId;
import dev.marmot.raft.LogPosition;
import dev.marmot.raft.OrderedLogs;
import java.util.List;
import java.util.concurrent.CompletionStage;

/** What a start reads of a node's logs before Raft runs, including uncommitted entries. */
record SimulatedStoredLogs(List<RaftDisk> disks) implements OrderedLogs {
  @Override
  public int shards() {
    return allShards();
  }

  @Override
  public int allShards() {
    return disks.size() - 1;
  }

  @Override
  public Read read(LogId log, long index) {
    RaftDisk disk = disks.get(log.number());
    if (index < disk.first() || index > disk.last()) {
      return new Unavailable("it is not stored");
    }
    RaftMessage.Entry entry = disk.entry(index);
    return entry.bytes() == null ? new RaftOwn() : new Entry(entry.term(), entry.bytes());
  }

  @Override
  public long committed(LogId log) {
    return disks.get(log.number()).last();
  }

  @Override
  public Floor floor(LogId log) {
    return disks.get(log.number()).floor();
  }

  @Override
  public CompletionStage<LogPosition> propose(LogId log, ByteString entry) {
    throw new UnsupportedOperationException();
  }

  @Override
  public void raiseFloor(LogId log, Floor floor) {
    throw new UnsupportedOperationException();
  }
}
