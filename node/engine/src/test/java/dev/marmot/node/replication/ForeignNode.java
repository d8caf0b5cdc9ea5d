package dev.marmot.node.replication;

import dev.marmot.proto.v1.Record;
import dev.marmot.raft.LogId;
import dev.marmot.raft.OrderedLogs;
import dev.marmot.sqlite.CapturedChanges;
import java.nio.file.Path;
import java.sql.SQLException;

/** Node 2, whose change sets another node is to apply. Confined to the test's thread. */
final class ForeignNode implements AutoCloseable {
  private static final int NODE = 2;

  private final Side side;
  private int sent;

  private ForeignNode(Side side) {
    this.side = side;
  }

  static ForeignNode open(Path directory, String... schema) throws SQLException {
    return new ForeignNode(Side.open(directory, NODE, schema));
  }

  /** The rows that a statement changes. */
  CapturedChanges rows(String sql) throws SQLException {
    side.run(sql);
    CapturedChanges changes = side.capture();
    side.apply(side, changes);
    return changes;
  }

  int sent() {
    return sent;
  }

  /** Sends rows as the next change set, written in sight of everything before. */
  void send(OrderedLogs logs, CapturedChanges rows) {
    sent++;
    Record record =
        side.record(sent, rows).toBuilder().setMaxSeq(sent).setBase(Long.MAX_VALUE - 1).build();
    var unused = logs.propose(LogId.ORDER, Side.entry(record));
  }

  @Override
  public void close() throws SQLException {
    side.close();
  }
}
