package dev.marmot.node.failover.primary;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.marmot.node.common.replica.WritableReplica;
import dev.marmot.node.common.replica.WriteFence;
import dev.marmot.node.config.ElectionConfig;
import dev.marmot.node.config.NodeConfig;
import dev.marmot.node.failover.primary.WriteAccess.View;
import dev.marmot.node.replication.Loop;
import dev.marmot.node.replication.lease.Election;
import dev.marmot.node.replication.lease.Lease;
import dev.marmot.node.replication.lease.LeaseVoter;
import dev.marmot.proto.v1.Candidate;
import dev.marmot.raft.NodeId;
import dev.marmot.raft.RaftNode;
import dev.marmot.sqlite.WriterTerm;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Turns term, lease and the state of the file into this node's role, and keeps the file's trigger
 * in step. Thread-safe; works on a thread of its own.
 */
final class RoleKeeper implements AutoCloseable {
  static final String STOPPING = "it is stopping";

  private static final Logger log = LoggerFactory.getLogger(RoleKeeper.class);
  private static final String HANDING_OVER = "is handing over; see marmot primary";
  private static final long STARTING_MILLIS = 50;
  private static final long STANDBY_MILLIS = 250;
  private static final long CALM_MILLIS = 1_000;

  final int self;
  final Lease lease;
  final Election election;
  final FileGate gate;
  final Fitness fitness;
  final WritableReplica replica;

  private final ElectionConfig config;
  private final RaftNode raft;
  private final LeaseVoter voter;
  private final WriteFence fence;
  private final Loop loop;
  private final SoleWriter soleWriter = new SoleWriter();
  private final List<Runnable> listeners = new CopyOnWriteArrayList<>();
  private volatile Consumer<Election.Situation> onStep = situation -> {};
  private volatile View view = new View(WriterRole.STANDBY, Optional.empty(), 0, false, false);
  private volatile Candidate candidate =
      Candidate.newBuilder().setObstacle(Fitness.STARTING).build();
  private volatile Release release = Release.NONE;
  private volatile boolean leaving;
  private volatile boolean stopped;

  /** Whether another node could take over from this one. */
  private volatile boolean replaceable;

  private volatile Supplier<Optional<String>> applicationObstacle = Optional::empty;

  /** A primary's file refuses writes from then on, unless its lease is renewed. */
  @GuardedBy("this")
  private long writableUntil;

  /** This node gives up its writes in a term, until a time. */
  private record Release(long term, long until, boolean closes) {
    static final Release NONE = new Release(-1, 0, false);

    boolean holds(WriterTerm now) {
      return term == now.number() && Lease.now() < until;
    }
  }

  RoleKeeper(
      NodeConfig node, WritableReplica replica, RaftNode raft, LeaseVoter voter, WriteFence fence) {
    this.self = node.self().value();
    this.config = node.availability().election();
    this.replica = replica;
    this.raft = raft;
    this.voter = voter;
    this.fence = fence;
    this.loop = new Loop(node.self() + "-primary", this::step);
    this.lease = new Lease(self, config.lease());
    this.election =
        new Election(
            self, new RaftElectorate(raft, config.lease()), voter, lease, new Random(), loop::wake);
    this.gate = new FileGate(replica, loop::wake);
    this.fitness = new Fitness(self, config.candidacy(), replica, raft);
  }

  /**
   * @param watcher sees each step, and must not block
   */
  void start(Consumer<Election.Situation> watcher) {
    if (term().primary() != self && replica.refusal().equals(refuse(HANDING_OVER))) {
      release = new Release(term().number(), Lease.now() + Handover.LONGEST.toMillis(), true);
    }
    synchronized (this) {
      writableUntil = Lease.now() + (fitness.isReplaceable(fitness.voters()) ? 0 : lease.length());
    }
    onStep = watcher;
    replica.onTerm(loop::wake);
    voter.onNews(loop::wake);
    loop.start();
  }

  WriterTerm term() {
    return replica.term();
  }

  private long step() {
    WriterTerm term = term();

    raft.preferLeader(view.primary().or(() -> soleWriter.look(Lease.now(), replica.applied())));
    Set<Integer> voters = fitness.voters();
    replaceable = fitness.isReplaceable(voters);
    boolean sound = fitness.fault().or(replica::stall).isEmpty();
    Candidate.Builder own = fitness.candidate(voters);
    own.setObstacle(obstacle(own.getObstacle()));
    Election.Situation situation = new Election.Situation(term, voters, own.build(), sound);
    long now = Lease.now();
    long next = election.step(situation, now);
    keepFence();
    refresh();
    long shown = gate.written().isDone() ? term.number() : candidate.getTerm();
    candidate =
        own.setServing(view.serving() && view.role() == WriterRole.PRIMARY).setTerm(shown).build();
    onStep.accept(situation);
    long pause = view.role() == WriterRole.WRITER ? CALM_MILLIS : STANDBY_MILLIS;
    pause = view.readable() ? pause : STARTING_MILLIS;
    long usable = lease.usable();
    return Math.max(1, Math.min(Math.min(pause, next - now), usable > 0 ? usable : pause));
  }

  /**
   * The fence needs the last quarter of the lease to act. It leaves a file alone in which this node
   * fails to set the trigger, because that may not be this node's file any more.
   */
  private void keepFence() {
    long usable = lease.usable();
    boolean needless =
        !isReplaceablePrimary()
            || gate.written().isCompletedExceptionally()
            || (usable == 0 && gate.isClosed());
    if (needless ? fence.cancel() : usable > 0 && fence.postpone(Duration.ofMillis(usable))) {
      gate.doubt();
    }
  }

  private boolean isReplaceablePrimary() {
    return replaceable && (term().primary() == self || voter.known().primary() == self);
  }

  void standsUnless(Supplier<Optional<String>> obstacle) {
    applicationObstacle = obstacle;
  }

  /** A cluster needs its first primary even if no node can run the application. */
  private String obstacle(String unfit) {
    if (leaving) {
      return STOPPING;
    }
    return unfit.isEmpty() && term().hasPrimary() ? applicationObstacle.get().orElse("") : unfit;
  }

  private synchronized void refresh() {
    WriterTerm term = term();
    LeaseVoter.Known known = voter.known();
    boolean current = known.term() == term.number();
    WriterRole role;
    if (known.primary() != 0) {
      role = current && known.primary() == self ? WriterRole.PRIMARY : WriterRole.STANDBY;
    } else {
      role = known.term() == 0 && config.onePrimary() ? WriterRole.STANDBY : WriterRole.WRITER;
    }
    boolean leased = lease.usable() > 0 && replica.hasCaughtUp() && fitness.fault().isEmpty();
    if (leased || role != WriterRole.PRIMARY) {
      writableUntil = Lease.now() + (leased && replaceable ? lease.left() : lease.length());
    }
    Optional<String> refusal = refusal(term, known);
    if (refusal.isPresent() || role != WriterRole.PRIMARY || leased) {
      gate.set(refusal); // a primary without its lease opens nothing
    }
    boolean usable = replica.isUsable();
    boolean writes = role == WriterRole.WRITER || (role == WriterRole.PRIMARY && leased);
    publish(
        new View(
            role,
            Optional.of(known.primary()).filter(node -> node != 0).map(NodeId::new),
            known.term(),
            writes && usable && gate.isOpen() && !leaving && !release.holds(term),
            usable && !replica.needsSnapshot()));
  }

  private synchronized Optional<String> refusal(WriterTerm term, LeaseVoter.Known known) {
    boolean deposed = term.primary() == self && known.primary() != self;
    if (known.primary() != 0
        && known.primary() != self
        && (deposed || !term.standbyWrites() || replica.isRollingBack())) {
      return refuse(
          "is a standby; write on the primary, node " + known.primary() + host(known.primary()));
    } else if (replica.isRollingBack() || !term.mayWrite(self)) {
      return refuse("is catching up; try again");
    } else if (stopped && isReplaceablePrimary()) {
      return Optional.of(WriteFence.message(self));
    } else if (release.holds(term) && release.closes()) {
      return refuse(HANDING_OVER);
    } else if (known.primary() == self && Lease.now() >= writableUntil) {
      return refuse("has lost its lease as the primary; see marmot status");
    }
    return Optional.empty();
  }

  private Optional<String> refuse(String why) {
    return Optional.of("cannot write: Marmot node " + self + " " + why);
  }

  private String host(int node) {
    return raft.members().stream()
        .filter(member -> member.id().value() == node)
        .map(member -> " (" + member.host() + ")")
        .findAny()
        .orElse("");
  }

  private void publish(View next) {
    View before = view;
    if (next.equals(before)) {
      return;
    }
    view = next;
    if (next.term() != before.term()) {
      log.atInfo()
          .addKeyValue("term", next.term())
          .addKeyValue("primary", next.primary().map(String::valueOf).orElse("none"))
          .log("new term");
    }
    if (next.role() == WriterRole.PRIMARY
        && next.serving()
        && !(before.serving() && before.role() == next.role())) {
      log.atInfo().addKeyValue("term", next.term()).log("serving as the primary");
    } else if (before.role() == WriterRole.PRIMARY && before.serving() && !next.serving()) {
      (leaving || release.holds(term()) ? log.atInfo() : log.atWarn())
          .addKeyValue("term", before.term())
          .log("no longer serving as the primary");
    }
    listeners.forEach(Runnable::run);
  }

  /** Looks at the lease itself: the process may have stood still since the last step. */
  View view() {
    View last = view;
    return last.role() == WriterRole.PRIMARY && last.serving() && lease.usable() == 0
        ? new View(last.role(), last.primary(), last.term(), false, last.readable())
        : last;
  }

  Candidate candidate() {
    Candidate last = candidate;
    if (!replica.hasCaughtUp()) {
      return last;
    }
    Candidate.Builder now = last.toBuilder();
    if (last.getObstacle().equals(Fitness.STARTING)) {
      // A node reports ready before its next step, and may be asked to take over at once.
      now.setObstacle(obstacle(fitness.obstacle(fitness.voters())));
    }
    return now.setSwitching(election.isBidding() || term().number() != last.getTerm()).build();
  }

  void watch(Runnable changed) {
    listeners.add(changed);
  }

  /**
   * Stops serving until the term changes, the time is over or {@link #resume}.
   *
   * @param closes whether writes fail meanwhile
   */
  void release(Duration time, boolean closes) {
    release = new Release(term().number(), Lease.now() + time.toMillis(), closes);
    refresh();
  }

  /** Whether this node refuses writes because another node is about to become the only writer. */
  boolean isStoppedForSwitch() {
    Release stop = release;
    WriterTerm term = term();
    return stop.closes() && stop.holds(term) && term.primary() != self && !leaving;
  }

  void resume() {
    release = Release.NONE;
    refresh();
  }

  /** Stops serving and standing for election, for good. */
  void leave() {
    leaving = true;
    refresh();
    loop.wake();
  }

  /** From now on the file refuses writes if another node could take over. */
  void stop() {
    stopped = true;
    refresh();
  }

  @Override
  public void close() {
    loop.close();
    if (gate.isClosed()) {
      var unused = fence.cancel();
    }
    fence.close();
  }
}
