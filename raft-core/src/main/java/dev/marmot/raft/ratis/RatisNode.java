package dev.marmot.raft.ratis;

import com.google.protobuf.ByteString;
import dev.marmot.proto.v1.RaftState;
import dev.marmot.raft.Floor;
import dev.marmot.raft.LogId;
import dev.marmot.raft.LogPosition;
import dev.marmot.raft.LogStatus;
import dev.marmot.raft.Member;
import dev.marmot.raft.NodeId;
import dev.marmot.raft.OrderedLogs.Listener;
import dev.marmot.raft.ProposalException;
import dev.marmot.raft.RaftNode;
import dev.marmot.raft.RaftOptions;
import dev.marmot.raft.ratis.RaftAssembly.Running;
import dev.marmot.raft.ratis.disk.RaftDirectory;
import dev.marmot.raft.ratis.disk.RaftNames;
import dev.marmot.raft.ratis.disk.StateFile;
import dev.marmot.raft.ratis.peer.Doorway;
import dev.marmot.shaded.ratis.protocol.RaftPeerId;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A node's part in all raft logs, on Apache Ratis. Thread-safe; started once. */
public final class RatisNode implements RaftNode {
  private static final Logger log = LoggerFactory.getLogger(RatisNode.class);

  private final RaftOptions options;
  private final FailureSignal failures;
  private final RaftNames groups;
  private final DiskRoom room;
  private final RaftAssembly assembly;
  private volatile @Nullable Running running;
  private volatile @Nullable Doorway doorway;
  private volatile Set<LogId> notToLead = Set.of();
  private boolean started;

  /**
   * How long to wait; tests wait less. Immutable.
   *
   * @param stuck how long Ratis may leave an answered question about a floor
   */
  record Limits(Duration proposal, Duration stuck) {
    static final Limits DEFAULT = new Limits(Proposer.TIME_LIMIT, Duration.ofSeconds(10));
  }

  RatisNode(RaftOptions options, Listener listener, Consumer<Throwable> onFailure, Limits limits) {
    this.options = options;
    this.room = new DiskRoom(options.directory());
    this.failures = new FailureSignal(onFailure);
    this.groups = new RaftNames(options.cluster());
    this.assembly =
        new RaftAssembly(options, listener, failures, groups, limits, room, () -> notToLead);
  }

  /**
   * A node that is not started yet.
   *
   * @param onFailure called at most once, when the node cannot go on: the listener threw, or a raft
   *     log failed. The owner must close the node; called on a thread that must not do that itself
   */
  public static RaftNode open(
      RaftOptions options, Listener listener, Consumer<Throwable> onFailure) {
    return new RatisNode(options, listener, onFailure, Limits.DEFAULT);
  }

  /**
   * Whether a node could listen there now.
   *
   * @throws IOException when it could not; the message says why
   */
  public static void checkPort(String host, int port) throws IOException {
    RatisServers.checkPort(host, port);
  }

  /**
   * Fits the logs of a stopped node to other options; only when its cluster never began, so that
   * nothing was ever written in them.
   *
   * @param before id of the cluster so far
   * @param now id of the cluster from now on
   */
  public static void reshape(Path directory, String before, String now, int shards)
      throws IOException {
    Reshape.run(directory, before, now, shards);
  }

  /** The name of the node of a directory among the members; empty when it never had one. */
  public static Optional<String> name(Path directory) throws IOException {
    return StateFile.read(StateFile.file(directory)).map(RaftState::getPeer);
  }

  @Override
  public synchronized void listen() throws IOException {
    if (started || doorway != null) {
      throw new IllegalStateException("cannot listen twice");
    }
    doorway = Doorway.open(options);
  }

  private void leaveDoorway() {
    Doorway open = doorway;
    if (open != null) {
      open.close();
      doorway = null;
    }
  }

  @Override
  public synchronized void start(Set<NodeId> witnesses) throws IOException {
    if (started) {
      throw new IllegalStateException("cannot start a node twice");
    }
    started = true;
    leaveDoorway();
    RaftDirectory directory = RaftDirectory.open(options.directory(), groups);
    try {
      RatisServers.checkPort(options.bindHost(), options.bindPort());
      Running now = assembly.assemble(directory, Set.copyOf(witnesses));
      running = now; // whoever calls at once finds the node
      assembly.begin(now);
    } catch (IOException | RuntimeException e) {
      if (running == null) {
        directory.close();
      }
      close();
      throw e;
    }
  }

  private Running started() {
    Running now = running;
    if (now == null) {
      throw new IllegalStateException("the node is not running");
    }
    return now;
  }

  @Override
  public int shards() {
    Running now = running;
    return now == null ? options.shards() : now.shards();
  }

  @Override
  public int allShards() {
    Running now = running;
    return now == null ? options.shards() : now.copies().logs().size() - 1;
  }

  @Override
  public CompletionStage<LogPosition> propose(LogId id, ByteString entry) {
    Running now = running;
    return now == null
        ? CompletableFuture.failedFuture(
            new ProposalException(
                ProposalException.Outcome.NOT_PROPOSED,
                "cannot propose to " + id + ": the node is not running"))
        : now.proposer().propose(id, entry);
  }

  @Override
  public Read read(LogId id, long index) {
    Running now = running;
    return now == null ? new Unavailable("the node is not running") : now.logs().read(id, index);
  }

  @Override
  public long committed(LogId id) {
    Running now = running;
    return now == null ? LogPosition.NONE.index() : now.logs().committed(id);
  }

  @Override
  public Floor floor(LogId id) {
    Running now = running;
    return now == null ? Floor.NONE : now.logs().floor(id).floor();
  }

  @Override
  public void raiseFloor(LogId id, Floor floor) {
    Running now = running;
    if (now != null) {
      now.logs().floor(id).allow(floor);
    }
  }

  @Override
  public List<LogStatus> status() {
    Running now = running;
    return now == null ? List.of() : now.logs().status(shards());
  }

  @Override
  public long bytes(LogId log) {
    Running now = running;
    return now == null ? 0 : now.logs().floor(log).bytes();
  }

  @Override
  public long recentEntries(LogId log) {
    Running now = running;
    return now == null ? 0 : now.logs().recentEntries(log);
  }

  @Override
  public Optional<String> shortage() {
    return room.shortage();
  }

  @Override
  public Optional<String> handicap() {
    return Optional.ofNullable(running).flatMap(now -> now.links().handicap());
  }

  @Override
  public Optional<String> divergence() {
    return Optional.ofNullable(running).flatMap(now -> now.copies().applied().divergence());
  }

  @Override
  public Optional<String> diskFault() {
    return Optional.ofNullable(running).flatMap(now -> now.links().diskFault());
  }

  @Override
  public Optional<String> diskWarning() {
    return Optional.ofNullable(running).flatMap(now -> now.links().diskWarning());
  }

  @Override
  public void preferLeader(Optional<NodeId> node) {
    Optional.ofNullable(running).ifPresent(now -> now.leadership().prefer(node));
  }

  /** This node leads the order log, and leaders stay where they are until the live nodes change. */
  boolean leadersSettled() {
    Running now = running;
    return now != null && now.leadership().settled();
  }

  @Override
  public List<Member> members() {
    Running now = running;
    return now == null ? options.members() : now.members().all();
  }

  @Override
  public Set<NodeId> witnesses() {
    Running now = running;
    return now == null ? Set.of() : now.members().witnesses();
  }

  @Override
  public String name() {
    Running now = running;
    return now == null ? "" : now.state().state().getPeer();
  }

  @Override
  public Optional<String> name(NodeId node) {
    Running now = running;
    return now == null
        ? Optional.empty()
        : now.members().peer(LogId.ORDER, node).map(RaftPeerId::toString);
  }

  @Override
  public CompletionStage<Void> add(Member member, boolean voting) {
    return change(now -> now.membership().add(member, voting));
  }

  @Override
  public CompletionStage<Void> remove(NodeId node, boolean force) {
    return change(now -> now.membership().remove(node, force));
  }

  @Override
  public CompletionStage<Void> checkRemoval(NodeId node, boolean force) {
    return change(now -> now.membership().checkRemoval(node, force));
  }

  @Override
  public CompletionStage<Void> setVoting(NodeId node, boolean voting) {
    return change(now -> now.membership().setVoting(node, voting));
  }

  @Override
  public CompletionStage<Void> setShards(int shards) {
    return change(now -> now.resharding().set(shards));
  }

  @Override
  public CompletionStage<Void> drain(NodeId node) {
    Running now = running;
    return now == null ? ChangeQueue.notRunning() : now.leadership().drain(node);
  }

  @Override
  public boolean isDrained() {
    Running now = running;
    return now != null && now.gate().isDrained();
  }

  @Override
  public CompletionStage<Void> rebalance() {
    return change(now -> now.leadership().rebalance());
  }

  private CompletionStage<Void> change(Change change) {
    Running now = running;
    return now == null
        ? ChangeQueue.notRunning()
        : new ChangeQueue(now.changes()).run(() -> change.make(now));
  }

  /** A change of the cluster. */
  private interface Change {
    void make(Running now) throws InterruptedException;
  }

  @Override
  public void mayNotLead(Set<LogId> logs) {
    Set<LogId> before = notToLead;
    notToLead = Set.copyOf(logs);
    Running now = running;
    if (now != null && !before.equals(logs)) {
      now.gate().hurry();
    }
  }

  @Override
  public void meet(String host, int port) {
    Running now = running;
    if (now != null) {
      now.gossip().meet(host, port);
    }
  }

  /** For tests. */
  LogCopies copies() {
    return started().copies();
  }

  @Override
  public CompletionStage<Void> transferLeadership(LogId id, NodeId to) {
    Running now = running;
    return now == null ? ChangeQueue.notRunning() : now.leadership().transfer(id, to);
  }

  @Override
  public CompletionStage<ByteString> call(
      NodeId node, String method, ByteString request, Duration timeout) {
    Running now = running;
    Doorway open = doorway;
    if (now != null) {
      return now.peers().call(node, method, request, timeout);
    }
    return open == null
        ? CompletableFuture.failedFuture(new IllegalStateException("the node is not running"))
        : open.call(node, method, request, timeout);
  }

  @Override
  public synchronized void close() {
    failures.silence();
    started = true; // and never again
    leaveDoorway();
    Running now = running;
    if (now == null) {
      return;
    }
    now.stop();
    // Only now: calls that come in while the server closes still find the node.
    running = null;
    try {
      now.directory().close();
    } catch (IOException e) {
      log.atWarn().setCause(e).log("releasing the raft directory failed");
    }
  }
}
