package dev.marmot.node.simulation.schema;

import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.node.replication.ChunkListener;
import dev.marmot.node.replication.order.ChunkIndex;
import dev.marmot.raft.LogId;
import dev.marmot.raft.OrderedLogs;
import dev.marmot.sqlite.ProtocolRules;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What large values cost; value-rules.txt has their outcomes. */
@Tag("ci")
final class LargeValuesTest {
  private static final int BYTES = 300_000;

  @TempDir Path directory;

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void largeValue_travelsOnlyWhenItChanges_andLeavesNoFile(boolean primary) throws SQLException {
    try (MergingCluster cluster =
        new MergingCluster(
            directory,
            "CREATE TABLE file(id INTEGER PRIMARY KEY, hits, data)",
            new Random(1),
            node -> node.withKeyBlocks().merging(true))) {
      if (primary) {
        cluster.makePrimary(1);
        cluster.rest();
      }
      String upload = "randomblob(" + BYTES + ")";
      Shop.execute(cluster.file(1), "INSERT INTO file VALUES(1, 0, " + upload + ")");
      cluster.rest();
      for (int i = 0; i < 6; i++) {
        Shop.execute(cluster.file(primary ? 1 : 1 + i % 3), "UPDATE file SET hits=hits+1");
        cluster.rest();
      }
      assertThat(shardBytes(cluster)).isBetween((long) BYTES, BYTES + 10_000L);

      Shop.execute(cluster.file(1), "UPDATE file SET data=" + upload);
      cluster.rest();
      assertThat(shardBytes(cluster)).isBetween(2L * BYTES, 2L * BYTES + 10_000);
      assertThat(cluster.converged(List.of("file")))
          .singleElement()
          .matches(row -> row.get(2).equals("6"));

      // The outbox and the mirror keep their rows until the next change set.
      for (int round = 0; round < 2; round++) {
        for (int id = 1; id <= (primary ? 1 : 3); id++) {
          Shop.execute(cluster.file(id), "INSERT INTO file(hits) VALUES(0)");
        }
        cluster.rest();
        cluster.nodes.forEach(node -> node.mirror().maintain(() -> {}));
      }
      for (MigratingNode node : cluster.nodes) {
        node.sweep();
        assertThat(node.valueDirectory()).isEmptyDirectory();
      }
    }
  }

  private static long shardBytes(MergingCluster cluster) {
    SharedLogs.Copy logs = cluster.logs.new Copy();
    logs.deliver(
        Integer.MAX_VALUE,
        new ChunkListener(new ChunkIndex(cluster.node(1).store()::state, ProtocolRules.ALL)));
    long bytes = 0;
    for (int shard = 1; shard <= logs.shards(); shard++) {
      for (long index = 0; index <= logs.committed(LogId.shard(shard)); index++) {
        if (logs.read(LogId.shard(shard), index) instanceof OrderedLogs.Entry entry) {
          bytes += entry.bytes().size();
        }
      }
    }
    return bytes;
  }
}
