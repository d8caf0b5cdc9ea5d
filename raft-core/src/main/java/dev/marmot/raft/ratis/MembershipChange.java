package dev.marmot.raft.ratis;

import dev.marmot.proto.v1.AliveReply;
import dev.marmot.proto.v1.AliveRequest;
import dev.marmot.proto.v1.ConfigureReply;
import dev.marmot.proto.v1.ConfigureRequest;
import dev.marmot.proto.v1.PrepareRequest;
import dev.marmot.proto.v1.RaftState;
import dev.marmot.proto.v1.RemovedNotice;
import dev.marmot.raft.ChangeException;
import dev.marmot.raft.ChangeException.Outcome;
import dev.marmot.raft.Failures;
import dev.marmot.raft.LogId;
import dev.marmot.raft.Member;
import dev.marmot.raft.NodeId;
import dev.marmot.raft.PeerCallException;
import dev.marmot.raft.PeerMethod;
import dev.marmot.raft.ratis.disk.RaftNames;
import dev.marmot.raft.ratis.disk.StateFile;
import dev.marmot.raft.ratis.peer.PeerLink;
import dev.marmot.raft.ratis.peer.Peers;
import dev.marmot.shaded.ratis.protocol.RaftPeerId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Adds nodes to all logs, changes whether they vote, and removes them, one log after the other.
 * Confined to the membership thread, where it waits for other nodes.
 *
 * <p>Each step looks at what is, so a change that broke off in the middle is finished by asking for
 * it again, at any member.
 */
final class MembershipChange {
  private static final Logger logger = LoggerFactory.getLogger(MembershipChange.class);
  private static final Duration CALL = Duration.ofSeconds(10);
  private static final Duration STEP = Duration.ofSeconds(2);
  private static final Duration ALIVE = Duration.ofSeconds(2);

  /** A new member gets a whole copy of the database before it is one. */
  private static final Duration ADD_LIMIT = Duration.ofMinutes(60);

  /** A newcomer that is silent for so long has died; whoever waits is let in. */
  private static final Duration SILENCE = Duration.ofSeconds(20);

  private static final Duration REMOVE_LIMIT = Duration.ofSeconds(60);
  private static final long PAUSE_MILLIS = 200;

  private final NodeId self;
  private final StateFile state;
  private final Members members;
  private final LogCopies copies;
  private final LocalLogs logs;
  private final Leadership leadership;
  private final Peers peers;

  MembershipChange(
      StateFile state, Members members, LogCopies copies, LocalLogs logs, Leadership leadership) {
    this.self = logs.self();
    this.state = state;
    this.members = members;
    this.copies = copies;
    this.logs = logs;
    this.leadership = leadership;
    this.peers = copies.peers();
  }

  void add(Member member, boolean voting) throws InterruptedException {
    String what = "cannot add " + member.id() + " at " + member.address() + ": ";
    peers.introduce(member);
    // Not over the connection that all share: that leads to the former life of this node.
    try (PeerLink direct = peers.direct(member)) {
      add(member, voting, direct, what);
    }
  }

  private void add(Member member, boolean voting, PeerLink direct, String what)
      throws InterruptedException {
    RaftState now = state.state();
    int shards = copies.logs().size() - 1;
    Optional<RaftPeerId> former = members.peer(LogId.ORDER, member.id());
    AliveReply newcomer = prepare(direct, MemberCalls.prepare(shards, now), what);
    RaftPeerId name = RaftPeerId.valueOf(newcomer.getPeer());
    BooleanSupplier answers =
        () -> {
          Optional<RaftPeerId> present = members.peer(LogId.ORDER, member.id());
          if (present.isPresent() && !present.equals(former) && !present.get().equals(name)) {
            throw new IllegalStateException(
                what + "another node has become " + member.id() + " meanwhile, " + present.get());
          }
          return alive(direct::call);
        };
    for (LogId log : copies.logs()) {
      ConfigureRequest request =
          ConfigureRequest.newBuilder()
              .setLog(log.number())
              .setAdd(newcomer.getPeer())
              .setAddress(member.address())
              .setVoting(voting || newcomer.getWitness())
              .setWitness(newcomer.getWitness())
              .build();
      configure(log, request, what, ADD_LIMIT, answers);
      logger
          .atInfo()
          .addKeyValue("log", log)
          .addKeyValue("node", member.id())
          .addKeyValue("name", newcomer.getPeer())
          .addKeyValue("voting", voting)
          .log("member added");
    }
  }

  private AliveReply prepare(PeerLink newcomer, PrepareRequest request, String what)
      throws InterruptedException {
    long deadline = System.nanoTime() + CALL.toNanos();
    while (true) {
      try {
        return MemberCalls.PREPARE.call(newcomer::call, request, CALL).join();
      } catch (CompletionException e) {
        boolean unreachable =
            e.getCause() instanceof PeerCallException call && !call.mayHaveArrived();
        if (!unreachable || System.nanoTime() > deadline) {
          throw new ChangeException(
              Outcome.NOT_NOW, what + Failures.reason(e) + "; is it started to join?", e);
        }
      }
      // It may have been started just now.
      TimeUnit.MILLISECONDS.sleep(PAUSE_MILLIS);
    }
  }

  void remove(NodeId node, boolean force) throws InterruptedException {
    String what = "cannot remove " + node + ": ";
    List<LogId> in = new ArrayList<>();
    for (LogId log : copies.logs()) {
      if (members.peer(log, node).isPresent()) {
        // The order log last: it says who is a member when this breaks off.
        in.add(0, log);
      }
    }
    if (in.isEmpty()) {
      throw new IllegalStateException(what + "it is not a member of the cluster");
    }
    checkRemoval(node, force);
    Optional<Member> address =
        members.all().stream().filter(member -> member.id().equals(node)).findFirst();
    ConfigureRequest.Builder request = ConfigureRequest.newBuilder().setRemove(node.value());
    for (LogId log : in) {
      leadElsewhere(log, node);
      configure(log, request.setLog(log.number()).build(), what, REMOVE_LIMIT, () -> true);
      logger.atInfo().addKeyValue("log", log).addKeyValue("node", node).log("member removed");
    }
    address.ifPresent(this::tell);
    peers.forget(node);
  }

  void checkRemoval(NodeId node, boolean force) throws InterruptedException {
    String what = "cannot remove " + node + ": ";
    checkQuorum(node, false, force, what, "first start or remove those that are down");
  }

  void setVoting(NodeId node, boolean voting) throws InterruptedException {
    String what =
        "cannot %s: ".formatted(voting ? "make " + node + " vote" : "take the vote from " + node);
    Member member =
        members.all().stream()
            .filter(one -> one.id().equals(node))
            .findFirst()
            .orElseThrow(
                () -> new IllegalStateException(what + "it is not a member of the cluster"));
    if (members.witnesses().contains(node)) {
      throw new IllegalStateException(what + "a witness always votes; remove it instead");
    }
    if (voting && !alive(peers.to(node))) {
      throw new ChangeException(Outcome.NOT_NOW, what + "it does not answer; start it first");
    }
    checkQuorum(node, voting, false, what, "start the others first");
    // The order log last: once it shows the new role, all logs have it.
    for (LogId log : copies.logs().stream().sorted(Comparator.reverseOrder()).toList()) {
      RaftPeerId name =
          members
              .peer(log, node)
              .orElseThrow(
                  () ->
                      new ChangeException(
                          Outcome.NOT_NOW, what + "it is still joining; repeat the request later"));
      ConfigureRequest request =
          ConfigureRequest.newBuilder()
              .setLog(log.number())
              .setAdd(name.toString())
              .setAddress(member.address())
              .setVoting(voting)
              .setChangeRole(true)
              .build();
      configure(log, request, what, REMOVE_LIMIT, () -> true);
    }
    logger.atInfo().addKeyValue("node", node).addKeyValue("voting", voting).log("role changed");
  }

  /** If the removed node is up, it need not find out by itself. */
  private void tell(Member member) {
    RemovedNotice notice = RemovedNotice.newBuilder().setBy(self.value()).build();
    // The usual connection is closed as soon as the removal is seen.
    try (PeerLink link = peers.direct(member)) {
      PeerMethod.Callee removed = member.id().equals(self) ? peers.to(self) : link::call;
      MemberCalls.REMOVED.call(removed, notice, ALIVE).join();
    } catch (CompletionException e) {
      logger.atInfo().addKeyValue("node", member.id()).log("removed node does not answer");
    }
  }

  /** They are unknown for the moment in which the order log is opened again. */
  private Set<NodeId> voters(String what) throws InterruptedException {
    long deadline = System.nanoTime() + CALL.toNanos();
    while (System.nanoTime() < deadline) {
      Set<NodeId> voters = members.voters(LogId.ORDER);
      if (!voters.isEmpty()) {
        return voters;
      }
      TimeUnit.MILLISECONDS.sleep(PAUSE_MILLIS); // nothing announces that
    }
    throw new ChangeException(
        Outcome.NOT_NOW,
        what + "the order log is not open on this node; see `marmot status`, and try again");
  }

  private void checkQuorum(NodeId node, boolean voting, boolean force, String what, String remedy)
      throws InterruptedException {
    Set<NodeId> voters = voters(what);
    Set<NodeId> after = new TreeSet<>(voters);
    var unused = voting ? after.add(node) : after.remove(node);
    if (after.isEmpty()) {
      throw new IllegalStateException(
          what + "it is the only voting member; to shut the cluster down, stop the nodes");
    }
    if (members.witnesses().containsAll(after)) {
      throw new IllegalStateException(
          what + "only witnesses would vote; make another member with a database vote first");
    }
    Set<NodeId> up = new TreeSet<>();
    for (NodeId voter : voters) {
      if (alive(peers.to(voter))) {
        up.add(voter);
      }
    }
    if (up.size() <= voters.size() / 2) {
      throw new ChangeException(
          Outcome.NOT_NOW,
          what
              + "only %d of %d voting members are up (%s), and members cannot change without a quorum; start the others, or if they are lost for good, stop one that is left and run `marmot recover --force-new-cluster` on its file"
                  .formatted(up.size(), voters.size(), up));
    }
    after.stream()
        .filter(added -> !voters.contains(added))
        .forEach(up::add); // it has just answered
    up.retainAll(after);
    if (!force && up.size() <= after.size() / 2) {
      throw new ChangeException(
          Outcome.NOT_NOW,
          what
              + ("only %d of the %d voting members that remain are up (%s), so the cluster would"
                      + " lose its quorum; %s")
                  .formatted(up.size(), after.size(), up, remedy));
    }
  }

  private static boolean alive(PeerMethod.Callee node) {
    try {
      var unused = MemberCalls.ALIVE.call(node, AliveRequest.getDefaultInstance(), ALIVE).join();
      return true;
    } catch (CompletionException e) {
      return false;
    }
  }

  /** A leader that removes itself leaves its log without one for a while. */
  private void leadElsewhere(LogId log, NodeId node) {
    for (NodeId to : members.votingServers(log)) {
      if (logs.leader(log).filter(node::equals).isEmpty()) {
        return;
      }
      if (!to.equals(node) && alive(peers.to(to))) {
        try {
          leadership.transfer(log, to).join();
          return;
        } catch (CompletionException e) {
          logger
              .atInfo()
              .addKeyValue("log", log)
              .addKeyValue("reason", Failures.reason(e))
              .log("leader not moved before its removal");
        }
      }
    }
  }

  private void configure(
      LogId log, ConfigureRequest request, String what, Duration limit, BooleanSupplier newcomer)
      throws InterruptedException {
    long deadline = System.nanoTime() + limit.toNanos();
    long heard = System.nanoTime();
    String last = "it has no leader now";
    boolean asked = false;
    while (System.nanoTime() < deadline) {
      if (request.getChangeRole() && !request.getVoting()) {
        RaftNames.node(RaftPeerId.valueOf(request.getAdd()))
            .ifPresent(node -> leadElsewhere(log, node));
      }
      Optional<NodeId> leader = logs.leader(log);
      if (leader.isPresent()) {
        try {
          asked = true;
          ConfigureReply done =
              MemberCalls.CONFIGURE.call(peers.to(leader.get()), request, STEP).join();
          if (!done.getError().isEmpty()) {
            throw new IllegalStateException(
                what + log + " refuses: " + done.getError() + "; repeat the request");
          }
          if (done.getRetry().isEmpty()) {
            return;
          }
          last = done.getRetry();
        } catch (CompletionException e) {
          last = Failures.reason(e);
        }
      }
      if (newcomer.getAsBoolean()) {
        heard = System.nanoTime();
      } else if (System.nanoTime() - heard > SILENCE.toNanos()) {
        throw new ChangeException(
            Outcome.UNKNOWN,
            what + "it does not answer any more; start it, then repeat the request");
      }
      TimeUnit.MILLISECONDS.sleep(PAUSE_MILLIS);
    }
    throw new ChangeException(
        asked ? Outcome.UNKNOWN : Outcome.NOT_NOW,
        what
            + "%s did not change within %d s: %s; repeat the request"
                .formatted(log, limit.toSeconds(), last));
  }
}
