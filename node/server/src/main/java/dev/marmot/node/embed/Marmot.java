package dev.marmot.node.embed;

import dev.marmot.node.Node;
import dev.marmot.node.RunningNode;
import dev.marmot.node.config.NodeConfig;
import dev.marmot.node.config.NodeConfigLoader;
import dev.marmot.node.control.ControlException;
import dev.marmot.node.feed.event.ChangeEvent;
import dev.marmot.proto.v1.BarrierRequest;
import dev.marmot.proto.v1.ChangesRequest;
import dev.marmot.proto.v1.ConflictEntry;
import dev.marmot.proto.v1.ConflictsReply;
import dev.marmot.proto.v1.ConflictsRequest;
import dev.marmot.proto.v1.ControlGrpc;
import dev.marmot.proto.v1.PositionRequest;
import dev.marmot.proto.v1.StatusReply;
import dev.marmot.proto.v1.StatusRequest;
import dev.marmot.proto.v1.WaitRequest;
import dev.marmot.sqlite.db.ApplicationTransactions;
import io.grpc.MethodDescriptor;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * A node inside this process, for applications on the JVM. The application goes on using its SQLite
 * file as before, with any driver. Thread-safe.
 *
 * <p>Calls that fail throw a {@link ControlException}; its kind says whether to repeat them.
 */
public final class Marmot implements AutoCloseable {

  private final RunningNode node;
  private final Path database;

  private Marmot(RunningNode node, Path database) {
    this.node = node;
    this.database = database;
    ApplicationTransactions.embedded(database, true);
  }

  /**
   * Starts a node. Returns as soon as its parts run; {@link #awaitReady} returns when it
   * replicates.
   *
   * @param options of {@code marmot run}, by name without dashes, such as {@code db-path}
   * @throws dev.marmot.node.config.InvalidConfigException when they cannot be used
   * @throws IllegalStateException when the node cannot start, with the reason
   */
  public static Marmot open(Map<String, String> options) {
    return open(options, Map.of());
  }

  /**
   * The same with secrets.
   *
   * @param environment what {@code marmot run} would read in its own, such as the secrets of sinks
   */
  public static Marmot open(Map<String, String> options, Map<String, String> environment) {
    NodeConfig config = NodeConfigLoader.load(options, environment);
    return new Marmot(Node.start(config, progress -> {}), config.database());
  }

  /**
   * Returns when this node replicates.
   *
   * @throws ControlException when it does not within this time, with the reasons
   */
  public void awaitReady(Duration limit) throws InterruptedException {
    node.control().awaitReady(limit);
  }

  /** What {@code marmot status} shows. */
  public StatusReply status() {
    return call(ControlGrpc.getStatusMethod(), StatusRequest.getDefaultInstance());
  }

  /**
   * Returns when everything that was committed anywhere before is visible in this node's file, and
   * its own commits are on the others.
   */
  public void barrier(Duration limit) {
    BarrierRequest request = BarrierRequest.newBuilder().setTimeoutMillis(limit.toMillis()).build();
    var unused = call(ControlGrpc.getBarrierMethod(), request);
  }

  /**
   * Where this node stands once everything is ordered that the application has committed. Whoever
   * waits for it on another node finds it there.
   */
  public long position() {
    return call(ControlGrpc.getPositionMethod(), PositionRequest.getDefaultInstance())
        .getPosition();
  }

  /** Returns when this node's file stands at a position or later. */
  public void await(long position, Duration limit) {
    WaitRequest request =
        WaitRequest.newBuilder().setPosition(position).setTimeoutMillis(limit.toMillis()).build();
    var unused = call(ControlGrpc.getWaitMethod(), request);
  }

  /** The conflict log: entries with a larger id, oldest first, read page by page. */
  public Stream<ConflictEntry> conflicts(long after) {
    return Stream.iterate(
            page(after),
            page -> page.getConflictsCount() > 0,
            page -> page(page.getConflicts(page.getConflictsCount() - 1).getId()))
        .flatMap(page -> page.getConflictsList().stream());
  }

  /**
   * Tells a listener of the events of the change feed, on the calling thread, until that is
   * interrupted, the listener throws, or the node closes. It needs the option {@code feed}.
   *
   * @param request where to begin, and what is wanted
   */
  public void watch(ChangesRequest request, Consumer<ChangeEvent> listener)
      throws InterruptedException {
    node.control().changes(request, events -> events.forEach(listener));
  }

  private ConflictsReply page(long after) {
    return call(
        ControlGrpc.getConflictsMethod(), ConflictsRequest.newBuilder().setAfter(after).build());
  }

  private <Q, R> R call(MethodDescriptor<Q, R> method, Q request) {
    return node.control().answer(method, request);
  }

  /** Stops taking part. The application may go on writing; that is sent after the next start. */
  @Override
  public void close() {
    node.close();
    ApplicationTransactions.embedded(database, false);
  }
}
