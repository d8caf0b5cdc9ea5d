package dev.marmot.node.simulation.cluster;

import com.google.protobuf.ByteString;
import dev.marmot.node.replication.lease.Election;
import dev.marmot.node.replication.lease.Electorate;
import dev.marmot.node.replication.lease.Lease;
import dev.marmot.node.replication.lease.LeaseRule;
import dev.marmot.node.replication.lease.LeaseVoter;
import dev.marmot.node.simulation.SimulatedRaft;
import dev.marmot.node.simulation.oracle.Round;
import dev.marmot.node.simulation.oracle.RunLog;
import dev.marmot.proto.v1.Candidate;
import dev.marmot.proto.v1.LeaseRelease;
import dev.marmot.proto.v1.LeaseReply;
import dev.marmot.proto.v1.LeaseRequest;
import dev.marmot.sqlite.WriterTerm;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeoutException;
import java.util.random.RandomGenerator;

/**
 * Runs the production lease and election on the servers for one round, over links that delay and
 * reorder, and that are cut in one direction. Fails when two nodes hold the lease.
 */
final class Elections {
  /** Short, so that leases expire within a round. */
  private static final Duration LEASE = Duration.ofMillis(600);

  private static final long TICK_MILLIS = 20;

  private final List<SqliteServer> servers;
  private final SimulatedRaft raft;
  private final Round round;
  private final RandomGenerator random;
  private final RunLog log;
  private final Set<LeaseRule> leftOut;
  private final Map<Integer, Member> members = new TreeMap<>();
  private final List<Runnable> messages = new ArrayList<>();
  private final Set<List<Integer>> cut = new HashSet<>();
  private long now;
  private long ticked;
  private long newestTerm;

  Elections(
      List<SqliteServer> servers,
      SimulatedRaft raft,
      Round round,
      RandomGenerator random,
      RunLog log,
      Set<LeaseRule> leftOut) {
    this.servers = servers;
    this.raft = raft;
    this.round = round;
    this.random = random;
    this.log = log;
    this.leftOut = leftOut;
  }

  /** Cuts a node's messages to some of the others, and repairs the rest. */
  void cutLinks(SqliteServer from) {
    cut.removeIf(link -> link.get(0) == from.id);
    servers.stream()
        .filter(to -> to != from && random.nextInt(4) > 0)
        .forEach(to -> cut.add(List.of(from.id, to.id)));
  }

  void heal() {
    cut.clear();
  }

  /** Whether the primary of this term holds the lease, if there is one. */
  boolean isServed(WriterTerm term) {
    Member primary = members.get(term.primary());
    return !term.hasPrimary() || (primary != null && primary.lease.usable() > 0);
  }

  void advance(Duration time) {
    long end = now + time.toMillis();
    while (ticked + TICK_MILLIS <= end) {
      ticked += TICK_MILLIS;
      now = ticked;
      tick();
    }
    now = end;
  }

  private void tick() {
    members.values().removeIf(it -> !it.isAlive());
    for (SqliteServer server : servers) {
      if (server.isUp()) {
        members.computeIfAbsent(server.id, id -> new Member(server)).step();
      }
    }
    for (int i = 2 * messages.size(); i > 0 && !messages.isEmpty(); i--) {
      messages.remove(random.nextInt(messages.size())).run();
    }
    List<Integer> holders =
        members.values().stream()
            .filter(it -> it.lease.left() > 0)
            .map(it -> it.server.id)
            .toList();
    if (holders.size() > 1) {
      throw new AssertionError("nodes " + holders + " hold the lease at once");
    }
  }

  /** One process of a server. */
  private final class Member implements Electorate {
    private final SqliteServer server;
    private final SqliteProcess process;
    private final LeaseVoter voter;
    private final Lease lease;
    private final Election election;

    Member(SqliteServer server) {
      this.server = server;
      process = server.process();
      voter = new LeaseVoter(LEASE, this::term, () -> now, leftOut);
      lease = new Lease(server.id, random.nextLong(), LEASE, () -> now, leftOut);
      election = new Election(server.id, this, voter, lease, random, () -> {});
    }

    @SuppressWarnings("ReferenceEquality")
    boolean isAlive() {
      return server.isUp() && server.process() == process;
    }

    private WriterTerm term() {
      return process.applier.state().writers();
    }

    /** The logs of a simulation keep nothing for a node that lags, so one entry is a lag. */
    private Candidate candidate() {
      boolean waits = process.applier.fencing().awaitsPrimary();
      boolean fit =
          process.snapshotNeeded().isEmpty()
              && !process.applier.fencing().isSuspected()
              && (waits || process.isReady());
      return Candidate.newBuilder()
          .setObstacle(fit ? "" : "it is not ready")
          .setLagging(!waits && process.position() < raft.position())
          .build();
    }

    void step() {
      boolean sound = process.snapshotNeeded().isEmpty();
      var unused =
          election.step(
              new Election.Situation(term(), Set.copyOf(members()), candidate(), sound), now);
    }

    @Override
    public List<Integer> members() {
      return servers.stream().map(it -> it.id).toList();
    }

    private boolean reaches(Member other) {
      return isAlive()
          && other.isAlive()
          && (server.id == other.server.id
              || (server.isReachable()
                  && other.server.isReachable()
                  && !cut.contains(List.of(server.id, other.server.id))));
    }

    @Override
    public CompletionStage<LeaseReply> ask(int member, LeaseRequest request) {
      CompletableFuture<LeaseReply> reply = new CompletableFuture<>();
      messages.add(
          () -> {
            Member asked = members.get(member);
            if (asked == null || !reaches(asked)) {
              reply.completeExceptionally(new TimeoutException());
              return;
            }
            LeaseReply answer = asked.voter.ask(request).setCandidate(asked.candidate()).build();
            messages.add(
                () -> {
                  if (asked.reaches(this)) {
                    reply.complete(answer);
                  } else {
                    reply.completeExceptionally(new TimeoutException());
                  }
                });
          });
      return reply;
    }

    @Override
    public void release(int member, LeaseRelease release) {
      messages.add(
          () -> {
            Member told = members.get(member);
            if (told != null && reaches(told)) {
              told.voter.release(release);
            }
          });
    }

    @Override
    public void propose(ByteString entry) {
      if (term().number() >= newestTerm) {
        newestTerm = term().number() + 1;
        log.count("elections", 1);
      }
      server.note("stands for term " + (term().number() + 1));
      round.fenced(term().primary());
      round.primary(server.id);
      raft.propose(entry);
    }
  }
}
