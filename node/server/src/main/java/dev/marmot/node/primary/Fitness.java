package dev.marmot.node.primary;

import dev.marmot.node.config.ElectionConfig.Candidacy;
import dev.marmot.node.replication.Replicator;
import dev.marmot.node.replication.apply.Fencing;
import dev.marmot.node.replication.lease.Lease;
import dev.marmot.node.replication.origin.Origin.Progress;
import dev.marmot.proto.v1.Candidate;
import dev.marmot.raft.NodeId;
import dev.marmot.raft.RaftNode;
import dev.marmot.sqlite.ReplicaState;
import dev.marmot.sqlite.store.SqliteReplicaStore;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/** Whether this node's file can serve an application, and be the primary's. Thread-safe. */
final class Fitness {
  static final String STARTING = "it is starting";

  /** Without a quorum a writer's application starts after this time, on the rows that it has. */
  private static final long QUORUM_WAIT_MILLIS = 5_000;

  /** For so long a primary may fail to capture or apply, as on a full disk. */
  private static final long ERROR_MILLIS = 10_000;

  /** Entries that take a noticeable time to apply. */
  private static final long LAG = 1_000;

  /** For so long a standby may apply nothing although entries wait. */
  private static final long STALL_MILLIS = 2_000;

  private final int self;
  private final Candidacy candidacy;
  private final Replicator replicator;
  private final SqliteReplicaStore store;
  private final RaftNode raft;
  private volatile boolean caughtUp;
  private volatile long startedAt = -1;
  private volatile long pausedUntil;
  private volatile long workedAt = Lease.now();
  private volatile long appliedAt = Lease.now();
  private volatile long applied;

  Fitness(
      int self,
      Candidacy candidacy,
      Replicator replicator,
      SqliteReplicaStore store,
      RaftNode raft) {
    this.self = self;
    this.candidacy = candidacy;
    this.replicator = replicator;
    this.store = store;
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

  /** Whether the file has everything that was committed before this node started. */
  boolean hasCaughtUp() {
    if (!caughtUp && replicator.progress().filter(Progress::ready).isPresent()) {
      caughtUp = true;
    }
    return caughtUp;
  }

  /** Whether an application may use the file, with or without a quorum. */
  boolean isUsable() {
    if (startedAt < 0
        && replicator.progress().isPresent()
        && replicator.snapshotNeeded().isEmpty()) {
      startedAt = Lease.now();
    }
    return startedAt >= 0
        && (hasCaughtUp() || Lease.now() - startedAt > QUORUM_WAIT_MILLIS)
        && store.doubt().isEmpty()
        && !isRollingBack();
  }

  boolean isRollingBack() {
    return replicator.fencing().filter(Fencing::isDue).isPresent();
  }

  boolean needsSnapshot() {
    return replicator.snapshotNeeded().isPresent();
  }

  /** What makes a primary give its lease up. */
  Optional<String> fault() {
    if (replicator.error().isEmpty()) {
      workedAt = Lease.now();
    }
    if (isRollingBack()) {
      return Optional.of("it is rolling back unsent commits");
    } else if (needsSnapshot()) {
      return Optional.of("it needs a snapshot");
    } else if (replicator.failed()
        || store.doubt().isPresent()
        || Lease.now() - workedAt > ERROR_MILLIS) {
      return Optional.of("it does not replicate");
    }
    return raft.shortage().or(raft::handicap);
  }

  /** What makes a primary hand over. */
  Optional<String> ineligibility(Set<Integer> voters) {
    if (candidacy == Candidacy.NEVER) {
      return Optional.of("it runs with --candidate never");
    }
    return voters.isEmpty() || voters.contains(self)
        ? Optional.empty()
        : Optional.of("it does not vote");
  }

  private boolean awaitsPrimary() {
    return replicator.fencing().filter(Fencing::awaitsPrimary).isPresent();
  }

  private Optional<String> delay() {
    if (!hasCaughtUp() && !awaitsPrimary()) {
      return Optional.of(STARTING);
    } else if (Lease.now() < pausedUntil) {
      return Optional.of("it has just stepped down");
    }
    return replicator
        .hold()
        .state()
        .or(replicator.breaker()::state)
        .or(replicator::error)
        .or(this::stall);
  }

  /** Why a standby could not apply its own term, also if it has been elected already. */
  Optional<String> stall() {
    ReplicaState state = replicator.state();
    boolean standby = state.writers().hasPrimary() && state.writers().primary() != self;
    if (!standby || state.position() != applied || replicator.appliedAll() || awaitsPrimary()) {
      applied = state.position();
      appliedAt = Lease.now();
    }
    return Lease.now() - appliedAt > STALL_MILLIS
        ? Optional.of("it applies nothing, as when another process has its write lock")
        : Optional.empty();
  }

  Candidate.Builder candidate(Set<Integer> voters) {
    return Candidate.newBuilder()
        .setObstacle(ineligibility(voters).or(this::fault).or(this::delay).orElse(""))
        .setPreferred(candidacy == Candidacy.PREFERRED)
        .setLagging(
            !awaitsPrimary() && replicator.newestPosition() - replicator.state().position() > LAG);
  }

  /** This node does not stand for election meanwhile. */
  void pause(Duration time) {
    pausedUntil = Lease.now() + time.toMillis();
  }
}
