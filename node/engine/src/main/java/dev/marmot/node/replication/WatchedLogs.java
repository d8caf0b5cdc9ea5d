package dev.marmot.node.replication;

import com.google.protobuf.ByteString;
import dev.marmot.node.replication.order.EntryParser;
import dev.marmot.node.replication.order.OlderCopyCheck;
import dev.marmot.node.replication.order.OlderCopyException;
import dev.marmot.proto.v1.OrderLogEntry;
import dev.marmot.raft.LogId;
import dev.marmot.raft.OrderedLogs;
import java.util.Optional;

/**
 * The logs as the applier reads them, and the origin where it reads ahead of it: an entry of the
 * order log that proves the file to be an older copy of itself never gets to them: {@link #read}
 * throws {@link OlderCopyException}. Reading belongs to one thread, the rest to any.
 */
public final class WatchedLogs extends ForwardingLogs {
  private final OlderCopyCheck check;
  private boolean over;

  public WatchedLogs(OrderedLogs logs, OlderCopyCheck check) {
    super(logs);
    this.check = check;
  }

  @Override
  public Read read(LogId log, long index) {
    Read read = super.read(log, index);
    if (!over && log.isOrderLog() && read instanceof Entry entry) {
      look(index, entry.bytes());
    }
    return read;
  }

  private void look(long index, ByteString bytes) {
    Optional<OrderLogEntry> entry = EntryParser.orderLogEntry(index, bytes);
    if (entry.isEmpty()) {
      return;
    }
    Optional<String> proof = check.proof(entry.get());
    if (proof.isPresent()) {
      throw new OlderCopyException(proof.get());
    }
    over = check.isOver(entry.get());
  }
}
