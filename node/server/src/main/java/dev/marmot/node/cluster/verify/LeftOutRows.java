package dev.marmot.node.cluster.verify;

import dev.marmot.node.replication.Replicator;
import dev.marmot.raft.Failures;
import dev.marmot.raft.JobThread;
import dev.marmot.raft.NodeId;
import dev.marmot.raft.RaftNode;
import dev.marmot.sqlite.file.ddl.state.UncertainTable;
import dev.marmot.sqlite.machine.store.SchemaView;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds the rows that a migration changed or left out while Marmot was not watching, and sends them
 * (docs/internals/schema.md#without-a-read-snapshot). At one position, and without what is pending
 * anywhere, they are those in which other nodes differ from this one. Thread-safe.
 */
public final class LeftOutRows implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(LeftOutRows.class);
  private static final Duration WAIT = Duration.ofSeconds(30);
  private static final Duration LOOK = Duration.ofSeconds(2);

  /** Each comparison reads all rows, and a node may be away for days. */
  private static final long LONGEST_PAUSE_SECONDS = 600;

  private final RaftNode raft;
  private final NodeId self;
  private final Replicator replicator;
  private final SchemaView schema;
  private final ScheduledExecutorService thread;

  /** Both are confined to that thread. */
  private long pauseSeconds = LOOK.toSeconds();

  private long dueNanos = System.nanoTime();

  /** So many {@link SchemaView#unwatchedRebuilds} were compared with the nodes that answered. */
  private volatile int rebuilds;

  public LeftOutRows(RaftNode raft, NodeId self, Replicator replicator, SchemaView schema) {
    this.raft = raft;
    this.self = self;
    this.replicator = replicator;
    this.schema = schema;
    this.thread = JobThread.open(self + "-left-out");
  }

  public void start() {
    JobThread.repeat(thread, "looking for rows that were left out", LOOK, LOOK, this::look);
  }

  /**
   * Compares at once, if a rebuild has not been compared yet. Its missing rows would otherwise come
   * back after a failover.
   */
  public Optional<CompletableFuture<?>> compareRebuilds() {
    int wanted = schema.unwatchedRebuilds();
    return wanted <= rebuilds
        ? Optional.empty()
        : Optional.of(CompletableFuture.runAsync(() -> compareUpTo(wanted), thread));
  }

  private void compareUpTo(int wanted) {
    try {
      if (wanted > rebuilds) {
        var unused = compare();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new CompletionException(e);
    } catch (ExecutionException e) {
      throw new CompletionException(e);
    }
  }

  private void look() {
    if (System.nanoTime() - dueNanos < 0) {
      return;
    }
    try {
      if (schema.uncertain().isEmpty() || compare()) {
        pauseSeconds = LOOK.toSeconds();
        return;
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt(); // the node closes
    } catch (ExecutionException | RuntimeException e) {
      log.atInfo().addKeyValue("reason", Failures.reason(e)).log("rebuilt tables not compared");
    }
    dueNanos = System.nanoTime() + TimeUnit.SECONDS.toNanos(pauseSeconds);
    pauseSeconds = Math.min(LONGEST_PAUSE_SECONDS, 2 * pauseSeconds);
  }

  /** Returns whether all nodes have answered, and none has such a row any more. */
  private boolean compare() throws ExecutionException, InterruptedException {
    int known = schema.unwatchedRebuilds();
    replicator.flush().toCompletableFuture().get(); // the rebuild, and the rows that it has kept
    int made = schema.made();
    List<UncertainTable> tables = schema.uncertain();
    try (Round round = Round.unasked(raft, self)) {
      round.compareQuietly(replicator, WAIT);
      if (made != schema.made() || !schema.pending().isEmpty()) {
        return false; // the names may mean other tables
      }
      tables.stream()
          .filter(table -> round.having(table.name()).contains(self.value()))
          .forEach(table -> settle(table, round));
      rebuilds = known;
    }
    return schema.uncertain().isEmpty();
  }

  private void settle(UncertainTable table, Round round) {
    long rows = new Repair(self.value(), round).differingFromThisNode(table.name(), schema::resend);
    log.atInfo()
        .addKeyValue("table", table.name())
        .addKeyValue("differing", rows)
        .log("rebuilt table compared");
    if (rows == 0 && round.allHave(table.name())) {
      schema.compared(table);
    }
  }

  @Override
  public void close() {
    thread.shutdownNow();
  }
}
