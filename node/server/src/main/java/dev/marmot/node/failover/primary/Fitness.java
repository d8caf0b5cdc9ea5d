package dev.marmot.node.failover.primary;

import com.google.common.collect.Sets;
import dev.marmot.node.common.replica.WritableReplica;
import dev.marmot.node.config.ElectionConfig.Candidacy;
import dev.marmot.node.replication.lease.Lease;
import dev.marmot.proto.v1.Candidate;
import dev.marmot.raft.NodeId;
import dev.marmot.raft.RaftNode;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/** Whether this node can be the primary. Thread-safe. */
final class Fitness {
  static final String STARTING = "it is starting";

  /** Entries that take a noticeable time to apply. */
  private static final long LAG = 1_000;

  private final int self;
  private final Candidacy candidacy;
  private final WritableReplica replica;
  private final RaftNode raft;

  private volatile long pausedUntil;

  Fitness(int self, Candidacy candidacy, WritableReplica replica, RaftNode raft) {
    this.self = self;
    this.candidacy = candidacy;
    this.replica = replica;
    this.raft = raft;
  }

  /** The voters of the order log. */
  Set<Integer> voters() {
    return raft.status().stream()
        .limit(1)
        .flatMap(log -> log.voters().stream())
        .map(NodeId::value)
        .collect(Collectors.toSet());
  }

  /** Whether the other voters are a majority, and one of them has the data. */
  boolean isReplaceable(Set<Integer> voters) {
    Set<Integer> others = Sets.difference(voters, Set.of(self));
    return 2 * others.size() > voters.size()
        && raft.servers().stream().anyMatch(server -> others.contains(server.id().value()));
  }

  /** What makes a primary give its lease up. */
  Optional<String> fault() {
    return replica.fault().or(raft::divergence).or(raft::shortage).or(raft::handicap);
  }

  /** Whether the order log has a leader, and nothing keeps this node from using it. */
  boolean reachesMajority() {
    return fault().or(raft::diskFault).isEmpty()
        && raft.status().stream().limit(1).anyMatch(log -> log.leader().isPresent());
  }

  /** What makes a primary hand over. */
  Optional<String> ineligibility(Set<Integer> voters) {
    if (candidacy == Candidacy.NEVER) {
      return Optional.of("it runs with --candidate never");
    }
    return voters.isEmpty() || voters.contains(self)
        ? replica.shortage()
        : Optional.of("it does not vote");
  }

  private Optional<String> delay() {
    if (!replica.hasCaughtUp() && !replica.awaitsPrimary()) {
      return Optional.of(STARTING);
    } else if (Lease.now() < pausedUntil) {
      return Optional.of("it has just stepped down");
    }
    return replica.delay().or(replica::stall);
  }

  /** Why this node cannot take over now; empty if it can. */
  String obstacle(Set<Integer> voters) {
    return ineligibility(voters).or(this::fault).or(this::delay).orElse("");
  }

  Candidate.Builder candidate(Set<Integer> voters) {
    return Candidate.newBuilder()
        .setObstacle(obstacle(voters))
        .setPreferred(candidacy == Candidacy.PREFERRED)
        .setLagging(
            !replica.awaitsPrimary() && replica.newestPosition() - replica.position() > LAG);
  }

  /** This node does not stand for election meanwhile. */
  void pause(Duration time) {
    pausedUntil = Lease.now() + time.toMillis();
  }
}
