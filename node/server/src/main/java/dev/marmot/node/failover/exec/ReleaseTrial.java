package dev.marmot.node.failover.exec;

import dev.marmot.node.failover.primary.WriterRole;
import dev.marmot.proto.v1.NodeSummary;
import dev.marmot.raft.JobThread;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ScheduledExecutorService;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a node from being ready until its release of the application has been healthy somewhere.
 * Only a primary can try one, so a standby takes the role once. A rollout that waits for readiness
 * thus stops at its first node. Thread-safe.
 */
public final class ReleaseTrial implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(ReleaseTrial.class);
  private static final Duration HEALTHY_FOR = Duration.ofSeconds(10);
  private static final Duration LOOK = Duration.ofSeconds(1);

  private final String release;
  private final Surroundings node;
  private final ScheduledExecutorService thread = JobThread.open("exec-release");
  private volatile boolean tried;
  private volatile boolean hadItsTurn;

  // Confined to the thread.
  private CompletableFuture<?> move = CompletableFuture.completedFuture(null);

  /** The node and its cluster. */
  public interface Surroundings {
    WriterRole role();

    /** Whether this node could ever be elected. */
    boolean isCandidate();

    /** The last reports of the other nodes that answer. */
    List<NodeSummary> others();

    /** Asks the primary to hand over to this node. */
    CompletionStage<?> takeOver();

    /** Stores durably that the release has been healthy. */
    void remember(String release) throws IOException;
  }

  /**
   * @param remembered the release that was stored last
   */
  public ReleaseTrial(String release, Optional<String> remembered, Surroundings node) {
    this.release = release;
    this.node = node;
    this.tried = remembered.equals(Optional.of(release));
  }

  /** Call before this node can serve. */
  public void start(Supervisor supervisor) {
    // Where no other node has a release that works, the usual restarts are the best there is.
    supervisor.onTrialIf(() -> !tried && node.others().stream().anyMatch(this::runsAnother));
    if (!tried) {
      JobThread.repeat(
          thread, "trying the release", LOOK, LOOK, () -> look(supervisor.healthyFor()));
    }
  }

  void look(Duration healthyFor) {
    List<NodeSummary> others = node.others();
    hadItsTurn = hadItsTurn || node.role() == WriterRole.PRIMARY;
    if (healthyFor.compareTo(HEALTHY_FOR) >= 0
        || others.stream().anyMatch(it -> !runsAnother(it) && it.getReleaseTried())) {
      pass();
    } else if (!hadItsTurn
        && move.isDone()
        && node.isCandidate()
        && others.stream()
            .anyMatch(it -> it.getRole().equals(WriterRole.PRIMARY.name()) && runsAnother(it))) {
      move =
          node.takeOver()
              .toCompletableFuture()
              .whenComplete(
                  (done, failure) -> {
                    if (failure == null) {
                      hadItsTurn = true;
                    } else {
                      log.atDebug().setCause(failure).log("cannot take over yet");
                    }
                  });
    }
  }

  private boolean runsAnother(NodeSummary other) {
    return !other.getRole().isEmpty() && !other.getRelease().equals(release);
  }

  private void pass() {
    try {
      node.remember(release);
    } catch (IOException e) {
      throw new UncheckedIOException("cannot record the release of the application", e);
    }
    tried = true;
    log.atInfo().addKeyValue("release", release).log("the release is healthy");
    thread.shutdown();
  }

  /** Adds what the other nodes go by. */
  public void describe(NodeSummary.Builder summary) {
    summary.setRelease(release).setReleaseTried(tried);
  }

  /** Why this node is not ready. */
  public Optional<String> obstacle() {
    if (tried || (!node.isCandidate() && node.role() == WriterRole.STANDBY)) {
      return Optional.empty();
    }
    return Optional.of(
        hadItsTurn && node.role() == WriterRole.STANDBY
            ? "release %s of the application has not become healthy here; see its output, and deploy one that works"
                .formatted(release)
            : "release %s of the application has not been healthy for %d s yet"
                .formatted(release, HEALTHY_FOR.toSeconds()));
  }

  @Override
  public void close() {
    thread.shutdownNow();
  }
}
