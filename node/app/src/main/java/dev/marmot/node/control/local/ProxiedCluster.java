package dev.marmot.node.control.local;

import dev.marmot.node.config.Address;
import dev.marmot.proto.v1.MovePrimaryRequest;
import dev.marmot.proto.v1.PrimaryReply;
import dev.marmot.proto.v1.PrimaryRequest;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.locks.LockSupport;
import java.util.function.IntFunction;
import java.util.stream.Stream;

/**
 * A cluster with a primary, in which each node has a proxy and an application. Started by one
 * thread; may be closed by another.
 */
public final class ProxiedCluster implements AutoCloseable {
  private static final Duration WITHIN = Duration.ofSeconds(60);
  private static final Duration POLL = Duration.ofMillis(20);

  private final LocalCluster cluster;
  private final List<SampleApplication> applications = new CopyOnWriteArrayList<>();

  public ProxiedCluster(LocalCluster cluster) {
    this.cluster = cluster;
  }

  /**
   * Starts the applications and the nodes, and waits until all are ready.
   *
   * @param pages the application of each node, by its id
   */
  public void start(
      int size,
      List<String> program,
      List<String> options,
      IntFunction<SampleApplication.Pages> pages)
      throws IOException {
    for (int node = 1; node <= size; node++) {
      applications.add(new SampleApplication(pages.apply(node)));
    }
    var unused =
        cluster.start(
            size,
            program,
            node ->
                Stream.concat(
                        options.stream(),
                        Stream.of(
                            "--writers=primary",
                            "--proxy=" + proxy(node),
                            "--proxy-to=" + application(node)))
                    .toList());
  }

  public Address proxy(int node) {
    return cluster.sparePort(node);
  }

  public Address application(int node) {
    return applications.get(node - 1).address();
  }

  public LocalNode node(int id) {
    return cluster.nodes().get(id - 1);
  }

  /** Waits until all nodes name the same serving primary and could replace it, and returns it. */
  public LocalNode awaitPrimary() {
    long deadline = System.nanoTime() + WITHIN.toNanos();
    while (System.nanoTime() < deadline) {
      List<PrimaryReply> views =
          cluster.nodes().stream()
              .map(
                  node ->
                      node.client().ask(stub -> stub.primary(PrimaryRequest.getDefaultInstance())))
              .toList();
      int primary = views.get(0).getPrimary();
      if (primary > 0
          && views.get(primary - 1).getServing()
          && views.stream()
              .allMatch(
                  view ->
                      view.getPrimary() == primary
                          && view.getCandidatesList().stream()
                              .allMatch(node -> node.getObstacle().isEmpty()))) {
        return node(primary);
      }
      LockSupport.parkNanos(POLL.toNanos());
    }
    throw new IllegalStateException(
        "cannot continue: the nodes have not agreed on a primary within %d s; see their logs"
            .formatted(WITHIN.toSeconds()));
  }

  /** Hands the primary role to a node. */
  public void move(int to) {
    var unused =
        node(to)
            .client()
            .change(stub -> stub.movePrimary(MovePrimaryRequest.newBuilder().setTo(to).build()));
  }

  @Override
  public void close() {
    cluster.close();
    applications.forEach(SampleApplication::close);
    applications.clear();
  }
}
