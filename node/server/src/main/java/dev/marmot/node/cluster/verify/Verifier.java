package dev.marmot.node.cluster.verify;

import dev.marmot.node.cluster.peer.Barrier;
import dev.marmot.node.common.runtime.LongWork;
import dev.marmot.node.common.runtime.SingleJob;
import dev.marmot.node.control.ControlException;
import dev.marmot.node.control.ControlException.Kind;
import dev.marmot.node.replication.Replicator;
import dev.marmot.proto.v1.ControlGrpc;
import dev.marmot.proto.v1.VerifyReply;
import dev.marmot.proto.v1.VerifyReport;
import dev.marmot.proto.v1.VerifyRequest;
import dev.marmot.raft.Failures;
import dev.marmot.raft.NodeId;
import dev.marmot.raft.RaftNode;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeoutException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Compares all nodes for whoever asks this one, one comparison at a time, on a thread of its own.
 * Thread-safe.
 */
public final class Verifier implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(Verifier.class);
  private static final Duration DEFAULT_WAIT = Duration.ofSeconds(30);
  private static final Duration LONGEST_WAIT = Duration.ofMinutes(20);

  private final RaftNode raft;
  private final NodeId self;
  private final Replicator replicator;
  private final Barrier barrier;
  private final SingleJob job;
  private final VerifyReadings readings;
  private final LongWork work;

  public Verifier(
      RaftNode raft,
      NodeId self,
      Replicator replicator,
      Barrier barrier,
      VerifyReadings readings,
      LongWork work) {
    this.readings = readings;
    this.work = work;
    this.raft = raft;
    this.self = self;
    this.replicator = replicator;
    this.barrier = barrier;
    this.job = new SingleJob(self + "-verifier", "compare", "this node is comparing already");
  }

  /** Compares, and repairs if asked to; completes with what was found. */
  public CompletionStage<VerifyReply> verify(VerifyRequest request) {
    long millis = request.getWaitMillis();
    if (millis < 0 || millis > LONGEST_WAIT.toMillis()) {
      return CompletableFuture.failedFuture(
          new ControlException(Kind.INVALID, "wait: must be at most 20m (got " + millis + " ms)"));
    }
    Duration wait = millis == 0 ? DEFAULT_WAIT : Duration.ofMillis(millis);
    return job.run(
        () -> {
          try (LongWork.Task task = work.begin(ControlGrpc.getVerifyMethod())) {
            return run(wait, request.getRepair(), task);
          }
        });
  }

  private VerifyReply run(Duration wait, boolean repair, LongWork.Task task) {
    VerifyReply.Builder reply = VerifyReply.newBuilder();
    long sent;
    try (Round round = compareWithMissedWrites(wait, task)) {
      VerifyReport report = noted(round.report());
      if (!repair || report.getEqual() || !round.complete()) {
        return reply.setReport(report).build();
      }
      task.step("resending the right rows");
      sent = new Repair(self.value(), round).run(replicator.state().writers());
      reply.setBeforeRepair(report).setResent(sent).setReport(report);
    }
    if (sent == 0) {
      return reply.clearBeforeRepair().build();
    }
    long everything = ordered(sent, wait);
    log.atInfo().addKeyValue("rows", sent).addKeyValue("position", everything).log("repaired");
    try (Round again = compare(wait, task)) {
      return reply.setReport(noted(again.report())).build();
    }
  }

  /** A difference may be a write that no trigger has seen, which a repair must not take back. */
  private Round compareWithMissedWrites(Duration wait, LongWork.Task task) {
    Round first = compare(wait, task);
    Set<Integer> suspects = first.suspects();
    if (suspects.isEmpty() || replicator.state().writers().hasOneWriter()) {
      return first;
    }
    first.close();
    task.step("looking for writes that no trigger has seen");
    Round.ask(suspects, first.calls()::compareMirror)
        .forEach(
            (node, answer) -> {
              try {
                var unused = task.await(answer);
              } catch (CompletionException e) {
                throw new ControlException(
                    Kind.UNAVAILABLE,
                    "cannot compare: the files differ, and node %d cannot tell now whether it has newer rows (%s); verify again"
                        .formatted(node, Failures.reason(e)),
                    e);
              }
            });
    return compare(wait, task);
  }

  private Round compare(Duration wait, LongWork.Task task) {
    return Round.compareAll(
        () -> new Round(raft, self, task, readings::reading), replicator::propose, wait);
  }

  /** Waits until the rows that were sent again are on all nodes. */
  private long ordered(long sent, Duration wait) {
    try {
      return barrier.pass(wait).toCompletableFuture().join().position();
    } catch (CompletionException e) {
      Throwable cause = Failures.root(e);
      throw new ControlException(
          Kind.UNKNOWN_OUTCOME,
          "cannot confirm the repair: %d rows were sent again, but: %s; run `marmot verify` when a"
                  .formatted(
                      sent,
                      cause instanceof TimeoutException
                          ? "they did not reach all nodes within %d s".formatted(wait.toSeconds())
                          : cause.getMessage())
              + " majority is up",
          e);
    }
  }

  private static VerifyReport noted(VerifyReport report) {
    log.atInfo()
        .addKeyValue("position", report.getPosition())
        .addKeyValue("equal", report.getEqual())
        .addKeyValue("differences", report.getDifferencesCount())
        .addKeyValue("millis", report.getTookMillis())
        .log("compared");
    return report;
  }

  @Override
  public void close() {
    job.close();
  }
}
