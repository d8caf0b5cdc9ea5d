package dev.marmot.node.failover.primary;

import dev.marmot.node.control.ControlException;
import dev.marmot.node.control.ControlException.Kind;
import dev.marmot.node.replication.lease.Lease;
import dev.marmot.proto.v1.Candidate;
import dev.marmot.proto.v1.PrimaryOrder;
import dev.marmot.proto.v1.PrimaryOrderReply;
import dev.marmot.proto.v1.WriterChoice;
import dev.marmot.raft.Failures;
import dev.marmot.raft.NodeId;
import dev.marmot.raft.RaftNode;
import dev.marmot.sqlite.WriterTerm;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.SortedMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Changes which nodes may write. It runs on the primary, or on the node that becomes it. Its
 * methods block; one runs at a time.
 */
final class WriterSwitch {
  private static final Logger log = LoggerFactory.getLogger(WriterSwitch.class);
  private static final long PROPOSE_AGAIN_MILLIS = 500;
  private static final Duration RESUME = Duration.ofSeconds(5);

  private final RoleKeeper role;
  private final Handover handover;
  private final RaftNode raft;

  WriterSwitch(RoleKeeper role, Handover handover, RaftNode raft) {
    this.role = role;
    this.handover = handover;
    this.raft = raft;
  }

  static boolean isInForce(WriterChoice choice, WriterTerm term) {
    return term.hasPrimary() == choice.getOnePrimary()
        && term.standbyWrites() == choice.getStandbyWrites();
  }

  /** Returns the warnings of the nodes that have stopped their applications. */
  List<String> to(WriterChoice choice) {
    WriterTerm term = role.term();
    if (isInForce(choice, term)) {
      return new ArrayList<>();
    } else if (term.hasPrimary() && term.primary() != role.self) {
      throw Handover.unavailable("node %d is not the primary any more".formatted(role.self));
    }
    List<Integer> stopping =
        choice.getOnePrimary() && !choice.getStandbyWrites()
            ? others(choice.getForce())
            : List.of();
    // Its unsent rows have keys from no block and do not merge, so they would replace others' rows.
    boolean stopsItself = term.hasPrimary() && !choice.getOnePrimary() && !choice.getForce();
    boolean done = false;
    List<String> warnings = new ArrayList<>();
    try {
      role.election.bid(true);
      Handover.await(
          () -> role.lease.usable() > 0 || role.term().number() != term.number(),
          "no majority grants the lease");
      if (!stopping.isEmpty()) {
        List<PrimaryOrderReply> replies = stop(stopping, term);
        replies.forEach(reply -> warnings.addAll(reply.getWarningsList()));
        // A single writer sends whole rows, which would displace the rows that they conflict with.
        handover.merge(replies.stream().mapToLong(PrimaryOrderReply::getPosition).max().orElse(0));
      }
      if (stopsItself) {
        warnings.addAll(handover.stopWrites());
      }
      begin(term, choice);
      done = true;
      return warnings;
    } finally {
      role.election.bid(false);
      if (stopsItself) {
        role.resume();
      }
      if (!done) {
        // A node that misses this resumes when it next asks.
        stopping.forEach(
            node -> {
              var unused =
                  order(node, PrimaryOrder.newBuilder().setResumeWrites(true).build(), RESUME);
            });
      }
    }
  }

  /**
   * Runs on a node that has stopped its writes. A switch has failed when every member has caught
   * up, and none makes one or knows a newer term.
   */
  void resumeIfAbandoned() {
    long term = role.term().number();
    if (role.isStoppedForSwitch()
        && role.replica.hasCaughtUp()
        && handover.survey().join().values().stream()
            .allMatch(it -> it.hasSwitching() && !it.getSwitching() && it.getTerm() <= term)) {
      log.atInfo().log("accepting writes again: the switch to a primary was abandoned");
      role.resume();
    }
  }

  /** The nodes that have to send their last commits first. */
  private List<Integer> others(boolean force) {
    SortedMap<Integer, Candidate> all = handover.survey().join();
    all.remove(role.self);
    List<Integer> away =
        all.keySet().stream()
            .filter(
                node ->
                    Objects.requireNonNull(all.get(node))
                        .getObstacle()
                        .equals(Handover.UNREACHABLE))
            .toList();
    if (!away.isEmpty() && !force) {
      throw new ControlException(
          Kind.UNAVAILABLE,
          "cannot switch to a primary: node %d does not answer, and its unsent commits would be rolled back; start it, or accept that with --force"
              .formatted(away.get(0)));
    }
    return all.keySet().stream().filter(node -> !away.contains(node)).toList();
  }

  /** Each reply has a position that its node's commits precede. */
  private List<PrimaryOrderReply> stop(List<Integer> nodes, WriterTerm term) {
    PrimaryOrder stop = PrimaryOrder.newBuilder().setStopWrites(term.number()).build();
    List<CompletableFuture<PrimaryOrderReply>> replies =
        nodes.stream().map(node -> order(node, stop, Handover.LONGEST)).toList();
    Handover.get(
        CompletableFuture.allOf(replies.toArray(CompletableFuture<?>[]::new)),
        Handover.LONGEST,
        "another node cannot end its writes");
    return replies.stream().map(CompletableFuture::join).toList();
  }

  /** Has a node take a step, and fails as that step does. */
  CompletableFuture<PrimaryOrderReply> order(int node, PrimaryOrder order, Duration limit) {
    return LeaseCalls.ORDER
        .call(raft.to(new NodeId(node)), order, limit)
        .handle(
            (reply, failure) -> {
              if (failure != null) {
                throw new ControlException(
                    Kind.UNKNOWN_OUTCOME,
                    "cannot confirm the change of the primary: node %d does not answer (%s); see `marmot primary`"
                        .formatted(node, Failures.reason(failure)),
                    failure);
              } else if (!reply.getError().isEmpty()) {
                throw new ControlException(Kind.valueOf(reply.getKind()), reply.getError());
              }
              return reply;
            });
  }

  private void begin(WriterTerm term, WriterChoice choice) {
    AtomicLong proposeAt = new AtomicLong();
    handover.awaitApplied(
        () -> {
          if (Lease.now() >= proposeAt.get()) {
            proposeAt.set(Lease.now() + PROPOSE_AGAIN_MILLIS);
            role.election.propose(
                term, choice.getOnePrimary() ? role.self : 0, choice.getStandbyWrites());
          }
          return role.term().number() != term.number();
        },
        "the order log has not committed the term");
    if (!isInForce(choice, role.term())) {
      throw Handover.unavailable("another term came first");
    }
  }
}
