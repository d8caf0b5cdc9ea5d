package dev.marmot.raft.ratis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.marmot.raft.LogId;
import dev.marmot.raft.LogPosition;
import dev.marmot.raft.OrderedLogs;
import dev.marmot.raft.RaftOptions;
import dev.marmot.raft.ratis.disk.StoredLogs;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What a node reads of its own logs before Raft starts. */
final class StoredLogsTest {
  private static final LogId SHARD = LogId.shard(1);

  @TempDir Path directory;

  @Test
  void stoppedFollower_hasEveryEntryThatItHandedOver_acrossSegments() throws Exception {
    try (TestCluster cluster = new TestCluster(directory, 1)) {
      cluster.start(1, 2, 3);
      cluster.awaitSettled();
      Map<LogPosition, ByteString> entries = new LinkedHashMap<>();
      for (int i = 0; i < 12; i++) {
        ByteString entry = ByteString.copyFromUtf8(Integer.toString(i).repeat(200_000));
        entries.put(cluster.node(1).propose(SHARD, entry).toCompletableFuture().join(), entry);
      }
      int follower = cluster.follower(SHARD);
      await().atMost(TestCluster.PATIENCE).until(() -> cluster.seen(follower, SHARD).size() == 12);
      RaftOptions options = cluster.options(follower);
      assertThatThrownBy(() -> StoredLogs.open(options.directory(), options.cluster()))
          .hasMessageContaining("another running node");
      cluster.stop(follower);

      try (StoredLogs stored = StoredLogs.open(options.directory(), options.cluster())) {
        entries.forEach(
            (at, entry) ->
                assertThat(stored.read(SHARD, at.index()))
                    .isEqualTo(new OrderedLogs.Entry(at.term(), entry)));
        assertThat(stored.allShards()).isEqualTo(1);
        assertThat(stored.read(SHARD, 0)).isInstanceOf(OrderedLogs.RaftOwn.class);
        assertThat(stored.read(SHARD, stored.committed(SHARD) + 1))
            .isInstanceOf(OrderedLogs.Unavailable.class);
      }

      cluster.start(follower);
      await().atMost(TestCluster.PATIENCE).until(() -> cluster.seen(follower, SHARD).size() == 12);
      assertThat(cluster.failures).isEmpty();
    }
  }
}
