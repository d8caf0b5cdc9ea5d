package dev.marmot.node.control.local;

import dev.marmot.node.common.trust.CertificateFolder;
import dev.marmot.node.config.Address;
import dev.marmot.node.config.LocalPorts;
import dev.marmot.node.control.ControlException;
import dev.marmot.raft.NodeId;
import java.io.IOException;
import java.io.PrintWriter;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.locks.LockSupport;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/** The processes of one cluster. Started by one thread; may be closed by another. */
public final class LocalCluster implements AutoCloseable {
  private static final Duration READY_WITHIN = Duration.ofSeconds(60);
  private static final Duration CERTIFIED = Duration.ofDays(365);
  private static final Duration BARRIER = Duration.ofSeconds(60);

  private final LocalFolder folder;
  private final PrintWriter out;
  private final boolean tls;
  private @Nullable LocalPorts ports;
  private final List<LocalNode> nodes = new CopyOnWriteArrayList<>();

  /**
   * @param out where the log of a node is shown that does not start
   * @param tls whether the nodes get certificates, and speak TLS to each other
   */
  public LocalCluster(LocalFolder folder, PrintWriter out, boolean tls) {
    this.tls = tls;
    this.folder = folder;
    this.out = out;
  }

  /**
   * Starts all and waits until all are ready; returns how long that took.
   *
   * @param program how to start a {@code marmot} process, without its arguments
   * @param options more options of {@code marmot run}, by node id
   */
  public Duration start(int size, List<String> program, IntFunction<List<String>> options)
      throws IOException {
    LocalPorts chosen = LocalPorts.choose(2 * size + 1); // one may join, and each has a spare port
    ports = chosen;
    certify(size + 1);
    long begin = System.nanoTime();
    for (int id = 1; id <= size; id++) {
      List<String> all = new ArrayList<>(options.apply(id));
      all.add("--bootstrap=" + chosen.bootstrap(size));
      nodes.add(LocalNode.start(folder, id, program, withTls(id, all), chosen));
    }
    for (LocalNode node : nodes) {
      awaitReady(node, begin);
    }
    return Duration.ofNanos(System.nanoTime() - begin);
  }

  /** A free address for a node's own use, once the start has begun. */
  Address sparePort(int node) {
    LocalPorts chosen = Objects.requireNonNull(ports, "start first");
    return chosen.raft(chosen.raftPorts().size() + 1 - node);
  }

  /**
   * Starts one more node, without a file, and waits until it is ready; returns how long it took.
   */
  public Duration join(List<String> program) throws IOException {
    LocalPorts chosen = Objects.requireNonNull(ports, "start first");
    int id = nodes.size() + 1;
    var unused = folder.createNode(id);
    long begin = System.nanoTime();
    LocalNode node =
        LocalNode.start(
            folder, id, program, withTls(id, List.of("--join=" + chosen.raft(1))), chosen);
    nodes.add(node);
    awaitReady(node, begin);
    return Duration.ofNanos(System.nanoTime() - begin);
  }

  private CertificateFolder certificates() {
    return new CertificateFolder(folder.directory().resolve("certs"));
  }

  private void certify(int size) throws IOException {
    if (!tls) {
      return;
    }
    try {
      certificates().init(CERTIFIED);
      for (int id = 1; id <= size; id++) {
        var unused = certificates().node(new NodeId(id), List.of(), CERTIFIED);
      }
    } catch (GeneralSecurityException e) {
      throw new IOException("cannot make certificates: " + e.getMessage(), e);
    }
  }

  private List<String> withTls(int id, List<String> options) {
    List<String> all = new ArrayList<>(options);
    if (tls) {
      all.addAll(certificates().options(new NodeId(id)));
    }
    return all;
  }

  /** Waits until a node that was started again is ready; returns how long that took. */
  public Duration awaitReady(LocalNode node) throws IOException {
    long begin = System.nanoTime();
    awaitReady(node, begin);
    return Duration.ofNanos(System.nanoTime() - begin);
  }

  private void awaitReady(LocalNode node, long begin) throws IOException {
    String why = "it does not answer";
    while (node.process().isAlive() && System.nanoTime() - begin < READY_WITHIN.toNanos()) {
      try {
        if (node.client().status().getReady()) {
          return;
        }
        why = "it answers and is not ready";
      } catch (ControlException e) {
        why = String.valueOf(e.getMessage());
      }
      LockSupport.parkNanos(Duration.ofMillis(50).toNanos());
    }
    node.logTail().forEach(line -> out.println("  n" + node.id() + " | " + line));
    throw new IllegalStateException(
        "cannot continue: node n"
            + node.id()
            + (node.process().isAlive()
                ? " is not ready within " + READY_WITHIN.toSeconds() + " s: " + why
                : " exited with code " + node.process().exitValue())
            + "; its log is above");
  }

  /** Everything written so far is in every file when this returns. */
  public void barriers() {
    nodes.forEach(
        node -> {
          var unused = node.client().barrier(BARRIER);
        });
  }

  public List<LocalNode> nodes() {
    return List.copyOf(nodes);
  }

  public List<Address> panes() {
    return nodes.stream().map(LocalNode::pane).toList();
  }

  /** Stops the processes; all are told before the first is waited for. */
  @Override
  public void close() {
    List<LocalNode> started = new ArrayList<>(nodes);
    started.forEach(node -> node.process().destroy());
    started.forEach(LocalNode::close);
    nodes.removeAll(started);
  }
}
