package dev.marmot.node;

import dev.marmot.node.config.ExecConfig;
import dev.marmot.node.config.NodeConfig;
import dev.marmot.node.exec.ApplicationCommand;
import dev.marmot.node.exec.ApplicationMeters;
import dev.marmot.node.exec.Supervisor;
import dev.marmot.node.format.ClusterFormat;
import dev.marmot.node.format.WireFeature;
import dev.marmot.node.metrics.Meters;
import dev.marmot.node.primary.Primaries;
import dev.marmot.node.primary.WriteAccess;
import dev.marmot.node.replication.Replicator;
import dev.marmot.raft.PeerHandler;
import dev.marmot.raft.RaftNode;
import dev.marmot.sqlite.store.SqliteReplicaStore;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;

/**
 * Puts together the election of a primary and what runs around the application. Confined to the
 * thread that starts the node.
 */
final class Availability {
  private final NodeConfig config;
  private final Parts parts;
  private final Replicator replicator;
  private final Primaries.Early early;
  private volatile Supplier<List<String>> applicationWarnings = List::of;

  Availability(NodeConfig config, Parts parts, Replicator replicator) {
    this.config = config;
    this.parts = parts;
    this.replicator = replicator;
    this.early = new Primaries.Early(config, replicator);
  }

  /** What this node answers to other nodes. */
  Map<String, PeerHandler> handlers() {
    return early.handlers();
  }

  /** Call before the replicator starts. */
  Primaries start(SqliteReplicaStore store, RaftNode raft, ClusterFormat format, Meters meters) {
    Primaries primaries =
        parts.add(
            new Primaries(
                config,
                replicator,
                store,
                raft,
                early.voter(),
                () -> format.allows(WireFeature.PRIMARY)));
    early.later().complete(primaries);
    config.availability().exec().ifPresent(exec -> supervise(exec, primaries, meters));
    primaries.start();
    return primaries;
  }

  /** What the status says about the application. Thread-safe. */
  List<String> warnings() {
    return applicationWarnings.get();
  }

  /** Call before the proxy starts: it must finish its requests before the application stops. */
  private void supervise(ExecConfig exec, WriteAccess access, Meters meters) {
    ApplicationCommand command = new ApplicationCommand(exec, config.self(), config.database());
    Supervisor supervisor =
        parts.add(
            new Supervisor(
                command,
                access,
                config.availability().election().lease(),
                new ApplicationMeters(meters.registry())));
    supervisor.relaySignals();
    supervisor.start();
    applicationWarnings = supervisor::warnings;
  }
}
