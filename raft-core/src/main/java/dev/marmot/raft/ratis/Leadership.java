package dev.marmot.raft.ratis;

import com.google.protobuf.Empty;
import dev.marmot.proto.v1.AliveReply;
import dev.marmot.proto.v1.AliveRequest;
import dev.marmot.proto.v1.TransferReply;
import dev.marmot.proto.v1.TransferRequest;
import dev.marmot.raft.ChangeException;
import dev.marmot.raft.ChangeException.Outcome;
import dev.marmot.raft.Failures;
import dev.marmot.raft.JobThread;
import dev.marmot.raft.LogId;
import dev.marmot.raft.Member;
import dev.marmot.raft.NodeId;
import dev.marmot.raft.PeerCallException;
import dev.marmot.raft.PeerCallException.Arrival;
import dev.marmot.raft.PeerHandler;
import dev.marmot.raft.PeerMethod;
import dev.marmot.raft.ratis.peer.Peers;
import dev.marmot.raft.shard.LeaderBalancer;
import dev.marmot.raft.shard.Move;
import java.time.Duration;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Moves leaders: by request, and evenly by itself. Thread-safe; balances on the timer thread. */
final class Leadership {
  private static final PeerMethod<TransferRequest, TransferReply> TRANSFER =
      new PeerMethod<>("transfer", TransferRequest.parser(), TransferReply.parser());
  private static final PeerMethod<TransferRequest, Empty> PIN =
      new PeerMethod<>("pin", TransferRequest.parser(), Empty.parser());
  private static final PeerMethod<Empty, Empty> DRAIN =
      new PeerMethod<>("drain", Empty.parser(), Empty.parser());
  private static final PeerMethod<Empty, Empty> REBALANCE =
      new PeerMethod<>("rebalance", Empty.parser(), Empty.parser());
  private static final Empty EMPTY = Empty.getDefaultInstance();

  private static final Logger log = LoggerFactory.getLogger(Leadership.class);
  private static final Duration CALL_TIMEOUT = Duration.ofSeconds(5);
  private static final Duration SETTLE = Duration.ofSeconds(2);
  private static final Duration ASK_TARGET = Duration.ofSeconds(2);
  private static final Duration TICK = Duration.ofMillis(250);
  private static final Duration CALM_TICK = Duration.ofSeconds(1);

  /** In ticks: how often members are asked whether they may lead. */
  private static final int ASK_EVERY = 4;

  /** The round trip up to which a leader moves no farther from the majority than it was. */
  private static final long NEAR_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

  private final NodeId self;
  private final Members members;
  private final LogCopies copies;
  private final LocalLogs logs;
  private final Peers peers;
  private final ScheduledExecutorService timer;
  private final LeaderBalancer balancer;
  private final LeadershipGate gate;

  /** Where the operator moved leaders; all members know. */
  private final Map<LogId, NodeId> pins = new ConcurrentHashMap<>();

  /** Who said lately whether it may lead. */
  private final Map<NodeId, Boolean> able = new ConcurrentHashMap<>();

  /** Who has answered that quickly at least once; a slow answer may come from load. */
  private final Set<NodeId> near = ConcurrentHashMap.newKeySet();

  private volatile Optional<NodeId> preferred = Optional.empty();

  // Confined to the timer thread, like the balancer.
  private boolean leading;
  private boolean moving;
  private int ticks;
  private volatile boolean settled;

  Leadership(
      Members members,
      LogCopies copies,
      LocalLogs logs,
      LeadershipGate gate,
      ScheduledExecutorService timer) {
    this.self = logs.self();
    this.members = members;
    this.copies = copies;
    this.logs = logs;
    this.peers = copies.peers();
    this.gate = gate;
    this.timer = timer;
    this.balancer = new LeaderBalancer(SETTLE);
  }

  void start() {
    JobThread.repeat(
        timer, "balancing leaders", TICK, () -> leading && !settled ? TICK : CALM_TICK, this::tick);
  }

  Map<String, PeerHandler> handlers() {
    return Map.ofEntries(
        TRANSFER.by(this::handle),
        PIN.atOnce(this::pin),
        DRAIN.by(
            request ->
                new Draining(members, copies, logs, gate, timer).run().thenApply(done -> EMPTY)),
        REBALANCE.by(request -> unpinned()));
  }

  void prefer(Optional<NodeId> node) {
    preferred = node;
  }

  /** By the operator: it stays there. */
  CompletableFuture<Void> transfer(LogId shard, NodeId to) {
    return MemberCalls.ALIVE
        .call(peers.to(to), AliveRequest.getDefaultInstance(), ASK_TARGET)
        .handle((target, silent) -> refusal(to, target, silent))
        .thenCompose(
            refusal ->
                refusal
                    .map(
                        why ->
                            CompletableFuture.<Void>failedFuture(
                                new ChangeException(Outcome.NOT_NOW, cannotMove(shard, to) + why)))
                    .orElseGet(() -> move(shard, to)))
        .thenRun(() -> pinEverywhere(shard, to));
  }

  /** A transfer that cannot succeed would keep its log from committing until it times out. */
  private Optional<String> refusal(
      NodeId to, @Nullable AliveReply target, @Nullable Throwable silent) {
    if (silent != null && members.voters(LogId.ORDER).contains(to)) {
      return Optional.of(
          "%s does not answer: %s; start it, or choose another node"
              .formatted(to, Failures.reason(silent)));
    }
    return target != null && target.getDrained()
        ? Optional.of(
            "it is drained; run `marmot rebalance`, which ends all drains and moves, or choose another node")
        : Optional.empty();
  }

  private void pinEverywhere(LogId log, NodeId to) {
    pins.put(log, to);
    TransferRequest pin = request(log, to);
    for (Member member : members.all()) {
      // Whoever is down now forgets pins anyway.
      var unused = PIN.call(peers.to(member.id()), pin, CALL_TIMEOUT);
    }
  }

  private static TransferRequest request(LogId log, NodeId to) {
    return TransferRequest.newBuilder().setLog(log.number()).setTo(to.value()).build();
  }

  private Empty pin(TransferRequest request) {
    pins.put(new LogId(request.getLog()), new NodeId(request.getTo()));
    return EMPTY;
  }

  CompletableFuture<Void> drain(NodeId node) {
    return DRAIN
        .call(peers.to(node), EMPTY, Draining.LIMIT.plusSeconds(5))
        .handle(
            (reply, failure) -> {
              if (failure != null) {
                throw undrained(node, Failures.root(failure));
              }
              return null;
            });
  }

  private static RuntimeException undrained(NodeId node, Throwable failure) {
    if (failure instanceof PeerCallException call) {
      return call.arrival() == Arrival.REFUSED
          ? new ChangeException(Outcome.NOT_NOW, call.reason(), call)
          : Changes.unanswered("cannot drain " + node + ": it does not answer: ", call);
    }
    return failure instanceof RuntimeException known ? known : new CompletionException(failure);
  }

  /** Tells everybody that is up. Waits. */
  void rebalance() {
    for (Member member : members.all()) {
      try {
        REBALANCE.call(peers.to(member.id()), EMPTY, CALL_TIMEOUT).join();
      } catch (CompletionException e) {
        log.atInfo()
            .addKeyValue("node", member.id())
            .addKeyValue("cause", e.getMessage())
            .log("rebalance request not delivered");
      }
    }
  }

  private CompletableFuture<Empty> unpinned() {
    pins.clear();
    gate.endDrain();
    return CompletableFuture.supplyAsync(
        () -> {
          balancer.request(System.nanoTime());
          settled = false;
          return EMPTY;
        },
        timer);
  }

  private CompletableFuture<Void> move(LogId shard, NodeId to) {
    if (members.all().stream().noneMatch(member -> member.id().equals(to))) {
      return CompletableFuture.failedFuture(
          new IllegalStateException(
              cannotMove(shard, to)
                  + to
                  + " is not a member; see `marmot status` for the members"));
    }
    if (members.witnesses().contains(to) || members.listeners(shard).contains(to)) {
      return CompletableFuture.failedFuture(
          new IllegalStateException(
              cannotMove(shard, to)
                  + "it is a witness or does not vote; choose a voting member with a database"));
    }
    NodeId leader = logs.leader(shard).orElse(null);
    if (leader == null) {
      return CompletableFuture.failedFuture(
          new ChangeException(
              Outcome.NOT_NOW,
              cannotMove(shard, to)
                  + "it has no leader now, and only a majority of the voting members can elect one; see `marmot status`"));
    }
    return leader.equals(self)
        ? logs.transfer(shard, to).thenCompose(error -> answered(shard, to, error))
        : askLeader(leader, shard, to);
  }

  private CompletableFuture<Void> askLeader(NodeId leader, LogId shard, NodeId to) {
    return TRANSFER
        .call(peers.to(leader), request(shard, to), CALL_TIMEOUT)
        .handle(
            (reply, failure) -> {
              if (failure != null) {
                throw Changes.unanswered(
                    cannotMove(shard, to) + "its leader %s does not answer: ".formatted(leader),
                    Failures.root(failure));
              }
              return reply.getError();
            })
        .thenCompose(error -> answered(shard, to, error.isEmpty() ? null : error));
  }

  /** The leader says that it has stayed where it was. */
  private static CompletableFuture<Void> answered(LogId shard, NodeId to, @Nullable String error) {
    return error == null
        ? CompletableFuture.completedFuture(null)
        : CompletableFuture.failedFuture(
            new ChangeException(
                Outcome.NOT_NOW,
                cannotMove(shard, to)
                    + (error.contains("TIMED_OUT") ? to + " did not take over in time" : error)
                    + "; check with `marmot top` that %s is up and REPLICATING, and try again"
                        .formatted(to)));
  }

  private static String cannotMove(LogId shard, NodeId to) {
    return "cannot move the leader of " + shard + " to " + to + ": ";
  }

  private CompletableFuture<TransferReply> handle(TransferRequest request) {
    return logs.transfer(new LogId(request.getLog()), new NodeId(request.getTo()))
        .thenApply(
            error -> TransferReply.newBuilder().setError(error == null ? "" : error).build());
  }

  private void tick() {
    leading = logs.leads(LogId.ORDER);
    if (!leading) {
      balancer.notLeading();
      able.clear();
      near.clear();
    } else {
      balance();
    }
    settled = !moving && balancer.atRest();
  }

  private void balance() {
    Set<NodeId> live = liveVoters();
    if (!moving && able.keySet().containsAll(live)) {
      List<Move> moves = balancer.decide(System.nanoTime(), view(live));
      if (!moves.isEmpty()) {
        log.atInfo().addKeyValue("moves", moves.size()).log("spreading leaders");
        moving = true;
        next(moves.iterator());
      }
    }
    // Last, so that the balancer has seen each answer before the next one replaces it.
    if (settled || ticks++ % ASK_EVERY == 0) {
      members.voters(LogId.ORDER).forEach(this::askWhetherAble);
    }
  }

  private void askWhetherAble(NodeId node) {
    long asked = System.nanoTime();
    var unused =
        MemberCalls.ALIVE
            .call(peers.to(node), AliveRequest.getDefaultInstance(), CALL_TIMEOUT)
            .whenComplete(
                (reply, failure) -> {
                  if (reply != null && System.nanoTime() - asked < NEAR_NANOS) {
                    near.add(node);
                  }
                  able.put(node, reply != null && reply.getMayLead() && reply.getMember());
                });
  }

  private Set<NodeId> liveVoters() {
    Set<NodeId> live = logs.live(LogId.ORDER);
    live.retainAll(members.voters(LogId.ORDER));
    return live;
  }

  private LeaderBalancer.View view(Set<NodeId> live) {
    Map<LogId, NodeId> leaders = new HashMap<>();
    List<LogId> logIds = copies.logs();
    for (LogId shard : logIds) {
      logs.leader(shard).ifPresent(leader -> leaders.put(shard, leader));
    }
    // A pin ends with the node that it is on.
    pins.values().removeIf(node -> !live.contains(node));
    live.removeIf(node -> !able.getOrDefault(node, false));
    return new LeaderBalancer.View(
        logs.otherLeader(LogId.ORDER),
        logIds.size(),
        leaders,
        live,
        pins.keySet(),
        preferred.filter(node -> node.equals(self) || near.contains(node)));
  }

  /** This node leads the order log, and no leader will move until the live nodes change. */
  boolean settled() {
    return settled;
  }

  /** One after the other: a burst of elections would disturb more than it saves. */
  private void next(Iterator<Move> moves) {
    if (!moves.hasNext()) {
      moving = false;
      return;
    }
    Move move = moves.next();
    if (pins.containsKey(move.log())) {
      next(moves);
      return;
    }
    var unused =
        move(move.log(), move.to())
            .whenCompleteAsync(
                (moved, failure) -> {
                  if (failure != null) {
                    // Nobody has to act: the next look tries again, or finds another node.
                    log.atInfo()
                        .addKeyValue("log", move.log())
                        .addKeyValue("to", move.to())
                        .addKeyValue("cause", Failures.root(failure).getMessage())
                        .log("leader not moved");
                    balancer.moveFailed(System.nanoTime());
                  }
                  next(moves);
                },
                timer);
  }
}
