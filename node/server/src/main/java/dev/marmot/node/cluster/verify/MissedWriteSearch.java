package dev.marmot.node.cluster.verify;

import dev.marmot.node.replication.Replicator;
import dev.marmot.node.replication.origin.Origin;
import dev.marmot.proto.v1.VerifyMirrorReply;
import dev.marmot.raft.JobThread;
import dev.marmot.raft.NodeId;
import dev.marmot.raft.PeerHandler;
import dev.marmot.raft.RaftNode;
import dev.marmot.sqlite.WriterTerm;
import dev.marmot.sqlite.capture.watch.Commits;
import dev.marmot.sqlite.machine.store.MirrorComparison;
import dev.marmot.sqlite.machine.store.SqliteReplicaStore;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Looks for writes that no trigger has seen, and has them replicate
 * (docs/internals/sqlite.md#writes-behind-the-triggers). A writer among several compares its file
 * with its mirror, and a primary with its standbys. Thread-safe.
 */
public final class MissedWriteSearch implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(MissedWriteSearch.class);
  private static final Duration LOOK = Duration.ofSeconds(1);

  /** A barrier waits for a search that has taken no longer. */
  private static final Duration QUICK = Duration.ofSeconds(1);

  private static final Duration WAIT = Duration.ofSeconds(10);

  private final NodeId self;
  private final CompletableFuture<RaftNode> raft;
  private final Replicator replicator;
  private final SqliteReplicaStore store;
  private final BootMark boot;
  private final ScheduledExecutorService thread;
  private volatile SearchPace pace = SearchPace.FIRST;
  private volatile OptionalLong comparedNanos = OptionalLong.empty();
  private volatile List<String> warnings = List.of();
  private long endedNanos = System.nanoTime();

  /** Call before the node applies anything. */
  public MissedWriteSearch(
      NodeId self,
      Path directory,
      CompletableFuture<RaftNode> raft,
      Replicator replicator,
      SqliteReplicaStore store)
      throws IOException {
    this.self = self;
    this.raft = raft;
    this.replicator = replicator;
    this.store = store;
    this.boot = BootMark.open(directory);
    this.thread = JobThread.open(self + "-missed-writes");
    store.missedWrites().distrust(boot.hasCrashed());
  }

  public void start() {
    pace = pace.excusing(store.missedWrites().commits());
    JobThread.repeat(thread, "looking for missed writes", LOOK, LOOK, this::look);
  }

  /** What this node answers to the one that verifies. */
  public Map<String, PeerHandler> handlers() {
    return Map.ofEntries(
        VerifyCalls.MIRROR.by(
            _ ->
                CompletableFuture.supplyAsync(
                    () -> {
                      if (!search()) {
                        throw new IllegalStateException(
                            "it is catching up, migrating, or has many rows to send");
                      }
                      return VerifyMirrorReply.getDefaultInstance();
                    },
                    thread)));
  }

  /** Searches now if a commit has logged no key, and that is quick. */
  public CompletionStage<?> searchIfQuick() {
    SearchPace last = pace;
    return last.covered().isPresent()
            && last.took().compareTo(QUICK) <= 0
            && last.hasKeyless(store.missedWrites().commits())
        ? CompletableFuture.supplyAsync(this::search, thread)
        : CompletableFuture.completedFuture(true);
  }

  /** Since the last complete search began. */
  public Optional<Duration> age() {
    return comparedNanos.stream()
        .mapToObj(it -> Duration.ofNanos(System.nanoTime() - it))
        .findAny();
  }

  public List<String> warnings() {
    return warnings;
  }

  private void look() {
    Commits commits = store.missedWrites().commits();
    WriterTerm term = replicator.state().writers();
    if (!term.mayWrite(self.value())) {
      pace = pace.excusing(commits);
    } else if (pace.isDue(
        commits, Duration.ofNanos(System.nanoTime() - endedNanos), !term.hasOneWriter())) {
      var unused = search();
    }
  }

  private boolean isWriting() {
    return !thread.isShutdown()
        && replicator.progress().filter(Origin.Progress::ready).isPresent()
        && replicator.state().writers().mayWrite(self.value())
        && replicator.snapshotNeeded().isEmpty()
        && replicator.mirror().refusal().isEmpty()
        && store.doubt().isEmpty();
  }

  /** Returns whether it has covered all rows. */
  private boolean search() {
    if (!isWriting()) {
      return false;
    }
    long began = System.nanoTime();
    Commits commits = store.missedWrites().commits();
    boolean complete = false;
    try {
      complete = replicator.state().writers().hasOneWriter() ? askStandbys() : askMirror();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } finally {
      boolean done = complete;
      endedNanos = System.nanoTime();
      pace =
          pace.after(Optional.of(commits).filter(_ -> done), Duration.ofNanos(endedNanos - began));
      comparedNanos = complete ? OptionalLong.of(began) : comparedNanos;
    }
    return complete;
  }

  private boolean askMirror() throws IOException {
    MirrorComparison missed = store.missedWrites();
    long[] rows = {0};
    boolean complete =
        missed.compare(
            this::isWriting,
            found -> {
              rows[0] += found.size();
              if (boot.hasCrashed()) {
                var unused =
                    replicator
                        .between(() -> missed.restore(found, self.value()))
                        .toCompletableFuture()
                        .join();
              } else {
                missed.send(found);
              }
            });
    if (rows[0] > 0 && boot.hasCrashed()) {
      warnings =
          List.of(
              "after a crash of this server, rows of the file differed from the cluster's and were replaced; see `marmot conflicts --reason ROLLED_BACK`, run PRAGMA integrity_check, and do not set synchronous=OFF; a restart clears this warning");
      log.atWarn().addKeyValue("rows", rows[0]).log("rows restored from the mirror");
      return false; // a restored row may have taken the place of another
    }
    return note(rows[0], complete);
  }

  private boolean askStandbys() throws IOException {
    if (raft.join().servers().size() < 2) {
      return true;
    }
    try (Round round = Round.unasked(raft.join(), self)) {
      int made = store.schema().made();
      round.compareQuietly(replicator, WAIT);
      if (made != store.schema().made()
          || !store.schema().pending().isEmpty()
          || !store.schema().uncertain().isEmpty()
          || !isWriting()) {
        return false;
      }
      List<String> tables =
          round.differences().stream()
              .map(Difference::table)
              .distinct()
              .filter(table -> round.having(table).contains(self.value()))
              .toList();
      if (boot.hasCrashed() && !(tables.isEmpty() && round.complete())) {
        warnings =
            tables.stream()
                .map(
                    "table %s differs from the standbys' after a crash of this server; `marmot verify --repair` keeps the primary's rows, so run `marmot primary move` first to keep a standby's"
                        ::formatted)
                .toList();
        return true;
      }
      warnings = List.of();
      Repair repair = new Repair(self.value(), round);
      return note(
          tables.stream()
              .mapToLong(table -> repair.differingFromThisNode(table, store::resend))
              .sum(),
          true);
    }
  }

  private boolean note(long rows, boolean complete) throws IOException {
    if (rows > 0) {
      log.atInfo().addKeyValue("rows", rows).log("sent writes that no trigger had seen");
    }
    if (complete && boot.hasCrashed()) {
      store.sync();
      boot.checked();
      store.missedWrites().distrust(false);
    }
    return complete;
  }

  /** Call before the mirror closes. An interrupt could reach its files, so it comes last. */
  public void stop() throws InterruptedException {
    thread.shutdown();
    if (!thread.awaitTermination(QUICK.toMillis(), TimeUnit.MILLISECONDS)) {
      thread.shutdownNow();
    }
  }

  @Override
  public void close() throws IOException {
    thread.shutdown();
    boot.close();
  }
}
