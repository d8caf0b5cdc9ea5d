package dev.marmot.node.cluster.verify;

import dev.marmot.node.cluster.verify.VerifyReadings.Latest;
import dev.marmot.proto.v1.DifferingTable;
import dev.marmot.proto.v1.VerifyReply;
import dev.marmot.proto.v1.VerifyReport;
import dev.marmot.proto.v1.VerifyRequest;
import dev.marmot.raft.Failures;
import dev.marmot.raft.JobThread;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Compares the files of all nodes now and then, on the node that leads the order log, when nobody
 * else has done so for a while. Thread-safe.
 */
public final class RegularVerify implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(RegularVerify.class);
  private static final Duration MOST_OFTEN = Duration.ofMinutes(1);

  private final int self;
  private final Duration every;
  private final BooleanSupplier leads;
  private final Supplier<Latest> latest;
  private final Function<VerifyRequest, CompletionStage<VerifyReply>> verifier;
  private final ScheduledExecutorService timer;
  private volatile List<String> found = List.of();

  /**
   * Puts it together.
   *
   * @param every zero: never
   * @param leads whether this node is the one that compares
   * @param latest the newest comparison, whoever asked for it
   */
  public RegularVerify(
      int self,
      Duration every,
      BooleanSupplier leads,
      Supplier<Latest> latest,
      Function<VerifyRequest, CompletionStage<VerifyReply>> verifier) {
    this.self = self;
    this.every = every;
    this.leads = leads;
    this.latest = latest;
    this.verifier = verifier;
    this.timer = JobThread.open("n" + self + "-regular-verify");
  }

  public void start() {
    if (!every.isZero()) {
      Duration pause =
          Duration.ofMillis(Math.max(1, Math.min(MOST_OFTEN.toMillis(), every.toMillis() / 4)));
      JobThread.repeat(timer, "verifying regularly", pause, pause, this::look);
    }
  }

  /** Compares now, for whoever asks; what is found is told as after every comparison. */
  public CompletionStage<VerifyReply> verify(VerifyRequest request) {
    return verifier
        .apply(request)
        .thenApply(
            reply -> {
              note(reply.getReport());
              return reply;
            });
  }

  private void note(VerifyReport report) {
    found = report.getDifferencesList().stream().map(RegularVerify::words).toList();
    if (!found.isEmpty()) {
      log.atWarn().addKeyValue("tables", found).log("the nodes have different rows");
    }
  }

  private void look() {
    if (System.nanoTime() - latest.get().nanos() < every.toNanos() || !leads.getAsBoolean()) {
      return;
    }
    try {
      var unused = verify(VerifyRequest.getDefaultInstance()).toCompletableFuture().join();
    } catch (RuntimeException e) { // a node is away, or somebody compares now: there is a next time
      log.atInfo().addKeyValue("reason", Failures.reason(e)).log("files not compared");
    }
  }

  private static String words(DifferingTable table) {
    return "table %s has other rows on node %s than on %s (compared at %s); see marmot verify"
        .formatted(
            table.getTable(),
            list(table.getDifferingList()),
            table.getMajorityCount() > 0 ? "node " + list(table.getMajorityList()) : "each other",
            Instant.now().truncatedTo(ChronoUnit.SECONDS));
  }

  private static String list(List<Integer> nodes) {
    return nodes.stream().map(String::valueOf).collect(Collectors.joining(", "));
  }

  /** What the newest comparison found, if it was this node's; empty when the nodes are equal. */
  public List<String> warnings() {
    return latest.get().asker() == self ? found : List.of();
  }

  @Override
  public void close() {
    timer.shutdownNow();
  }
}
