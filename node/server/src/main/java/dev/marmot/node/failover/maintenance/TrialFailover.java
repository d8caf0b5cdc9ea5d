package dev.marmot.node.failover.maintenance;

import dev.marmot.node.common.runtime.LongWork;
import dev.marmot.node.common.runtime.SingleJob;
import dev.marmot.node.control.ControlException;
import dev.marmot.node.control.ControlException.Kind;
import dev.marmot.node.failover.exec.Supervisor;
import dev.marmot.node.failover.primary.Primaries;
import dev.marmot.proto.v1.ApplicationReport;
import dev.marmot.proto.v1.Candidate;
import dev.marmot.proto.v1.ControlGrpc;
import dev.marmot.proto.v1.PrimaryRequest;
import dev.marmot.proto.v1.TrialReply;
import dev.marmot.proto.v1.TrialStep;
import dev.marmot.raft.Failures;
import dev.marmot.raft.NodeId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;

/**
 * Answers {@code marmot primary trial}. Each move is a handover, so it loses no write. Thread-safe.
 */
public final class TrialFailover implements AutoCloseable {
  private static final Duration START = Duration.ofMinutes(2);
  private static final Duration CATCH_UP = Duration.ofSeconds(20);
  private static final Duration STABLE = Duration.ofSeconds(2);
  private static final Duration POLL = Duration.ofMillis(50);

  private final Primaries primaries;
  private final ApplicationControl applications;
  private final LongWork work;
  private final SingleJob job;

  public TrialFailover(
      NodeId self, Primaries primaries, ApplicationControl applications, LongWork work) {
    this.primaries = primaries;
    this.applications = applications;
    this.work = work;
    this.job = new SingleJob(self + "-trial", "try a failover", "one is being tried");
  }

  public CompletionStage<TrialReply> run(PrimaryRequest request) {
    return job.run(
        () -> {
          try (LongWork.Task task = work.begin(ControlGrpc.getTrialFailoverMethod())) {
            return visitAll(task);
          } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new ControlException(
                Kind.UNKNOWN_OUTCOME,
                "cannot finish the trial: this node is stopping; see `marmot primary`",
                e);
          }
        });
  }

  private TrialReply visitAll(LongWork.Task task) throws InterruptedException {
    var unused = applications.maintenance().read();
    applications.requireSupervisor();
    NodeId first =
        primaries
            .view()
            .primary()
            .filter(any -> !applications.maintenance().refuses())
            .orElseThrow(
                () ->
                    new ControlException(
                        Kind.INVALID,
                        "cannot try a failover: all nodes write, or the application is stopped; see `marmot status`"));
    Map<NodeId, ApplicationReport> reports = applications.reports();
    List<NodeId> route = new ArrayList<>(applications.servers());
    route.removeIf(
        node ->
            node.equals(first) || (reports.containsKey(node) && !reports.get(node).getEligible()));
    if (route.isEmpty()) {
      throw new ControlException(
          Kind.FAILED,
          "cannot try a failover: no other server can be the primary; see `marmot primary`");
    }
    route.add(first);
    TrialReply.Builder reply = TrialReply.newBuilder();
    for (NodeId node : route) {
      task.step("moving the application to node " + node.value());
      reply.addSteps(visit(node).setNode(node.value()));
    }
    return reply.build();
  }

  private TrialStep.Builder visit(NodeId node) throws InterruptedException {
    ApplicationReport before = report(node);
    String obstacle =
        before.getState().isEmpty()
            ? "it does not answer, or runs without --exec"
            : awaitCandidate(node);
    if (!obstacle.isEmpty()) {
      return TrialStep.newBuilder().setProblem(obstacle);
    }
    long began = System.nanoTime();
    CompletableFuture<String> move =
        primaries
            .move(node.value())
            .handle((warnings, failure) -> failure == null ? "" : Failures.reason(failure))
            .toCompletableFuture();
    long downAt = began;
    String problem = "";
    while (problem.isEmpty() && System.nanoTime() - downAt < STABLE.toNanos()) {
      Thread.sleep(POLL.toMillis()); // other nodes do not report by themselves
      ApplicationReport now = report(node);
      if (!now.getState().equals(Supervisor.State.HEALTHY.name())) {
        downAt = System.nanoTime();
      }
      problem =
          now.getFailures() > before.getFailures()
              ? "it has failed: " + now.getLastFailure()
              : downAt - began > START.toNanos()
                  ? "the application is not healthy after " + START.toSeconds() + " s"
                  : move.getNow("");
    }
    return TrialStep.newBuilder()
        .setProblem(problem)
        .setOutageMillis(TimeUnit.NANOSECONDS.toMillis(downAt - began));
  }

  /** A former primary checks its files first. Returns why the node cannot take over. */
  private String awaitCandidate(NodeId node) throws InterruptedException {
    long deadline = System.nanoTime() + CATCH_UP.toNanos();
    while (true) {
      String obstacle =
          primaries
              .candidates()
              .toCompletableFuture()
              .join()
              .getOrDefault(node.value(), Candidate.getDefaultInstance())
              .getObstacle();
      if (obstacle.isEmpty() || System.nanoTime() - deadline > 0) {
        return obstacle;
      }
      Thread.sleep(POLL.toMillis()); // as above
    }
  }

  private ApplicationReport report(NodeId node) {
    return applications
        .reports(List.of(node))
        .getOrDefault(node, ApplicationReport.getDefaultInstance());
  }

  @Override
  public void close() {
    job.close();
  }
}
