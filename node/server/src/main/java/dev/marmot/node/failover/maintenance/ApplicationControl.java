package dev.marmot.node.failover.maintenance;

import dev.marmot.node.common.calls.CallHandlers;
import dev.marmot.node.common.units.Lists;
import dev.marmot.node.control.ControlException;
import dev.marmot.node.control.ControlException.Kind;
import dev.marmot.node.failover.exec.Supervisor;
import dev.marmot.node.failover.primary.WriteAccess;
import dev.marmot.node.failover.primary.WriterRole;
import dev.marmot.proto.v1.ApplicationLine;
import dev.marmot.proto.v1.ApplicationLogsReply;
import dev.marmot.proto.v1.ApplicationLogsRequest;
import dev.marmot.proto.v1.ApplicationOrder;
import dev.marmot.proto.v1.ApplicationReply;
import dev.marmot.proto.v1.ApplicationReport;
import dev.marmot.proto.v1.ControlGrpc;
import dev.marmot.proto.v1.OutputRequest;
import dev.marmot.proto.v1.RestoreState;
import dev.marmot.raft.JobThread;
import dev.marmot.raft.Member;
import dev.marmot.raft.NodeId;
import dev.marmot.raft.RaftNode;
import java.time.Duration;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Answers {@code marmot app} for all servers. Thread-safe; calls block. */
public final class ApplicationControl implements AutoCloseable {
  private static final Duration CALL = Duration.ofSeconds(3);
  private static final Duration HALT = Duration.ofMinutes(10);
  private static final Duration START = Duration.ofMinutes(1);
  private static final Duration POLL = Duration.ofMillis(200);

  /** An application without a health check counts as healthy until it exits. */
  private static final int HEALTHY_POLLS = 4;

  private static final int DEFAULT_LINES = 100;

  private final RaftNode raft;
  private final Maintenance maintenance;
  private final WriteAccess access;
  private final ExecutorService threads;

  public ApplicationControl(
      NodeId self, RaftNode raft, Maintenance maintenance, WriteAccess access) {
    this.raft = raft;
    this.maintenance = maintenance;
    this.access = access;
    this.threads = JobThread.pool(self + "-app");
  }

  public Maintenance maintenance() {
    return maintenance;
  }

  public void addTo(CallHandlers handlers) {
    handlers
        .on(ControlGrpc.getStopApplicationMethod(), request -> answer(this::stop))
        .on(
            ControlGrpc.getStartApplicationMethod(),
            request -> answer(() -> start(request.getForce())))
        .on(
            ControlGrpc.getRestartApplicationMethod(),
            request -> answer(() -> restart(request.getKeepStopped())))
        .atOnce(ControlGrpc.getApplicationLogsMethod(), this::logs);
  }

  private CompletionStage<ApplicationReply> answer(Supplier<List<String>> command) {
    return CompletableFuture.supplyAsync(command, threads)
        .thenApply(
            warnings ->
                ApplicationReply.newBuilder()
                    .setPrimary(access.view().primary().map(NodeId::value).orElse(0))
                    .addAllWarnings(warnings)
                    .build());
  }

  private List<String> stop() {
    var unused = maintenance.read();
    requireSupervisor();
    maintenance.setStopped(true);
    return halt();
  }

  /**
   * @param keepStopped whether an admin's stop or a restore holds, also one that begins meanwhile
   */
  private List<String> restart(boolean keepStopped) {
    var unused = maintenance.read();
    requireSupervisor();
    if (keepStopped && maintenance.refuses()) {
      throw new ControlException(
          Kind.FORBIDDEN,
          "cannot restart the application: it is stopped for maintenance or a restore; an admin starts it with `marmot app start`");
    }
    List<String> warnings = halt();
    return Stream.concat(
            warnings.stream(), (keepStopped ? awaitStart(reports()) : start(false)).stream())
        .distinct()
        .toList();
  }

  private List<String> start(boolean force) {
    RestoreState restore = maintenance.read().getRestore();
    Map<NodeId, ApplicationReport> reports = reports();
    requireNoRestore(reports);
    if (restore.getPhase() == RestoreState.Phase.CHANGING && !force) {
      throw new ControlException(
          Kind.FAILED,
          "cannot start the application: a restore was interrupted, so the data may be half restored; repeat that restore, run `marmot restore --undo`, or accept the data with `marmot app start --force`");
    } else if (restore.getPhase() != RestoreState.Phase.DONE || force) {
      maintenance.advance(restore, next -> next.setPhase(RestoreState.Phase.DONE).clearPosition());
    } else if (!maintenance.refuses()) {
      requireSupervisor();
    }
    maintenance.setStopped(false);
    return awaitStart(reports);
  }

  private List<String> awaitStart(Map<NodeId, ApplicationReport> reports) {
    if (!awaitHealthy()) {
      throw new ControlException(
          Kind.FAILED,
          "cannot start the application: it is not healthy after %d s, and Marmot keeps trying; see `marmot app logs` and `marmot status`"
              .formatted(START.toSeconds()));
    }
    return silent(reports.keySet());
  }

  /** Fails if one of these servers is restoring. */
  public static void requireNoRestore(Map<NodeId, ApplicationReport> reports) {
    reports.forEach(
        (node, report) -> {
          if (report.getRestoring()) {
            throw new ControlException(
                Kind.BUSY,
                "cannot do this now: node %d is restoring; see `marmot work` there"
                    .formatted(node.value()));
          }
        });
  }

  void requireSupervisor() {
    if (!isSupervised(reports())) {
      throw new ControlException(
          Kind.INVALID,
          "cannot reach the application: no server that answers runs one with --exec; use your own service manager");
    }
  }

  /** Whether one of these servers has {@code --exec}. */
  public static boolean isSupervised(Map<NodeId, ApplicationReport> reports) {
    return reports.values().stream().anyMatch(report -> !report.getState().isEmpty());
  }

  /** Returns when the application has ended its run on all servers that answer, with warnings. */
  public List<String> halt() {
    Set<NodeId> asked = reports().keySet();
    Map<NodeId, ApplicationReport> halted =
        ask(
            asked,
            node ->
                ApplicationCalls.APPLICATION.call(
                    raft.to(node), ApplicationOrder.newBuilder().setHalt(true).build(), HALT));
    if (!halted.keySet().equals(asked)
        || !access.view().primary().map(asked::contains).orElse(true)) {
      throw new ControlException(
          Kind.UNKNOWN_OUTCOME,
          "cannot confirm that the application has stopped: its server does not answer; see `marmot status`, and repeat the command");
    }
    return Stream.concat(
            silent(asked).stream(),
            halted.values().stream().flatMap(report -> report.getWarningsList().stream()))
        .toList();
  }

  /** Waits for the start of a supervised application; false if that takes too long. */
  public boolean awaitHealthy() {
    long deadline = System.nanoTime() + START.toNanos();
    Map<NodeId, ApplicationReport> reports = reports();
    int healthy = 0;
    while (healthy < HEALTHY_POLLS && isSupervised(reports)) {
      if (System.nanoTime() - deadline > 0 || Thread.currentThread().isInterrupted()) {
        return false;
      }
      LockSupport.parkNanos(POLL.toNanos()); // other nodes do not report by themselves
      reports = reports(reports.keySet());
      healthy =
          reports.values().stream()
                  .anyMatch(it -> it.getState().equals(Supervisor.State.HEALTHY.name()))
              ? healthy + 1
              : 0;
    }
    return true;
  }

  /** Of the servers that answer. Each has this node's maintenance state afterwards. */
  public Map<NodeId, ApplicationReport> reports() {
    return reports(servers());
  }

  Map<NodeId, ApplicationReport> reports(Collection<NodeId> nodes) {
    return ask(
        nodes,
        node ->
            maintenance
                .exchange(node)
                .thenCompose(
                    merged ->
                        ApplicationCalls.APPLICATION.call(
                            raft.to(node), ApplicationOrder.getDefaultInstance(), CALL)));
  }

  /** The cursor has a time for each node, since their clocks differ. */
  private ApplicationLogsReply logs(ApplicationLogsRequest request) {
    Map<Integer, Long> after = new TreeMap<>();
    for (String pair : Lists.parse(request.getAfter())) {
      if (!pair.matches("[0-9]{1,9}=[0-9]{1,18}")) {
        throw new ControlException(Kind.INVALID, "after: must come from an earlier reply");
      }
      String[] both = pair.split("=", 2);
      after.put(Integer.valueOf(both[0]), Long.valueOf(both[1]));
    }
    Map<NodeId, ApplicationLogsReply> replies =
        ask(
            servers(),
            node ->
                ApplicationCalls.OUTPUT.call(
                    raft.to(node),
                    OutputRequest.newBuilder()
                        .setAfterMicros(after.getOrDefault(node.value(), 0L))
                        .build(),
                    CALL));
    List<ApplicationLine> lines =
        replies.values().stream()
            .flatMap(reply -> reply.getLinesList().stream())
            .sorted(Comparator.comparingLong(ApplicationLine::getMicros))
            .toList();
    lines.forEach(line -> after.put(line.getNode(), line.getMicros()));
    if (after.isEmpty()) {
      requireSupervisor();
    }
    long wanted =
        request.getLines() == 0 ? DEFAULT_LINES : Integer.toUnsignedLong(request.getLines());
    return ApplicationLogsReply.newBuilder()
        .addAllLines(lines.subList((int) Math.max(0, lines.size() - wanted), lines.size()))
        .setAfter(
            after.entrySet().stream()
                .map(it -> it.getKey() + "=" + it.getValue())
                .collect(Collectors.joining(",")))
        .addAllWarnings(silent(replies.keySet()))
        .build();
  }

  List<NodeId> servers() {
    return raft.servers().stream().map(Member::id).toList();
  }

  /** A warning for each server that is not among these. */
  public List<String> silent(Set<NodeId> answered) {
    String effect =
        access.view().role() == WriterRole.WRITER
            ? "; its application may be running, and its writes arrive later"
            : "";
    return servers().stream()
        .filter(node -> !answered.contains(node))
        .map(node -> "node " + node.value() + " does not answer" + effect)
        .toList();
  }

  /** Calls all at once, and leaves out those that do not answer. */
  public static <T> Map<NodeId, T> ask(
      Collection<NodeId> nodes, Function<NodeId, CompletableFuture<T>> call) {
    Map<NodeId, T> replies = new ConcurrentSkipListMap<>();
    CompletableFuture.allOf(
            nodes.stream()
                .map(node -> call.apply(node).thenAccept(reply -> replies.put(node, reply)))
                .toArray(CompletableFuture<?>[]::new))
        .exceptionally(silent -> null)
        .join();
    return replies;
  }

  @Override
  public void close() {
    threads.shutdownNow();
  }
}
