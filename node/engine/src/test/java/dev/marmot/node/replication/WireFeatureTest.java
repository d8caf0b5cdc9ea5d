package dev.marmot.node.replication;

import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.node.format.ClusterFormat;
import dev.marmot.node.replication.apply.ApplierOptions;
import dev.marmot.node.replication.origin.OriginOptions;
import dev.marmot.proto.v1.OrderLogEntry;
import dev.marmot.raft.LogId;
import dev.marmot.raft.OrderedLogs;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What an origin writes into the order log before and after its cluster's switch. */
final class WireFeatureTest {
  @ParameterizedTest
  @CsvSource({"2, false, 1", "3, true, 3", "4, true, 4"})
  void aSplitTransaction_isMarkedOnlyWhereAllMembersKnowTheMark(
      int clusterFormat, boolean marked, int entryFormat, @TempDir Path directory)
      throws Exception {
    ClusterFormat format = new ClusterFormat(clusterFormat, raised -> {});
    OriginOptions options = OriginOptions.DEFAULT.withMostRows(100).withFeatures(format::allows);
    List<OrderLogEntry> entries = new ArrayList<>();
    try (Side side =
            Side.open(
                directory,
                1,
                "CREATE TABLE t(id INTEGER PRIMARY KEY, v UNIQUE)",
                "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i+1 FROM n WHERE i<250)"
                    + " INSERT INTO t SELECT i, i FROM n");
        Replicator replicator =
            new Replicator(1, side.store, new Epochs(), options, ApplierOptions.DEFAULT)) {
      side.run("UPDATE t SET v=-v");
      LocalLogs logs = new LocalLogs(replicator);
      replicator.start(logs, () -> true);
      replicator.flush().toCompletableFuture().join();
      for (long index = 0; index <= logs.committed(LogId.ORDER); index++) {
        OrderedLogs.Entry entry = (OrderedLogs.Entry) logs.read(LogId.ORDER, index);
        entries.add(OrderLogEntry.parseFrom(entry.bytes()));
      }
    }

    assertThat(
            entries.stream()
                .flatMap(entry -> entry.getItemsList().stream())
                .anyMatch(item -> item.getRecord().getUnfinished()))
        .isEqualTo(marked);
    assertThat(entries.stream().mapToInt(OrderLogEntry::getFormat).max()).hasValue(entryFormat);
  }
}
