package dev.marmot.node.cluster.peer;

import dev.marmot.node.cluster.identity.Identities;
import dev.marmot.node.cluster.peer.OddOptions.Heard;
import dev.marmot.node.cluster.peer.OddOptions.Verdict;
import dev.marmot.proto.v1.HelloReply;
import dev.marmot.proto.v1.NodeIdentity;
import dev.marmot.proto.v1.NodeSummary;
import dev.marmot.raft.Failures;
import dev.marmot.raft.LogId;
import dev.marmot.raft.Member;
import dev.marmot.raft.NetworkFaults;
import dev.marmot.raft.NodeId;
import dev.marmot.raft.RaftNode;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.spi.LoggingEventBuilder;

/**
 * Introduces this node to the others again and again: who answers, where they stand, and whether
 * they belong to the same cluster. Thread-safe.
 */
public final class PeerWatch implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(PeerWatch.class);
  private static final Duration EVERY = Duration.ofSeconds(1);
  private static final Duration TIMEOUT = Duration.ofSeconds(2);

  /** When nothing was ordered in so many rounds, those who are well are asked in one of so many. */
  private static final int STILL_ROUNDS = 3;

  /** A restart takes less. */
  private static final Duration AWAY = Duration.ofSeconds(30);

  private final RaftNode raft;
  private final NodeId self;
  private final NodeIdentity identity;

  private final Map<NodeId, Peer> peers = new ConcurrentHashMap<>();

  /** Since when the nodes are away of which no warning was given yet. */
  private final Map<NodeId, Long> awaySince = new ConcurrentHashMap<>();

  /** Whose host names are known not to resolve: said once. */
  private final Set<NodeId> unknown = ConcurrentHashMap.newKeySet();

  private final Map<NodeId, Heard> said = new ConcurrentHashMap<>();
  private final Map<NodeId, String> strangers = new ConcurrentHashMap<>();
  private final PeerRounds rounds;
  private volatile Optional<Events> listener = Optional.empty();

  // Confined to the thread of the rounds.
  private long ordered;
  private long still;

  /** What a node learns about its place among the others. */
  public interface Events {
    /**
     * Another node does not fit to this one.
     *
     * @param ends whether this one is the odd one, and has to end while it starts
     */
    void differs(boolean ends, String why);

    /** The cluster goes on without this node; why. */
    void leftOut(String why);
  }

  public PeerWatch(RaftNode raft, NodeId self, NodeIdentity identity) {
    this.raft = raft;
    this.self = self;
    this.identity = identity;
    this.rounds = new PeerRounds(self, "peers", EVERY);
  }

  /** Begins to ask, and to tell what is learnt. */
  public void start(Events events) {
    listener = Optional.of(events);
    rounds.start(raft::members, others -> round(others, events));
  }

  /** Completes when the members that are up have reported again. */
  public CompletableFuture<Void> refresh() {
    return CompletableFuture.allOf(
        raft.members().stream()
            .filter(member -> isReachable(member.id()))
            .flatMap(member -> listener.map(events -> ask(member, events)).stream())
            .toArray(CompletableFuture<?>[]::new));
  }

  private boolean isReachable(NodeId member) {
    return peer(member).filter(Peer::reachable).isPresent();
  }

  /** Whether a member has last reported that it is drained, and is still up. */
  public boolean isDrained(NodeId node) {
    return node.equals(self)
        ? raft.isDrained()
        : peer(node)
            .filter(Peer::reachable)
            .flatMap(Peer::summary)
            .filter(NodeSummary::getDrained)
            .isPresent();
  }

  private void round(List<Member> others, Events events) {
    long before = ordered;
    ordered = raft.committed(LogId.ORDER);
    still = ordered == before ? still + 1 : 0;
    boolean all = still <= STILL_ROUNDS || still % STILL_ROUNDS == 0;
    for (Member member : others) {
      if (all || !peers.getOrDefault(member.id(), Peer.UNKNOWN).isWell()) {
        var unused = ask(member, events);
      }
    }
  }

  private CompletableFuture<?> ask(Member member, Events events) {
    long sent = System.currentTimeMillis();
    return PeerCalls.hello(raft, member.id(), identity, TIMEOUT)
        .whenComplete(
            (reply, failure) -> {
              if (reply == null) {
                silent(member, reason(failure));
              } else {
                long middle = (sent + System.currentTimeMillis()) / 2;
                heard(member, reply, reply.getNowMillis() - middle, events);
              }
            })
        .exceptionally(noted -> HelloReply.getDefaultInstance());
  }

  private void silent(Member member, String reason) {
    Peer before = peers.getOrDefault(member.id(), Peer.UNKNOWN);
    peers.put(member.id(), before.silent(reason));
    boolean misspelt =
        reason.equals(NetworkFaults.unknownHost(member.host())) && unknown.add(member.id());
    if (misspelt) {
      silent(log.atWarn(), member, reason);
    } else {
      away(member, before, reason);
    }
  }

  private void heard(Member member, HelloReply reply, long clockAhead, Events events) {
    Peer before = peers.getOrDefault(member.id(), Peer.UNKNOWN);
    unknown.remove(member.id());
    awaySince.remove(member.id());
    boolean itself = reply.getIdentity().getNodeId() == member.id().value();
    peers.put(
        member.id(),
        new Peer(
            true,
            reply.getPosition(),
            "",
            itself ? reply.getName() : "",
            member.address(),
            System.nanoTime(),
            clockAhead,
            reply.hasSummary() ? Optional.of(reply.getSummary()) : before.summary()));
    if (!before.reachable()) {
      log.atInfo().addKeyValue("node", member.id()).log("node reachable");
    }
    strangers.remove(member.id());
    said.put(member.id(), new Heard(reply.getIdentity(), reply.getReplicating()));
    Optional<String> without = Identities.leftOut(identity, reply.getIdentity());
    if (without.isPresent()) {
      events.leftOut(without.get());
    } else if (!reply.getRefusal().isEmpty()) {
      verdict().ifPresent(verdict -> events.differs(verdict.ends(), verdict.why()));
    } else if (!itself) {
      String why =
          "waiting for node %d: at %s, its address, node %d answers; give each its own node-id"
              .formatted(member.id().value(), member.address(), reply.getIdentity().getNodeId());
      strangers.put(member.id(), why);
      events.differs(false, why);
    }
  }

  /** A restart is worth a line; a node that stays away is worth a warning. */
  private void away(Member member, Peer before, String reason) {
    long now = System.nanoTime();
    Long since = awaySince.get(member.id());
    if (before.reachable() || before.reason().isEmpty()) {
      awaySince.put(member.id(), now);
      silent(log.atInfo(), member, reason);
    } else if (since != null && now - since > AWAY.toNanos()) {
      awaySince.remove(member.id());
      silent(log.atWarn().addKeyValue("seconds", AWAY.toSeconds()), member, reason);
    }
  }

  private static void silent(LoggingEventBuilder event, Member member, String reason) {
    event
        .addKeyValue("node", member.id())
        .addKeyValue("address", member.address())
        .addKeyValue("reason", reason)
        .log("node unreachable");
  }

  private static String reason(@Nullable Throwable failure) {
    return failure == null ? "no answer" : Failures.reason(failure);
  }

  /** Another node said who it is, perhaps the last that is heard of it. */
  public void introduced(NodeIdentity other) {
    for (Member member : raft.members()) {
      if (member.id().value() == other.getNodeId() && !member.id().equals(self)) {
        said.compute(
            member.id(),
            (node, last) ->
                new Heard(
                    other, last != null && last.replicating() && last.identity().equals(other)));
      }
    }
  }

  /** Who a node said it is, when it last said so; empty when it never did. */
  Optional<NodeIdentity> said(NodeId node) {
    return Optional.ofNullable(said.get(node)).map(Heard::identity);
  }

  private Optional<Verdict> verdict() {
    List<Member> members = raft.members();
    Map<Integer, Heard> heard = new HashMap<>();
    for (Member member : members) {
      Heard last = said.get(member.id());
      if (last != null && !member.id().equals(self)) {
        heard.put(member.id().value(), last);
      }
    }
    return OddOptions.decide(identity, members.size(), heard);
  }

  /** What keeps this node from working with the others; empty when nothing does. */
  public Optional<String> differing() {
    return verdict().map(Verdict::why).or(() -> strangers.values().stream().findFirst());
  }

  /** When a node was heard last; empty when it never was. */
  Optional<LastHeard> lastHeard(NodeId node) {
    return peer(node)
        .filter(peer -> !peer.name().isEmpty())
        .map(
            peer ->
                new LastHeard(
                    peer.name(),
                    peer.address(),
                    Duration.ofNanos(System.nanoTime() - peer.heardNanos())));
  }

  /**
   * When a node was heard last. Immutable.
   *
   * @param name of that life of it
   */
  record LastHeard(String name, String address, Duration ago) {}

  /** By how much a node's clock is ahead of this one's; 0 when it was never heard. */
  public long clockAheadMillis(int node) {
    return peer(new NodeId(node)).map(Peer::clockAheadMillis).orElse(0L);
  }

  /** The same for all other members that it has heard, by their ids. */
  public Map<Integer, Long> clocksAhead() {
    Map<Integer, Long> ahead = new HashMap<>();
    for (Member member : raft.members()) {
      peer(member.id())
          .filter(any -> !member.id().equals(self))
          .ifPresent(it -> ahead.put(member.id().value(), it.clockAheadMillis()));
    }
    return ahead;
  }

  /** What is known of another node; empty when it was never heard of. */
  public Optional<Peer> peer(NodeId node) {
    return Optional.ofNullable(peers.get(node));
  }

  @Override
  public void close() {
    rounds.close();
  }

  /**
   * What is known of another node. Immutable.
   *
   * @param position order log index at which it stood when it last answered, -1 at the start
   * @param reason why it is not reachable; empty when it is, or when nothing is known yet
   * @param name of that life of it; empty when it never answered
   * @param heardNanos when it last answered
   * @param clockAheadMillis how much later it was there then, by its clock
   * @param summary what it last said of itself
   */
  public record Peer(
      boolean reachable,
      long position,
      String reason,
      String name,
      String address,
      long heardNanos,
      long clockAheadMillis,
      Optional<NodeSummary> summary) {
    static final Peer UNKNOWN = new Peer(false, -1, "", "", "", 0, 0, Optional.empty());

    /** For how long it has not answered; 0 when it never did. */
    public long silentMillis() {
      return heardNanos == 0 ? 0 : TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - heardNanos);
    }

    /** Whether it answers, and reports that it replicates. */
    public boolean isReplicating() {
      return reachable && summary.filter(it -> it.getState().equals("REPLICATING")).isPresent();
    }

    /** Whether it replicated when it last answered, and had nothing to send or to complain of. */
    boolean isWell() {
      return reachable
          && summary
              .filter(
                  it ->
                      it.getProblem().isEmpty() && !it.getDrained() && it.getPendingChanges() == 0)
              .isPresent();
    }

    Peer silent(String why) {
      return new Peer(false, position, why, name, address, heardNanos, clockAheadMillis, summary);
    }
  }
}
