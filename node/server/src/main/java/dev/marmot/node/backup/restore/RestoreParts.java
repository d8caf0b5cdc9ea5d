package dev.marmot.node.backup.restore;

import dev.marmot.node.cluster.peer.PeerCalls;
import dev.marmot.node.common.runtime.LongWork;
import dev.marmot.node.config.NodeConfig;
import dev.marmot.node.failover.maintenance.ApplicationControl;
import dev.marmot.node.failover.maintenance.Maintenance;
import dev.marmot.node.failover.primary.Primaries;
import dev.marmot.node.replication.retention.Removal;
import dev.marmot.raft.NodeId;
import dev.marmot.raft.RaftNode;
import java.io.File;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * What a restore needs of its node. Thread-safe.
 *
 * @param history names this life of the cluster in a snapshot store; empty without one
 */
public record RestoreParts(
    NodeConfig config,
    RaftNode raft,
    Primaries primaries,
    ApplicationControl applications,
    Restorable data,
    Supplier<String> history) {
  private static final Duration CATCH_UP = Duration.ofMinutes(10);

  int self() {
    return config.self().value();
  }

  Maintenance maintenance() {
    return applications.maintenance();
  }

  /** Has the backups of the states before restores. */
  Path keptFolder() {
    return keptFolder(config);
  }

  private static Path keptFolder(NodeConfig config) {
    return config.raft().directory().resolve("before-restore");
  }

  /** The size of those backups. */
  public static long keptBytes(NodeConfig config) {
    return Stream.ofNullable(keptFolder(config).toFile().listFiles())
        .flatMap(Stream::of)
        .filter(file -> file.getName().endsWith(".db"))
        .mapToLong(File::length)
        .sum();
  }

  /** Waits until this node has all commits of these servers, and returns that position. */
  long catchUp(Set<NodeId> servers, LongWork.Task task) {
    task.step("waiting for the last writes");
    servers.stream()
        .map(node -> PeerCalls.flush(raft, node, List.of(), CATCH_UP))
        .toList()
        .forEach(task::await);
    long position = task.await(new Removal(raft).mark().toCompletableFuture());
    task.await(PeerCalls.await(raft, config.self(), position, CATCH_UP));
    return position;
  }
}
