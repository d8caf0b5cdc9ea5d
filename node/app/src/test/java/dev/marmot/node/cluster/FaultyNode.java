package dev.marmot.node.cluster;

import dev.marmot.node.Node;
import dev.marmot.node.RunningNode;
import dev.marmot.node.common.trust.Users;
import dev.marmot.node.config.Address;
import dev.marmot.node.config.AuthKey;
import dev.marmot.node.config.NodeConfig.PaneConfig;
import dev.marmot.node.config.NodeConfigLoader;
import dev.marmot.node.control.api.ControlPlane;
import dev.marmot.node.control.api.PaneServer;
import dev.marmot.node.control.api.Readiness;
import dev.marmot.node.feed.event.ChangeEvent;
import dev.marmot.proto.v1.ChangesRequest;
import io.grpc.MethodDescriptor;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;

/** A real node in this process, whose control API a test can delay or fail. Thread-safe. */
final class FaultyNode implements ControlPlane, AutoCloseable {
  /** A call of such a name waits for its future, and fails with it. */
  final Map<String, CompletableFuture<?>> gates = new ConcurrentHashMap<>();

  private final RunningNode node;
  private final PaneServer pane;

  FaultyNode(Map<String, String> options, Path users) throws IOException, InterruptedException {
    node = Node.start(NodeConfigLoader.load(options, Map.of()), step -> {});
    PaneConfig config =
        new PaneConfig(
            new Address("127.0.0.1", 0),
            AuthKey.NONE,
            Optional.of(Users.watch(users)),
            Optional.empty(),
            Optional.empty());
    pane = PaneServer.open("n" + options.get("node-id"), config, this);
  }

  String address() {
    return "http://127.0.0.1:" + pane.port() + "/";
  }

  @Override
  public <Q, R> CompletionStage<R> call(MethodDescriptor<Q, R> method, Q request) {
    return gates
        .getOrDefault(String.valueOf(method.getBareMethodName()), CompletableFuture.allOf())
        .thenCompose(open -> node.control().call(method, request));
  }

  @Override
  public boolean alive() {
    return node.control().alive();
  }

  @Override
  public String metrics() {
    return node.control().metrics();
  }

  @Override
  public Readiness readiness() {
    return node.control().readiness();
  }

  @Override
  public void changes(ChangesRequest request, Consumer<List<ChangeEvent>> batches)
      throws InterruptedException {
    node.control().changes(request, batches);
  }

  @Override
  public void close() {
    pane.close();
    node.close();
  }
}
