package dev.marmot.node;

import dev.marmot.node.backup.restore.FromStore;
import dev.marmot.node.cluster.discovery.Discovery;
import dev.marmot.node.cluster.identity.NodeDirectory;
import dev.marmot.node.config.NodeConfig;
import dev.marmot.node.control.api.ControlPlane;
import dev.marmot.node.control.handler.ServerControl;
import dev.marmot.node.failover.primary.Primaries;
import dev.marmot.node.upgrade.RemovedOptions;
import dev.marmot.proto.v1.ControlGrpc;
import dev.marmot.proto.v1.DrainRequest;
import dev.marmot.raft.Failures;
import dev.marmot.raft.NodeId;
import dev.marmot.sqlite.FileFaults;
import dev.marmot.sqlite.file.db.DatabaseFile;
import dev.marmot.sqlite.file.db.DatabaseLock;
import dev.marmot.sqlite.file.db.Extensions;
import dev.marmot.sqlite.file.db.Ownership;
import dev.marmot.sqlite.file.db.PrivateFiles;
import dev.marmot.sqlite.file.triggers.Cleanup;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A running node, from its start to its end. Thread-safe. */
public final class Node implements RunningNode {
  private static final Logger log = LoggerFactory.getLogger(Node.class);

  private static final long HAND_OVER_MILLIS = 2_000;
  private static final Duration LAST_COMMITS = Duration.ofSeconds(10);
  private static final long QUORUM_CHECK_MILLIS = 250;

  private final Parts parts = new Parts();
  private final CompletableFuture<Void> ended = new CompletableFuture<>();

  private final ControlPlane control;

  /** Empty on a witness. */
  private final Optional<Primaries> primaries;

  private Node(NodeConfig config, Consumer<String> progress) throws IOException {
    try {
      Extensions.add(config.replication().extensions());
      NodeConfig found = Discovery.resolve(config, progress);
      new FromStore(found, progress).restore();
      createDatabase(found);
      control = assemble(found, progress);
      primaries =
          control instanceof ServerControl server
              ? Optional.of(server.primaries())
              : Optional.empty();
    } catch (IOException | RuntimeException e) {
      parts.close();
      throw e;
    }
  }

  /** Call it before a node's configuration file is read; see {@link RemovedOptions}. */
  public static void upgradeConfiguration(Path file) throws IOException {
    RemovedOptions.dropFrom(file);
  }

  private ControlPlane assemble(NodeConfig config, Consumer<String> progress) throws IOException {
    if (config.witness()) {
      return new WitnessAssembly(config, parts, this::fail).assemble(progress);
    }
    return config.replicatesDirectory()
        ? new DirectoryAssembly(config, parts, this::fail).assemble(progress)
        : new Assembly(config, parts, this::fail).assemble(progress);
  }

  /**
   * Starts a node. Returns as soon as its parts run, without waiting for a quorum.
   *
   * @param progress told, in words for the operator, what the start is doing
   * @throws IllegalStateException when it cannot start, with a message for the operator
   */
  public static RunningNode start(NodeConfig config, Consumer<String> progress) {
    try {
      return new Node(config, progress);
    } catch (IOException e) {
      throw new IllegalStateException(cannotStart(config.self(), e), e);
    }
  }

  /**
   * For {@code --create-db}. A member or a node that joins downloads its file instead, and a
   * journal without its database may hold rows that SQLite would discard.
   */
  private static void createDatabase(NodeConfig config) throws IOException {
    if (config.availability().membership().createsDatabase()
        && !config.witness()
        && config.raft().join().isEmpty()
        && !NodeDirectory.hasIdentity(config.raft().directory())
        && Stream.of("", "-wal", "-journal")
            .noneMatch(suffix -> Files.exists(Path.of(config.database() + suffix)))) {
      Ownership.check(config.database());
      Ownership.assignNew(PrivateFiles.create(config.database()));
      log.atInfo().addKeyValue("database", config.database()).log("empty database created");
    }
  }

  /** What the operator reads; much of it is said where it was found. */
  private static String cannotStart(NodeId self, IOException failure) {
    String message = String.valueOf(failure.getMessage());
    return message.startsWith("cannot ")
        ? message
        : "cannot start node %d: %s".formatted(self.value(), FileFaults.advice(failure));
  }

  /** Removes every trace of Marmot from a SQLite file. */
  public static Cleanup.Cleaned cleanup(Path database) {
    DatabaseLock lock = DatabaseLock.take(database, "marmot cleanup");
    boolean done = false;
    try {
      Cleanup.Cleaned cleaned =
          new Cleanup(new DatabaseFile(database, Duration.ofSeconds(5))).run();
      done = true;
      return cleaned;
    } finally {
      if (done) {
        lock.remove();
      } else {
        lock.close();
      }
    }
  }

  private void fail(Throwable failure) {
    log.atError().setCause(failure).log("node failed");
    ended.completeExceptionally(failure);
  }

  @Override
  public ControlPlane control() {
    return control;
  }

  @Override
  public void awaitTermination() throws InterruptedException {
    try {
      ended.get();
    } catch (ExecutionException e) {
      Throwable cause = e.getCause();
      throw new IllegalStateException(
          String.valueOf(cause == null ? e.getMessage() : cause.getMessage()), cause);
    }
  }

  @Override
  public synchronized void close() {
    if (!ended.isDone()) {
      primaries.ifPresent(Primaries::leave);
      sendLastCommits();
      handOver();
    }
    parts.close();
    ended.complete(null);
  }

  /**
   * An application that stops before its node leaves commits that would wait for the next start.
   */
  private void sendLastCommits() {
    try {
      if (control instanceof ServerControl server && server.readiness().ready() && !flush(server)) {
        log.atWarn()
            .log(
                "stopping with commits that are not replicated; they are sent after the next start");
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (ExecutionException | RuntimeException e) {
      log.atWarn()
          .addKeyValue("reason", Failures.reason(e))
          .log("stopping without sending the last commits");
    }
  }

  /** Gives up early if the quorum goes, as when all nodes stop together. */
  private static boolean flush(ServerControl server)
      throws InterruptedException, ExecutionException {
    CompletableFuture<Long> sent = server.flush().toCompletableFuture();
    long deadline = System.nanoTime() + LAST_COMMITS.toNanos();
    while (true) {
      try {
        var unused = sent.get(QUORUM_CHECK_MILLIS, TimeUnit.MILLISECONDS);
        return true;
      } catch (TimeoutException e) {
        if (System.nanoTime() - deadline > 0 || !server.readiness().ready()) {
          return false;
        }
      }
    }
  }

  /** Spares the other nodes an election timeout. */
  private void handOver() {
    try {
      var unused =
          control
              .call(ControlGrpc.getDrainMethod(), DrainRequest.getDefaultInstance())
              .toCompletableFuture()
              .get(HAND_OVER_MILLIS, TimeUnit.MILLISECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (ExecutionException | TimeoutException | RuntimeException e) {
      log.atDebug().setCause(e).log("leadership not transferred"); // nobody may be there to lead
    }
  }
}
