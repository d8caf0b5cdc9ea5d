package dev.marmot.node.control.api;

import dev.marmot.node.cluster.identity.NodeDirectory;
import dev.marmot.node.cluster.start.Introduction;
import dev.marmot.node.cluster.start.Version;
import dev.marmot.node.common.calls.CallHandlers;
import dev.marmot.node.config.Address;
import dev.marmot.node.config.NodeConfig;
import dev.marmot.node.control.ControlException;
import dev.marmot.node.control.ControlException.Kind;
import dev.marmot.node.feed.event.ChangeEvent;
import dev.marmot.proto.v1.ChangesRequest;
import dev.marmot.proto.v1.ControlGrpc;
import dev.marmot.proto.v1.JoinClusterReply;
import dev.marmot.proto.v1.JoinClusterRequest;
import dev.marmot.proto.v1.NodeIdentity;
import dev.marmot.proto.v1.StatusReply;
import dev.marmot.proto.v1.StatusRequest;
import dev.marmot.proto.v1.WorkReply;
import io.grpc.MethodDescriptor;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * What the control pane of a node answers while the node starts, which may take long: while it
 * waits to be told which cluster to join ({@code marmot run --follow}), brings a database, reads
 * its file. Then what that node answers. What it was told survives a restart. Thread-safe.
 */
public final class Starting implements ControlPlane {
  private final NodeConfig config;
  private final CompletableFuture<Address> told = new CompletableFuture<>();
  private final CallHandlers handlers =
      new CallHandlers()
          .atOnce(ControlGrpc.getStatusMethod(), this::status)
          .atOnce(ControlGrpc.getJoinMethod(), this::join)
          .atOnce(ControlGrpc.getWorkMethod(), request -> WorkReply.getDefaultInstance());
  private volatile @Nullable ControlPlane node;
  private volatile String progress = "";

  public Starting(NodeConfig config) {
    this.config = config;
  }

  /** What the node is to be started with; a node that follows waits until somebody said it. */
  public NodeConfig await() throws IOException, InterruptedException {
    if (!config.raft().follow()) {
      return config;
    }
    try (NodeDirectory directory = NodeDirectory.open(config.raft().directory())) {
      Optional<Address> before = directory.told().map(Address::parse);
      Address member = before.isPresent() ? before.get() : told.get();
      directory.told(member.toString());
      return config.joining(member);
    } catch (ExecutionException e) {
      throw new IllegalStateException(e);
    }
  }

  /** What the start is doing now. */
  public void progress(String what) {
    progress = what;
  }

  /** The node runs, and answers from now on. */
  public void became(ControlPlane started) {
    node = started;
  }

  private boolean untold() {
    return config.raft().follow() && !told.isDone() && progress.isEmpty();
  }

  private String waiting() {
    String now = progress;
    if (untold()) {
      return "this node waits to be told which cluster to join (marmot join --to HOST:PORT)";
    }
    return "this node is starting" + (now.isEmpty() ? "" : ": " + now);
  }

  @Override
  public <Q, R> CompletionStage<R> call(MethodDescriptor<Q, R> method, Q request) {
    ControlPlane now = node;
    if (now != null && !method.equals(ControlGrpc.getJoinMethod())) {
      return now.call(method, request);
    }
    if (!handlers.knows(method)) {
      throw new ControlException(Kind.UNAVAILABLE, "cannot do this yet: " + waiting());
    }
    return handlers.call(method, request);
  }

  private JoinClusterReply join(JoinClusterRequest request) {
    String to = request.getTo();
    if (!config.raft().follow()) {
      throw notWaiting(request);
    }
    Address member;
    try {
      member = Address.parse(to);
    } catch (IllegalArgumentException e) {
      throw new ControlException(Kind.INVALID, "to: " + e.getMessage() + " (got " + to + ")", e);
    }
    NodeIdentity cluster;
    try {
      cluster = new Introduction(config).describe(member).getIdentity();
    } catch (IOException e) {
      throw new ControlException(Kind.UNAVAILABLE, String.valueOf(e.getMessage()), e);
    }
    if (!told.complete(member) && !told.join().equals(member)) {
      throw new ControlException(
          Kind.INVALID, "cannot join through %s: this node was told %s".formatted(to, told.join()));
    }
    return JoinClusterReply.newBuilder()
        .setNode(config.self().value())
        .setCluster(cluster.getClusterName())
        .build();
  }

  /** What a node says that was not started to be told which cluster to join. */
  public static ControlException notWaiting(JoinClusterRequest request) {
    return new ControlException(
        Kind.INVALID,
        "cannot join through %s: this node does not wait for that (run --follow)"
            .formatted(request.getTo()));
  }

  private StatusReply status(StatusRequest request) {
    return StatusReply.newBuilder()
        .setNode(config.self().value())
        .setVersion(Version.current())
        .setState(untold() ? "WAITING_TO_JOIN" : "STARTING")
        .setDatabase(config.database().toString())
        .setPositionIndex(-1)
        .addWarnings(waiting())
        .build();
  }

  @Override
  public Readiness readiness() {
    ControlPlane now = node;
    return now == null ? Readiness.notYet(waiting()) : now.readiness();
  }

  @Override
  public String metrics() {
    ControlPlane now = node;
    if (now == null) {
      throw new ControlException(Kind.UNAVAILABLE, "cannot measure yet: " + waiting());
    }
    return now.metrics();
  }

  @Override
  public boolean isPrimary() {
    ControlPlane now = node;
    return now != null && now.isPrimary();
  }

  @Override
  public boolean isUsable() {
    ControlPlane now = node;
    return now != null && now.isUsable();
  }

  @Override
  public boolean alive() {
    ControlPlane now = node;
    return now == null || now.alive();
  }

  @Override
  public void changes(ChangesRequest request, Consumer<List<ChangeEvent>> batches)
      throws InterruptedException {
    ControlPlane now = node;
    if (now == null) {
      throw new ControlException(Kind.UNAVAILABLE, "cannot serve the feed yet: " + waiting());
    }
    now.changes(request, batches);
  }
}
