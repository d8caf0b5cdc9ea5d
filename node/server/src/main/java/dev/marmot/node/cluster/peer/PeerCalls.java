package dev.marmot.node.cluster.peer;

import dev.marmot.node.cluster.identity.Identities;
import dev.marmot.node.common.replica.Replica;
import dev.marmot.proto.v1.AwaitPositionReply;
import dev.marmot.proto.v1.AwaitPositionRequest;
import dev.marmot.proto.v1.FlushReply;
import dev.marmot.proto.v1.FlushRequest;
import dev.marmot.proto.v1.HelloReply;
import dev.marmot.proto.v1.HelloRequest;
import dev.marmot.proto.v1.NodeIdentity;
import dev.marmot.proto.v1.NodeSummary;
import dev.marmot.raft.Audience;
import dev.marmot.raft.NodeId;
import dev.marmot.raft.PeerHandler;
import dev.marmot.raft.PeerMethod;
import dev.marmot.raft.RaftNode;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** The calls between nodes: how this node answers them, and how it makes them. Thread-safe. */
public final class PeerCalls {
  private static final PeerMethod<HelloRequest, HelloReply> HELLO =
      new PeerMethod<>("hello", HelloRequest.parser(), HelloReply.parser(), Audience.ANYBODY);
  private static final PeerMethod<FlushRequest, FlushReply> FLUSH =
      new PeerMethod<>("flush", FlushRequest.parser(), FlushReply.parser());
  private static final PeerMethod<AwaitPositionRequest, AwaitPositionReply> AWAIT =
      new PeerMethod<>("await", AwaitPositionRequest.parser(), AwaitPositionReply.parser());

  private PeerCalls() {}

  /**
   * What a node says of itself. Immutable.
   *
   * @param position order log index at which its file stands
   * @param name of this life of it in the raft logs; empty while it starts
   * @param replicating whether it does, or did since it was started
   * @param summary empty while it starts
   */
  public record Standing(
      long position, String name, boolean replicating, Optional<NodeSummary> summary) {}

  /**
   * What this node answers.
   *
   * @param standing how this node stands
   * @param introduced told who introduced itself
   */
  public static Map<String, PeerHandler> handlers(
      NodeIdentity identity,
      Replica replica,
      Supplier<Standing> standing,
      Consumer<NodeIdentity> introduced) {
    return Map.ofEntries(
        helloHandler(identity, standing, introduced),
        FLUSH.by(request -> flushed(replica, request)),
        AWAIT.by(request -> reached(replica, request)));
  }

  private static CompletionStage<FlushReply> flushed(Replica replica, FlushRequest request) {
    CompletionStage<?> searched =
        request.getWhole() ? replica.findMissedWrites() : CompletableFuture.completedFuture(true);
    List<NodeId> receivers = request.getReceiversList().stream().map(NodeId::new).toList();
    return searched
        .thenCompose(_ -> replica.flush(receivers, Duration.ofMillis(request.getTimeoutMillis())))
        .thenApply(at -> FlushReply.newBuilder().setPosition(at).build());
  }

  /** The entries up to that position may have brought a table that this node refuses. */
  private static CompletionStage<AwaitPositionReply> reached(
      Replica replica, AwaitPositionRequest request) {
    CompletionStage<AwaitPositionReply.Builder> reply =
        replica
            .reached(request.getPosition())
            .thenApply(AwaitPositionReply.newBuilder()::setPosition);
    if (request.getWhole()) {
      reply = reply.thenCompose(it -> replica.behind().thenApply(it::addAllBehind));
    }
    return reply.thenApply(AwaitPositionReply.Builder::build);
  }

  /** What a witness answers: it has no commits of its own. */
  public static Map<String, PeerHandler> witnessHandlers(
      NodeIdentity identity, Supplier<Standing> standing, Consumer<NodeIdentity> introduced) {
    return Map.ofEntries(
        helloHandler(identity, standing, introduced),
        FLUSH.atOnce(request -> FlushReply.getDefaultInstance()));
  }

  private static Map.Entry<String, PeerHandler> helloHandler(
      NodeIdentity identity, Supplier<Standing> standing, Consumer<NodeIdentity> introduced) {
    return HELLO.atOnce(
        request -> {
          Standing now = standing.get();
          String refusal = Identities.differsFromPeer(identity, request.getIdentity()).orElse("");
          introduced.accept(request.getIdentity());
          HelloReply.Builder reply =
              HelloReply.newBuilder()
                  .setIdentity(identity)
                  .setRefusal(refusal)
                  .setPosition(now.position())
                  .setName(now.name())
                  .setReplicating(now.replicating());
          now.summary().ifPresent(reply::setSummary);
          return reply.setNowMillis(System.currentTimeMillis()).build();
        });
  }

  /** Introduces this node to another one. */
  static CompletableFuture<HelloReply> hello(
      RaftNode raft, NodeId to, NodeIdentity identity, Duration timeout) {
    HelloRequest request = HelloRequest.newBuilder().setIdentity(identity).build();
    return HELLO.call(raft.to(to), request, timeout);
  }

  /**
   * Has another node's committed changes ordered; answers where that ended.
   *
   * @param receivers the nodes that must also have its conflict log
   */
  public static CompletableFuture<Long> flush(
      RaftNode raft, NodeId to, List<NodeId> receivers, Duration timeout) {
    return flush(raft, to, receivers, timeout, false);
  }

  /**
   * @param whole whether it looks for missed writes first
   */
  static CompletableFuture<Long> flush(
      RaftNode raft, NodeId to, List<NodeId> receivers, Duration timeout, boolean whole) {
    FlushRequest request =
        FlushRequest.newBuilder()
            .addAllReceivers(receivers.stream().map(NodeId::value).toList())
            .setTimeoutMillis(timeout.toMillis())
            .setWhole(whole)
            .build();
    return FLUSH.call(raft.to(to), request, timeout).thenApply(FlushReply::getPosition);
  }

  /** Answers when another node's file stands at a position. */
  public static CompletableFuture<Long> await(
      RaftNode raft, NodeId to, long position, Duration timeout) {
    return AWAIT
        .call(raft.to(to), AwaitPositionRequest.newBuilder().setPosition(position).build(), timeout)
        .thenApply(AwaitPositionReply::getPosition);
  }

  /** The same, and answers with the rows and tables that stay behind on that node. */
  static CompletableFuture<List<String>> awaitWhole(
      RaftNode raft, NodeId to, long position, Duration timeout) {
    AwaitPositionRequest request =
        AwaitPositionRequest.newBuilder().setPosition(position).setWhole(true).build();
    return AWAIT.call(raft.to(to), request, timeout).thenApply(AwaitPositionReply::getBehindList);
  }
}
