package dev.marmot.node.embed;

import dev.marmot.node.Node;
import dev.marmot.node.RunningNode;
import dev.marmot.node.common.calls.Faults;
import dev.marmot.node.config.NodeConfig;
import dev.marmot.node.control.ControlException;
import dev.marmot.node.control.ControlException.Kind;
import dev.marmot.node.feed.event.ChangeEvent;
import dev.marmot.proto.v1.BarrierRequest;
import dev.marmot.proto.v1.ChangesRequest;
import dev.marmot.proto.v1.ConflictEntry;
import dev.marmot.proto.v1.ConflictsReply;
import dev.marmot.proto.v1.ConflictsRequest;
import dev.marmot.proto.v1.ControlGrpc;
import dev.marmot.proto.v1.MovePrimaryRequest;
import dev.marmot.proto.v1.PositionRequest;
import dev.marmot.proto.v1.StatusReply;
import dev.marmot.proto.v1.StatusRequest;
import dev.marmot.proto.v1.WaitRequest;
import dev.marmot.raft.JobThread;
import dev.marmot.sqlite.file.db.ApplicationTransactions;
import dev.marmot.sqlite.file.db.DatabaseFileException;
import dev.marmot.sqlite.file.db.SqliteCopies;
import dev.marmot.sqlite.file.db.SqliteVersion;
import io.grpc.MethodDescriptor;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A Marmot node inside this process. The application keeps using its SQLite file through its own
 * connections. Thread-safe.
 *
 * <p>The process must have one copy of SQLite: the application and this library must get
 * sqlite-jdbc from the same class loader. If a second copy is loaded later, the node stops using
 * the file.
 *
 * <p>Every method except {@link #open} and {@link #close} throws a {@link ControlException} when it
 * fails; its {@linkplain ControlException#kind kind} says whether to retry. The kind is {@link
 * Kind#UNAVAILABLE} after {@link #close}. It is {@link Kind#FAILED} after the node has stopped
 * itself, for example because it was removed from the cluster or found a second SQLite. Only
 * methods that declare {@link InterruptedException} respond to interrupts.
 */
public final class Marmot implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(Marmot.class);

  private final RunningNode node;
  private final Path database;
  private final boolean guarded;
  private final AtomicBoolean closed = new AtomicBoolean();
  private volatile @Nullable Throwable failure;

  private Marmot(RunningNode node, Path database, boolean guarded) {
    this.node = node;
    this.database = database;
    this.guarded = guarded;
    ApplicationTransactions.embedded(database, true);
  }

  /**
   * Starts a node with an empty environment.
   *
   * @param options as for {@link #open(Map, Map)}
   * @return the running node, which the caller must close
   * @throws dev.marmot.node.config.InvalidConfigException if an option is missing or invalid
   * @throws IllegalStateException if the node cannot start; the message gives reason and remedy
   */
  public static Marmot open(Map<String, String> options) {
    return open(options, Map.of());
  }

  /**
   * Starts a node. Blocks, without a time limit, while the node discovers its peers, downloads or
   * restores a database, or installs its triggers. It does not wait for a quorum; {@link
   * #awaitReady} does.
   *
   * @param options the options of {@code marmot run} without dashes, such as {@code node-id} and
   *     {@code db-path}. Unknown options, and those for the control API and for logging, are
   *     ignored with a warning. {@code allow-second-sqlite=true} turns off the check for a second
   *     SQLite, which is safe only if that copy never opens this file
   * @param environment read in place of the process's environment: secrets, and options such as
   *     {@code MARMOT_NODE_ID}. rclone and the OpenTelemetry exporter get it on top of the
   *     process's
   * @return the running node, which the caller must close
   * @throws dev.marmot.node.config.InvalidConfigException if an option is missing or invalid
   * @throws IllegalStateException if the node cannot start, for example because SQLite is too old
   *     or loaded twice; the message gives reason and remedy
   */
  public static Marmot open(Map<String, String> options, Map<String, String> environment) {
    EmbeddedOptions given = EmbeddedOptions.read(options, environment);
    given.warnings().forEach(warning -> log.atWarn().log(warning));
    Marmot marmot = start(given.config(), !given.allowSecondSqlite());
    JobThread.daemon(given.config().self() + "-supervisor", marmot::closeOnFailure).start();
    return marmot;
  }

  private static Marmot start(NodeConfig config, boolean guarded) {
    Path database = config.database();
    if (guarded) {
      SqliteCopies.guard(database);
    }
    RunningNode node = null;
    try {
      checkSqlite(database);
      node = Node.start(config, step -> log.atDebug().addKeyValue("step", step).log("starting"));
      return new Marmot(node, database, guarded);
    } finally {
      if (guarded && node == null) {
        SqliteCopies.release(database);
      }
    }
  }

  private static void checkSqlite(Path database) {
    try {
      SqliteVersion.check();
      SqliteCopies.check(database);
    } catch (DatabaseFileException e) {
      throw new IllegalStateException(e.getMessage(), e);
    }
  }

  /** A node that has failed must not go on voting. A sidecar exits then. */
  private void closeOnFailure() {
    try {
      node.awaitTermination();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (IllegalStateException e) {
      failure = e;
      close();
    }
  }

  /**
   * Blocks until this node replicates, which needs a quorum. The first start of a cluster needs all
   * of its nodes. The application may use the file before that.
   *
   * @param limit how long to wait
   * @throws ControlException {@link Kind#TIMEOUT} if the node is not ready in time; the message
   *     lists the reasons
   * @throws InterruptedException if the thread is interrupted while it waits
   */
  public void awaitReady(Duration limit) throws InterruptedException {
    node.control().awaitReady(limit, this::checkRunning);
  }

  /**
   * Reports this node's state. Reads the file, but waits for no other node.
   *
   * @return what {@code marmot status} shows
   */
  public StatusReply status() {
    return call(ControlGrpc.getStatusMethod(), StatusRequest.getDefaultInstance());
  }

  /**
   * Tells whether this node is the primary and accepts writes. Does not block.
   *
   * @return false on a standby, during a handover, and when all nodes write
   */
  public boolean isPrimary() {
    checkRunning();
    return node.control().isPrimary();
  }

  /**
   * Blocks until another node has taken over as the primary; no commit is lost.
   *
   * @param to id of the new primary
   * @throws ControlException {@link Kind#INVALID} if the cluster has no primary or no such member;
   *     {@link Kind#UNAVAILABLE} if that node cannot take over now; {@link Kind#UNKNOWN_OUTCOME} if
   *     it has not within ten seconds
   */
  public void movePrimary(int to) {
    var unused =
        call(ControlGrpc.getMovePrimaryMethod(), MovePrimaryRequest.newBuilder().setTo(to).build());
  }

  /**
   * Blocks until every transaction that was committed on any node before this call is visible in
   * this node's file, and this node's commits are on the others. All nodes must be reachable.
   *
   * @param limit how long to wait, at most one hour; less than a millisecond means 30 seconds
   * @throws ControlException {@link Kind#TIMEOUT} if that is not confirmed in time, which is safe
   *     to retry; {@link Kind#INVALID} if the limit is negative or too long
   */
  public void barrier(Duration limit) {
    BarrierRequest request = BarrierRequest.newBuilder().setTimeoutMillis(limit.toMillis()).build();
    var unused = call(ControlGrpc.getBarrierMethod(), request);
  }

  /**
   * Blocks, for at most 30 seconds, until a quorum has ordered everything that the application has
   * committed to this file.
   *
   * @return a position that includes those commits; pass it to {@link #await} on another node to
   *     read them there
   * @throws ControlException {@link Kind#TIMEOUT} if they are not ordered in time. They stay in the
   *     file and replicate later, so retry this call, not the transaction. {@link Kind#FAILED} if
   *     this node lost the primary role and rolled commits back within the last minute
   */
  public long position() {
    return call(ControlGrpc.getPositionMethod(), PositionRequest.getDefaultInstance())
        .getPosition();
  }

  /**
   * Blocks until this node's file has reached a position.
   *
   * @param position from {@link #position} on any node of the cluster
   * @param limit how long to wait, at most one hour; less than a millisecond means 30 seconds
   * @throws ControlException {@link Kind#TIMEOUT} if it is not reached in time, which is safe to
   *     retry; {@link Kind#INVALID} if the limit is negative or too long
   */
  public void await(long position, Duration limit) {
    WaitRequest request =
        WaitRequest.newBuilder().setPosition(position).setTimeoutMillis(limit.toMillis()).build();
    var unused = call(ControlGrpc.getWaitMethod(), request);
  }

  /**
   * Reads this node's conflict log. The stream reads further pages from the file while it is
   * consumed, so its operations can throw, too. It need not be closed.
   *
   * @param after the id of the last entry already seen; 0 for all
   * @return the entries with a larger id, oldest first
   * @throws ControlException {@link Kind#INVALID} if the id is negative
   */
  public Stream<ConflictEntry> conflicts(long after) {
    return Stream.iterate(
            page(after),
            page -> page.getConflictsCount() > 0,
            page -> page(page.getConflicts(page.getConflictsCount() - 1).getId()))
        .flatMap(page -> page.getConflictsList().stream());
  }

  /**
   * Passes the change feed to a listener, in order and on the calling thread. Blocks without a time
   * limit and ends only by throwing: when the thread is interrupted, the listener throws or the
   * node closes. Requires the option {@code feed}.
   *
   * @param request where to begin, and which tables and operations to include
   * @param listener receives each event; a slow one does not delay replication
   * @throws ControlException {@link Kind#GONE} if the feed no longer has the next event; {@link
   *     Kind#INVALID} if the request is wrong
   * @throws InterruptedException if the thread is interrupted
   */
  public void watch(ChangesRequest request, Consumer<ChangeEvent> listener)
      throws InterruptedException {
    checkRunning();
    node.control()
        .changes(
            request,
            events -> {
              checkRunning();
              events.forEach(listener);
            });
  }

  private ConflictsReply page(long after) {
    return call(
        ControlGrpc.getConflictsMethod(), ConflictsRequest.newBuilder().setAfter(after).build());
  }

  private <Q, R> R call(MethodDescriptor<Q, R> method, Q request) {
    checkRunning();
    try {
      return node.control().answer(method, request);
    } catch (RuntimeException e) {
      checkRunning(); // the better explanation, if there is one
      throw Faults.of(e);
    }
  }

  private void checkRunning() {
    Throwable stopped = failure;
    if (stopped != null) {
      throw new ControlException(Kind.FAILED, String.valueOf(stopped.getMessage()), stopped);
    }
    if (closed.get()) {
      throw new ControlException(
          Kind.UNAVAILABLE, "cannot use this node: it is closed; open a new one");
    }
    Optional<String> fault = SqliteCopies.fault(database);
    if (fault.isPresent()) {
      throw new ControlException(Kind.FAILED, fault.get());
    }
  }

  /**
   * Hands leadership to other nodes, waiting up to two seconds for that, then stops the node and
   * blocks until its threads have let go of the file. Idempotent.
   *
   * <p>It does not wait for unsent commits; call {@link #position} first for that. They, and
   * whatever the application writes later, replicate after the next start. A primary first sends
   * its commits and hands over, if another node can take over.
   */
  @Override
  public void close() {
    boolean first = closed.compareAndSet(false, true);
    node.close();
    if (first) {
      ApplicationTransactions.embedded(database, false);
      if (guarded) {
        SqliteCopies.release(database);
      }
    }
  }
}
