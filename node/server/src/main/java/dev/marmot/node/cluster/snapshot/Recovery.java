package dev.marmot.node.cluster.snapshot;

import dev.marmot.node.cluster.peer.PeerWatch;
import dev.marmot.node.cluster.peer.PeerWatch.Peer;
import dev.marmot.node.replication.Replicator;
import dev.marmot.node.replication.Signal;
import dev.marmot.node.replication.apply.Fencing;
import dev.marmot.node.replication.apply.MirrorGate;
import dev.marmot.raft.Failures;
import dev.marmot.raft.LogId;
import dev.marmot.raft.Member;
import dev.marmot.raft.NodeId;
import dev.marmot.raft.RaftNode;
import dev.marmot.sqlite.ChecksumMismatchException;
import dev.marmot.sqlite.apply.snapshot.SqliteSnapshot;
import dev.marmot.sqlite.file.db.PageCopy;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Watches whether this node needs a snapshot, because no log has what it lacks, and gets it one:
 * from the node that is farthest, without asking anybody. Thread-safe; works on a thread of its
 * own.
 */
public final class Recovery implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(Recovery.class);
  private static final long LOOK_MILLIS = 250;
  private static final long CALM_MILLIS = 2_000;
  private static final Duration PATIENCE = Duration.ofMinutes(10);

  /** The writes that a donor waits for are ordered sooner, when that is possible at all. */
  private static final Duration ORDERED_WITHIN = Duration.ofSeconds(2);

  private final RaftNode raft;
  private final NodeId self;
  private final Replicator replicator;
  private final PeerWatch peers;
  private final Path directory;
  private final Path database;
  private final MirrorSurvey survey;
  private final Thread thread;
  private final Signal fellBehind = new Signal();
  private volatile boolean running = true;
  private volatile @Nullable String problem;
  private volatile String coming = "";
  private volatile OwnCopy ownCopy = (position, target) -> Optional.empty();

  /**
   * @param directory where snapshots are kept while they come
   * @param database this node's file, which may have most of a snapshot's blocks already
   */
  public Recovery(
      RaftNode raft,
      NodeId self,
      Replicator replicator,
      PeerWatch peers,
      Path directory,
      Path database) {
    this.raft = raft;
    this.self = self;
    this.replicator = replicator;
    this.peers = peers;
    this.directory = directory;
    this.database = database;
    this.survey = new MirrorSurvey(raft, self, peers, replicator);
    this.thread = new Thread(this::run, self + "-recovery");
    this.thread.setDaemon(true);
  }

  /** A second copy of the rows on this node, which holds no unsent commit. */
  @FunctionalInterface
  public interface OwnCopy {
    /** Empty if there is none at this position or later. */
    Optional<SqliteSnapshot> snapshot(long position, Path target) throws IOException;
  }

  public void start(OwnCopy copy) {
    ownCopy = copy;
    replicator.onBehind(fellBehind::raise);
    thread.start();
  }

  /** What this node is waiting for; empty when it needs no snapshot. */
  public Optional<String> state() {
    OptionalLong needed = needed();
    if (needed.isEmpty()) {
      return Optional.empty();
    }
    String why = problem;
    return Optional.of(
        "needs a snapshot at position %d or later%s%s"
            .formatted(needed.getAsLong(), why == null ? "" : ": " + why, coming));
  }

  /** The earliest position of a snapshot that the file or its mirror needs. */
  private OptionalLong needed() {
    OptionalLong forMirror =
        replicator.mirror().lack().map(MirrorGate.Lack::snapshot).orElse(OptionalLong.empty());
    return LongStream.concat(
            replicator.snapshotNeeded().stream(),
            forMirror.stream().map(position -> Math.max(position, replicator.state().position())))
        .max();
  }

  private void run() {
    try {
      while (running) {
        Set<LogId> behind = replicator.behindOwnLogs();
        raft.mayNotLead(behind);
        OptionalLong needed = needed();
        look(needed);
        // What is needed changes in the logs, the file and the peers.
        if (behind.isEmpty() && needed.isEmpty() && replicator.progress().isPresent()) {
          fellBehind.await(CALM_MILLIS);
        } else {
          Thread.sleep(LOOK_MILLIS); // the peers do not tell
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt(); // the node closes
    }
  }

  private void look(OptionalLong needed) throws InterruptedException {
    if (needed.isEmpty()) {
      problem = null;
      survey.reset();
      return;
    }
    if (replicator.fencing().filter(Fencing::isDue).isPresent()
        && installOwnCopy(needed.getAsLong())) {
      return;
    }
    long committed = raft.committed(LogId.ORDER);
    MirrorSurvey.Result mirrors = survey.ask();
    if (mirrors.allLost() && replicator.maySeed()) {
      seed(mirrors, committed);
      return;
    }
    List<NodeId> donors = donors(needed.getAsLong());
    donors.removeAll(mirrors.refusals().keySet());
    if (donors.isEmpty() && !mirrors.refusals().isEmpty()) {
      problem =
          mirrors.refusals().entrySet().stream()
              .map(
                  it -> "node %d gives none yet (%s)".formatted(it.getKey().value(), it.getValue()))
              .collect(Collectors.joining(", "));
      return;
    } else if (donors.isEmpty()) {
      problem =
          raft.servers().size() > 1
                  || replicator.snapshotNeeded().isEmpty()
                  || replicator.fencing().filter(Fencing::isDue).isPresent()
              ? "no node that has reached that position answers"
              : "no other member has a database; to go on with this file, stop the node, run `marmot cleanup`, move the raft directory aside, and start without --adopt";
      return;
    }
    for (NodeId donor : donors) {
      if (installs(donor, needed.getAsLong())) {
        return;
      }
    }
  }

  /** The last resort for a mirror. */
  private void seed(MirrorSurvey.Result mirrors, long after) throws InterruptedException {
    if (!mirrors.majority()) {
      problem = "no member that answers has a mirror, and none is seeded until a majority is up";
    } else {
      problem = "no member that answers has a mirror, so the farthest one seeds it from its file";
      try {
        if (mirrors.mayBegin()) {
          var unused = replicator.seed(after, survey::rows).toCompletableFuture().get();
          survey.reset();
        }
      } catch (ExecutionException e) {
        problem = "cannot seed a mirror: " + Failures.root(e).getMessage();
        log.atWarn().setCause(e).log("no mirror seeded");
      }
    }
  }

  private boolean installOwnCopy(long needed) throws InterruptedException {
    try {
      Optional<SqliteSnapshot> own =
          ownCopy.snapshot(needed, Files.createDirectories(directory).resolve("rollback.db"));
      if (own.isPresent()) {
        install(own.get());
      }
      return own.isPresent();
    } catch (IOException | RuntimeException e) {
      log.atWarn().setCause(e).log("no snapshot from the mirror");
      return false;
    }
  }

  private boolean installs(NodeId donor, long needed) throws InterruptedException {
    try {
      install(donor, needed);
      return true;
    } catch (IOException | RuntimeException e) {
      problem = "node %d: %s".formatted(donor.value(), e.getMessage());
      log.atWarn().addKeyValue("donor", donor).setCause(e).log("no snapshot from this node");
      return false;
    }
  }

  /** Brings a new snapshot of any other node into a directory, for whoever wants to read it. */
  public SqliteSnapshot fetch(Path into) throws IOException, InterruptedException {
    IOException last =
        new IOException("cannot fetch a snapshot: no other node answers; see `marmot status`");
    for (NodeId donor : donors(0)) {
      try {
        return new SnapshotFetch(raft.to(donor), into, SnapshotFetch.Start.EMPTY)
            .fetch(replicator.newestPosition(), PATIENCE);
      } catch (IOException e) {
        last = e;
      }
    }
    throw last;
  }

  /** Nodes that stand far enough: the author of a failed migration first, then the farthest. */
  private List<NodeId> donors(long position) {
    List<NodeId> donors = new ArrayList<>();
    for (Member member : raft.servers()) {
      Optional<Peer> peer = peers.peer(member.id());
      if (!member.id().equals(self)
          && peer.filter(p -> p.reachable() && p.position() >= position).isPresent()) {
        donors.add(member.id());
      }
    }
    donors.sort(
        Comparator.comparingLong((NodeId node) -> peers.peer(node).map(Peer::position).orElse(-1L))
            .reversed());
    int author =
        replicator
            .mirror()
            .lack()
            .map(MirrorGate.Lack::author)
            .filter(node -> node != 0)
            .or(() -> replicator.mismatch().map(ChecksumMismatchException::author))
            .orElse(0);
    donors.sort(Comparator.comparing(node -> node.value() != author));
    return donors;
  }

  private void install(NodeId donor, long needed) throws IOException, InterruptedException {
    log.atInfo().addKeyValue("donor", donor).addKeyValue("needed", needed).log("fetching snapshot");
    SnapshotFetch fetch =
        new SnapshotFetch(raft.to(donor), directory, target -> PageCopy.copy(database, target));
    fetch
        .telling(done -> coming = ", fetching it from %s: %s".formatted(donor, done))
        .whileDonorWaits(ORDERED_WITHIN, position -> goOnBefore(donor, position));
    SqliteSnapshot snapshot;
    try {
      snapshot = fetch.fetch(needed, PATIENCE);
    } finally {
      replicator.donorWaits(-1);
      coming = "";
    }
    install(snapshot);
  }

  private void install(SqliteSnapshot snapshot) throws IOException, InterruptedException {
    long start = System.nanoTime();
    coming = ", installing it";
    try {
      boolean used = replicator.install(snapshot).toCompletableFuture().get();
      log.atInfo()
          .addKeyValue("position", snapshot.state().position())
          .addKeyValue("used", used)
          .addKeyValue("millis", Duration.ofNanos(System.nanoTime() - start).toMillis())
          .log("snapshot installed");
    } catch (ExecutionException e) {
      Throwable cause = Failures.root(e);
      throw new IOException("cannot install it: " + cause.getMessage(), cause);
    } finally {
      coming = "";
    }
    Files.deleteIfExists(snapshot.path());
  }

  /** The donor's writes may need this node's copies of the logs, to be ordered at all. */
  private void goOnBefore(NodeId donor, long position) {
    if (!raft.witnesses().isEmpty() && othersHaveMajority()) {
      return; // the entries that it would skip are the ones that a witness keeps in case the donor
      // dies
    }
    coming = ", which %s completes when its pending writes are replicated".formatted(donor);
    replicator.donorWaits(position);
  }

  private boolean othersHaveMajority() {
    Set<NodeId> voters = raft.status().get(0).voters();
    long replicating =
        voters.stream()
            .flatMap(node -> peers.peer(node).stream())
            .filter(Peer::isReplicating)
            .count();
    return replicating > voters.size() / 2;
  }

  @Override
  public void close() {
    running = false;
    thread.interrupt();
  }
}
