package dev.marmot.node.control.handler;

import dev.marmot.node.config.NodeConfig;
import dev.marmot.node.control.Readiness;
import dev.marmot.node.peer.PeerWatch;
import dev.marmot.node.start.Version;
import dev.marmot.node.witness.WitnessRetention;
import dev.marmot.proto.v1.MemberStatus;
import dev.marmot.proto.v1.NodeIdentity;
import dev.marmot.proto.v1.NodeSummary;
import dev.marmot.proto.v1.StatusReply;
import dev.marmot.proto.v1.StatusRequest;
import dev.marmot.raft.LogId;
import dev.marmot.raft.LogStatus;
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

/** A witness's picture of itself. Thread-safe. */
public final class WitnessStatus {
  private static final Logger log = LoggerFactory.getLogger(WitnessStatus.class);
  private static final Duration STARTING = Duration.ofSeconds(5);

  private final NodeConfig config;
  private final NodeIdentity identity;
  private final RaftNode raft;
  private final PeerWatch peers;
  private final WitnessRetention retention;
  private final List<Supplier<Optional<String>>> obstacles;
  private final Set<String> noted = new CopyOnWriteArraySet<>();
  private final long startedNanos = System.nanoTime();
  private volatile boolean everReady;

  /**
   * @param obstacles what else may keep the witness from being ready; each says why while it does
   */
  public WitnessStatus(
      NodeConfig config,
      NodeIdentity identity,
      RaftNode raft,
      PeerWatch peers,
      WitnessRetention retention,
      List<Supplier<Optional<String>>> obstacles) {
    this.config = config;
    this.identity = identity;
    this.raft = raft;
    this.peers = peers;
    this.retention = retention;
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
    List<String> reasons = new ArrayList<>();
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
    obstacles.forEach(obstacle -> obstacle.get().ifPresent(reasons::add));
    if (!everReady) {
      peers.differing().ifPresent(reasons::add);
    }
    if (logs.isEmpty() && reasons.isEmpty()) {
      reasons.add("its raft logs are not open yet");
    }
    if (reasons.isEmpty() && !everReady) {
      everReady = true;
      log.atInfo().log("voting as a witness");
    }
    return new Readiness(
        reasons.isEmpty(),
        reasons,
        Stream.of(retention.warnings(), noted, config.warnings(Instant.now()))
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
    return NodeSummary.newBuilder()
        .setState(state(readiness).name())
        .setVersion(Version.current())
        .setUptimeSeconds(TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - startedNanos))
        .setRaftBytes(retention.bytes())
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

  /** The position of a witness is the commit index of its order log. */
  public long position() {
    return raft.committed(LogId.ORDER);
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
            .setClusterFormat(peers.clusterFormat())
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
    raft.status().forEach(one -> reply.addLogs(StatusHandler.log(one, one.committed())));
    return reply.build();
  }
}
