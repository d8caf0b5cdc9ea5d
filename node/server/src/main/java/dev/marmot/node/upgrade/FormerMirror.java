package dev.marmot.node.upgrade;

import dev.marmot.node.cluster.identity.NodeDirectory;
import dev.marmot.node.cluster.mirror.NodeMirror;
import dev.marmot.node.config.NodeConfig;
import dev.marmot.node.replication.mirror.MirrorFiles;
import dev.marmot.raft.ratis.disk.StoredLogs;
import dev.marmot.sqlite.file.db.SqliteReplicationException;
import dev.marmot.sqlite.machine.store.SqliteReplicaStore;
import java.io.IOException;
import java.nio.file.Path;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Copies an upgraded file that has no mirror, so that the writes which the application commits
 * before the seed have before-images (see {@code MergeUpgrade}).
 */
public final class FormerMirror {
  private static final Logger log = LoggerFactory.getLogger(FormerMirror.class);

  private FormerMirror() {}

  /** Does nothing unless the file awaits a seed. Call it before the Raft logs are opened. */
  public static void make(NodeConfig config, String cluster, SqliteReplicaStore store)
      throws IOException {
    if (!store.policy().phase().awaitsSeed()) {
      return;
    }
    Path raftLogs = NodeDirectory.raftLogs(config.raft().directory());
    MirrorFiles files = NodeMirror.files(config, cluster, store);
    try (StoredLogs logs = StoredLogs.open(raftLogs, cluster)) {
      files.makeFormer(
          store,
          new LoggedRows(logs, store.state(), store.writers().from(store.state().windowStart())));
    } catch (SqliteReplicationException e) {
      log.atWarn()
          .addKeyValue("reason", e.getMessage())
          .log("cannot copy the database; its unsent updates may replace whole rows");
    }
  }
}
