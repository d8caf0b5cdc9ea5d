package dev.marmot.node.cluster.start;

import dev.marmot.node.cluster.identity.NodeDirectory;
import dev.marmot.node.config.ElectionConfig;
import dev.marmot.node.config.NodeConfig;
import dev.marmot.node.config.NodeConfig.ReplicationConfig;
import dev.marmot.sqlite.apply.backup.BackupSettings;
import dev.marmot.sqlite.file.bookkeeping.SchemaPace;
import dev.marmot.sqlite.file.bookkeeping.StoreOptions;
import dev.marmot.sqlite.file.keys.KeyOwner;
import dev.marmot.sqlite.file.settings.ClusterSettings;
import dev.marmot.sqlite.file.settings.SharedOptions;
import java.util.Set;
import java.util.stream.Collectors;

/** What the options of a node mean for its SQLite file. Pure. */
final class FileOptions {

  private FileOptions() {}

  static StoreOptions of(NodeConfig config, NodeDirectory directory) {
    ReplicationConfig replication = config.replication();
    return StoreOptions.defaults(config.self() + "")
        .withExcluded(replication.excluded())
        .withMaxRowBytes(replication.maxRowBytes())
        .withConflictRows(config.retained()::conflictRows)
        .withValueFiles(directory.values())
        .withStaging(directory.snapshots())
        .withKeysOf(keyOwner(config))
        .withSchema(new SchemaPace(SchemaPace.GAP, replication.schemaMaxHold()));
  }

  /** Those of a new cluster. */
  static ClusterSettings firstSettings(NodeConfig config, BackupSettings restored) {
    SharedOptions defaults = SharedOptions.of(restored.options());
    return new ClusterSettings(0, founders(config), config.shared(defaults), defaults);
  }

  private static Set<Integer> founders(NodeConfig config) {
    return config.raft().members().stream()
        .map(member -> member.id().value())
        .collect(Collectors.toSet());
  }

  private static KeyOwner keyOwner(NodeConfig config) {
    ElectionConfig election = config.availability().election();
    return new KeyOwner(
        config.self().value(),
        founders(config),
        election.onePrimary() && !election.standbyWrites(),
        config.shared(SharedOptions.DEFAULT));
  }
}
