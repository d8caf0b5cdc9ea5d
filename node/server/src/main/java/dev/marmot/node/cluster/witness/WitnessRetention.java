package dev.marmot.node.cluster.witness;

import dev.marmot.node.cluster.peer.WitnessCalls;
import dev.marmot.node.cluster.start.MemberFile;
import dev.marmot.node.config.NodeConfig;
import dev.marmot.node.replication.order.Floors;
import dev.marmot.proto.v1.LogNeedsReply;
import dev.marmot.proto.v1.LogNeedsRequest;
import dev.marmot.raft.JobThread;
import dev.marmot.raft.LogId;
import dev.marmot.raft.LogStatus;
import dev.marmot.raft.Member;
import dev.marmot.raft.NodeId;
import dev.marmot.raft.RaftNode;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Asks the servers which entries they need, and compacts the rest. Thread-safe; works on a thread
 * of its own.
 */
public final class WitnessRetention implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(WitnessRetention.class);
  private static final Duration EVERY = Duration.ofSeconds(1);
  private static final Duration CALL = Duration.ofSeconds(2);

  /** Well above the reserve at which the raft logs are closed. */
  private static final long LEAST_FREE_BYTES = 64L << 20;

  private final RaftNode raft;
  private final MemberFile file;
  private final Path directory;
  private final long maxBytes;
  private final ScheduledExecutorService thread;
  private volatile List<String> warnings = List.of();
  private volatile long bytes;

  /** By the name of each life, so that a replaced server starts without a report. Confined. */
  private final Map<String, LogNeedsReply> reports = new HashMap<>();

  /** The highest position of a floor that was released. Confined. */
  private long released = -1;

  public WitnessRetention(NodeConfig config, RaftNode raft, MemberFile file) {
    this.raft = raft;
    this.file = file;
    this.directory = config.raft().directory();
    this.maxBytes = config.availability().membership().witnessMaxBytes();
    this.thread = JobThread.open(config.self() + "-retention");
  }

  public void start() {
    JobThread.repeat(thread, "compacting the raft logs", Duration.ZERO, EVERY, this::round);
  }

  /** Size of the raft logs on disk, as of the last round. */
  public long bytes() {
    return bytes;
  }

  /** The servers for which the limit is near or was reached. */
  public List<String> warnings() {
    return warnings;
  }

  private void round() {
    Set<LogId> logs = raft.status().stream().map(LogStatus::log).collect(Collectors.toSet());
    bytes = logs.stream().mapToLong(raft::bytes).sum();
    List<RetentionPlan.ServerReport> servers = ask();
    RetentionPlan plan =
        RetentionPlan.of(
            servers, bytes > maxBytes || directory.toFile().getUsableSpace() < LEAST_FREE_BYTES);
    released = Math.max(released, Floors.needed(raft));
    List<Integer> abandoned =
        servers.stream()
            .filter(
                server ->
                    plan.abandoned().contains(server.id())
                        || (server.wasAbandoned() && server.position() < released))
            .map(server -> server.id().value())
            .toList();
    plan.floors()
        .forEach(
            (id, floor) -> {
              if (logs.contains(id)) {
                raft.raiseFloor(id, floor);
                released = Math.max(released, floor.position());
              }
            });
    warn(servers, abandoned);
    record(abandoned); // last: on a full disk it fails until the logs have shrunk
  }

  private List<RetentionPlan.ServerReport> ask() {
    Set<NodeId> nonVoters = raft.nonVoters();
    Map<NodeId, CompletableFuture<Optional<LogNeedsReply>>> calls = new TreeMap<>();
    for (Member server : raft.servers()) {
      if (!nonVoters.contains(server.id())) {
        // A server that does not answer counts with its last report; PeerWatch logs why.
        calls.put(
            server.id(),
            WitnessCalls.NEEDS
                .call(raft.to(server.id()), LogNeedsRequest.getDefaultInstance(), CALL)
                .handle((reply, silent) -> Optional.ofNullable(reply)));
      }
    }
    List<RetentionPlan.ServerReport> servers = new ArrayList<>();
    calls.forEach(
        (id, call) -> {
          String name = raft.name(id).orElse(id.toString());
          Optional<LogNeedsReply> reply = call.join();
          reply.ifPresent(needs -> reports.put(name, needs));
          servers.add(
              new RetentionPlan.ServerReport(
                  id,
                  Optional.ofNullable(reports.get(name)),
                  reply.isPresent(),
                  file.state().getAbandonedList().contains(id.value())));
        });
    return servers;
  }

  private void warn(List<RetentionPlan.ServerReport> servers, List<Integer> abandoned) {
    List<String> found = new ArrayList<>();
    for (RetentionPlan.ServerReport server : servers) {
      int node = server.id().value();
      if (abandoned.contains(node)) {
        String warning =
            "the witness ran out of space and dropped entries that node %d needs; until that node has a snapshot of another server, the witness cannot replace a lost one; start or replace node %d"
                .formatted(node, node);
        found.add(warning);
        if (!server.wasAbandoned()) {
          log.atWarn().log(warning);
        }
      } else if (!server.reachable() && bytes > maxBytes / 2) {
        found.add(
            "the witness keeps %d MiB for node %d and drops them at %d MiB; start that node, or raise --witness-max-size"
                .formatted(bytes >> 20, node, maxBytes >> 20));
      }
    }
    warnings = List.copyOf(found);
  }

  private void record(List<Integer> abandoned) {
    Set<Integer> removed = new TreeSet<>(file.state().getRemovedList());
    reports.values().forEach(report -> removed.addAll(report.getRemovedList()));
    try {
      file.change(
          state ->
              state
                  .clearAbandoned()
                  .addAllAbandoned(abandoned)
                  .clearRemoved()
                  .addAllRemoved(removed));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public void close() {
    thread.shutdownNow();
  }
}
