package dev.marmot.node.failover.maintenance;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import dev.marmot.node.control.ControlException;
import dev.marmot.node.control.ControlException.Kind;
import dev.marmot.node.failover.primary.WriteAccess;
import dev.marmot.node.failover.primary.WriterRole;
import dev.marmot.node.failover.proxy.Upstream;
import dev.marmot.node.replication.Loop;
import dev.marmot.proto.v1.MaintenanceState;
import dev.marmot.proto.v1.RestoreState;
import dev.marmot.raft.Member;
import dev.marmot.raft.NodeId;
import dev.marmot.raft.RaftNode;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongSupplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Whether the application may run. A change is written to a majority of the voters, and a primary
 * reads a majority before it serves, so no failover forgets one. Thread-safe.
 */
public final class Maintenance implements Upstream.Hold, AutoCloseable {
  private static final Duration CALL = Duration.ofSeconds(3);
  private static final long ROUND_MILLIS = 2_000;
  private static final long RETRY_MILLIS = 100;

  private final MaintenanceFile file;
  private final RaftNode raft;
  private final WriteAccess access;
  private final LongSupplier position;
  private final Loop loop;
  private final Random ids = new SecureRandom();

  /** What each life of a member has answered last. */
  private final Map<Optional<String>, MaintenanceState> known = new ConcurrentHashMap<>();

  /** The view in which this node has last read the others. */
  private volatile WriteAccess.@Nullable View checked;

  private volatile Runnable onChecked = () -> {};

  /**
   * @param position of this node's data
   */
  public Maintenance(
      NodeId self, MaintenanceFile file, RaftNode raft, WriteAccess access, LongSupplier position) {
    this.file = file;
    this.raft = raft;
    this.access = access;
    this.position = position;
    this.loop = new Loop(self + "-maintenance", this::step);
  }

  /**
   * Follows the cluster's state from now on.
   *
   * @param wake told when {@link #permits} may have become true
   */
  public void start(Runnable wake) {
    onChecked = wake;
    access.watch(loop::wake);
    loop.start();
  }

  private long step() {
    WriteAccess.View view = access.view();
    if (!view.equals(checked)) {
      checked = null;
      // Without a primary, an application also runs without a quorum.
      if (view.readable() && !exchange().join() && view.role() == WriterRole.PRIMARY) {
        return RETRY_MILLIS;
      }
      checked = view;
      onChecked.run();
    }
    if (raft.members().stream().anyMatch(this::isBehind)) {
      var unused = exchange();
    }
    return ROUND_MILLIS;
  }

  private boolean isBehind(Member member) {
    return !known
        .getOrDefault(raft.name(member.id()), MaintenanceState.getDefaultInstance())
        .equals(file.state());
  }

  /** Completes with true as soon as a majority has merged its state with this node's. */
  private CompletableFuture<Boolean> exchange() {
    List<NodeId> members = raft.members().stream().map(Member::id).toList();
    Set<NodeId> voters = new HashSet<>(members);
    voters.removeAll(raft.nonVoters());
    AtomicInteger votes = new AtomicInteger();
    CompletableFuture<Boolean> majority = new CompletableFuture<>();
    List<CompletableFuture<?>> calls = new ArrayList<>();
    for (NodeId node : members) {
      calls.add(
          exchange(node)
              .thenRun(
                  () -> {
                    if (voters.contains(node) && votes.incrementAndGet() > voters.size() / 2) {
                      majority.complete(true);
                    }
                  }));
    }
    var unused =
        CompletableFuture.allOf(calls.toArray(CompletableFuture<?>[]::new))
            .whenComplete((all, silent) -> majority.complete(false));
    return majority;
  }

  /** Completes when a member has this node's state. */
  CompletableFuture<?> exchange(NodeId node) {
    return MaintenanceFile.EXCHANGE
        .call(raft.to(node), file.state(), CALL)
        .thenAccept(
            theirs -> {
              var unused = file.merge(theirs);
              known.put(raft.name(node), theirs);
            });
  }

  /** The cluster's state. Blocks, and fails without a majority. */
  public MaintenanceState read() {
    if (!exchange().join()) {
      throw new ControlException(
          Kind.UNAVAILABLE,
          "cannot do this without a majority of the nodes; start the others, or if they are lost, run `marmot recover`");
    }
    return file.state();
  }

  private void write(MaintenanceState.Builder change) {
    var unused = file.merge(change.build());
    if (!exchange().join()) {
      throw new ControlException(
          Kind.UNKNOWN_OUTCOME,
          "cannot confirm whether the application may run: no majority has answered; see `marmot status`, and repeat the command");
    }
  }

  /** Records an operator's stop or start. */
  void setStopped(boolean stopped) {
    MaintenanceState state = read();
    write(
        MaintenanceState.newBuilder()
            .setStops(state.getStops() + (isStopped(state) == stopped ? 0 : 1)));
  }

  /** Records the next step of a restore and returns it, unless another command has come between. */
  @CanIgnoreReturnValue
  public RestoreState advance(RestoreState from, UnaryOperator<RestoreState.Builder> step) {
    RestoreState next =
        step.apply(from.toBuilder())
            .setVersion(from.getVersion() + 1)
            .setId(ids.nextLong())
            .build();
    if (read().getRestore().equals(from)) {
      write(MaintenanceState.newBuilder().setRestore(next));
    }
    if (!file.state().getRestore().equals(next)) {
      throw new ControlException(
          Kind.FAILED,
          "cannot go on: another command has taken over the restore; see `marmot status`");
    }
    return next;
  }

  private static boolean isStopped(MaintenanceState state) {
    return state.getStops() % 2 == 1;
  }

  @Override
  public boolean refuses() {
    MaintenanceState state = file.state();
    return isStopped(state) || state.getRestore().getPhase() != RestoreState.Phase.DONE;
  }

  @Override
  public boolean permits() {
    return access.view().equals(checked) && !refuses() && !lacksRestore();
  }

  private boolean lacksRestore() {
    return Math.max(0, position.getAsLong()) < file.state().getRestore().getPosition();
  }

  /** For the status. */
  public List<String> warnings() {
    MaintenanceState state = file.state();
    RestoreState restore = state.getRestore();
    List<String> warnings = new ArrayList<>();
    if (isStopped(state)) {
      warnings.add("the application is stopped; `marmot app start` starts it");
    }
    if (restore.getPhase() != RestoreState.Phase.DONE) {
      warnings.add(
          "the application waits for a restore on node %d; if that was interrupted, repeat it or run `marmot restore --undo`"
              .formatted(restore.getNode()));
    } else if (lacksRestore() && access.view().serving()) {
      warnings.add(
          "the application waits until this node has all of the last restore; if the other nodes are lost, restore again");
    }
    return warnings;
  }

  @Override
  public void close() {
    loop.close();
  }
}
