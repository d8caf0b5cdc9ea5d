package dev.marmot.node.control.handler;

import dev.marmot.node.cluster.peer.PeerWatch;
import dev.marmot.node.cluster.start.Version;
import dev.marmot.node.config.NodeConfig;
import dev.marmot.node.control.api.Readiness;
import dev.marmot.proto.v1.MemberStatus;
import dev.marmot.proto.v1.NodeIdentity;
import dev.marmot.proto.v1.NodeSummary;
import dev.marmot.proto.v1.StatusReply;
import dev.marmot.proto.v1.StatusRequest;
import dev.marmot.raft.LogStatus;
import dev.marmot.raft.PeerIdentity;
import dev.marmot.raft.RaftNode;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArraySet;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** How a witness, or a node with a directory, sees itself. Thread-safe. */
public final class MemberHealth {
  private static final Logger log = LoggerFactory.getLogger(MemberHealth.class);
  private static final Duration STARTING = Duration.ofSeconds(5);

  private final NodeConfig config;
  private final NodeIdentity identity;
  private final RaftNode raft;
  private final PeerWatch peers;
  private final MemberData data;
  private final List<Supplier<Optional<String>>> obstacles;
  private final Set<String> noted = new CopyOnWriteArraySet<>();
  private final long startedNanos = System.nanoTime();
  private volatile boolean everReady;

  /**
   * @param obstacles what else may keep the node from being ready; each says why while it does
   */
  public MemberHealth(
      NodeConfig config,
      NodeIdentity identity,
      RaftNode raft,
      PeerWatch peers,
      MemberData data,
      List<Supplier<Optional<String>>> obstacles) {
    this.config = config;
    this.identity = identity;
    this.raft = raft;
    this.peers = peers;
    this.data = data;
    this.obstacles = List.copyOf(obstacles);
  }

  PeerWatch peers() {
    return peers;
  }

  /** Whether it was seen ready since its start. */
  public boolean everReady() {
    return everReady;
  }

  /** Shows a warning in the status, once. */
  public void warn(String warning) {
    if (noted.add(warning)) {
      log.atWarn().log(warning);
    }
  }

  Readiness readiness() {
    List<String> reasons = new ArrayList<>(raft.divergence().stream().toList());
    List<LogStatus> logs = raft.status();
    List<String> leaderless =
        logs.stream()
            .filter(one -> one.leader().isEmpty())
            .map(one -> one.log().toString())
            .toList();
    if (!leaderless.isEmpty()) {
      reasons.add(Leaderless.reason(leaderless, logs.size(), NodeHealth.unreachable(raft, peers)));
    }
    logs.forEach(one -> one.trouble().ifPresent(reasons::add));
    raft.shortage().ifPresent(reasons::add);
    raft.diskFault().ifPresent(reasons::add);
    obstacles.forEach(obstacle -> obstacle.get().ifPresent(reasons::add));
    reasons.addAll(data.obstacles());
    if (!everReady) {
      peers.differing().ifPresent(reasons::add);
    }
    if (logs.isEmpty() && reasons.isEmpty()) {
      reasons.add("its raft logs are not open yet");
    }
    if (reasons.isEmpty() && !everReady) {
      everReady = true;
      log.atInfo().log(data.readyMessage());
    }
    return new Readiness(
        reasons.isEmpty(),
        reasons,
        Stream.of(
                data.warnings(),
                NodeHealth.machineWarnings(raft),
                noted,
                config.warnings(Instant.now()))
            .flatMap(Collection::stream)
            .toList());
  }

  private NodeHealth.State state(Readiness readiness) {
    if (readiness.ready()) {
      return NodeHealth.State.REPLICATING;
    }
    if (!everReady && System.nanoTime() - startedNanos < STARTING.toNanos()) {
      return NodeHealth.State.STARTING;
    }
    List<LogStatus> logs = raft.status();
    return Leaderless.isQuorumLost(
            (int) logs.stream().filter(one -> one.leader().isEmpty()).count(), logs.size())
        ? NodeHealth.State.WAITING_FOR_QUORUM
        : NodeHealth.State.WAITING;
  }

  /** What this node tells the others of itself. */
  public NodeSummary summary() {
    return summary(readiness());
  }

  private NodeSummary summary(Readiness readiness) {
    NodeSummary.Builder summary = NodeSummary.newBuilder();
    data.describe(summary);
    return summary
        .setState(state(readiness).name())
        .setVersion(Version.current())
        .setUptimeSeconds(TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - startedNanos))
        .setRaftBytes(data.raftBytes())
        .addAllWarnings(SummaryHandler.abridged(readiness.warnings()))
        .setDrained(raft.isDrained())
        .setProblem(
            Stream.concat(readiness.reasons().stream(), readiness.warnings().stream())
                .findFirst()
                .orElse(""))
        .build();
  }

  /** The members as the status lists them. */
  public List<MemberStatus> members() {
    return MemberStatuses.of(config.self(), raft, peers, position(), summary());
  }

  /** The index of the order log at which this node stands. */
  public long position() {
    return data.position();
  }

  /** Up to where a log is applied; what of a shard is applied shows in the order log. */
  long applied(LogStatus log) {
    return log.log().isOrderLog() ? Math.min(position(), log.committed()) : log.committed();
  }

  StatusReply status(StatusRequest request) {
    Readiness readiness = readiness();
    NodeSummary summary = summary(readiness);
    StatusReply.Builder reply =
        StatusReply.newBuilder()
            .setNode(config.self().value())
            .setVersion(Version.current())
            .setCluster(config.cluster() + " (" + identity.getCluster() + ")")
            .setState(summary.getState())
            .setReady(readiness.ready())
            .addAllReasons(readiness.reasons())
            .addAllWarnings(readiness.warnings())
            .setPositionIndex(position())
            .setPeerSecurity(config.security().words())
            .setClusterFormat(PeerIdentity.FORMAT)
            .setUptimeSeconds(summary.getUptimeSeconds())
            .addAllMembers(MemberStatuses.of(config.self(), raft, peers, position(), summary));
    config
        .certificates()
        .forEach(
            (option, end) ->
                reply
                    .addCertificatesBuilder()
                    .setOption(option)
                    .setExpiresMillis(end.toEpochMilli()));
    raft.status().forEach(one -> reply.addLogs(StatusHandler.log(one, applied(one), raft)));
    data.describe(reply);
    reply.setToleratedFailures(MemberStatuses.toleratedFailures(reply.getMembersList()));
    return reply.build();
  }
}
