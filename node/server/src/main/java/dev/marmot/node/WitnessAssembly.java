package dev.marmot.node;

import dev.marmot.node.config.NodeConfig;
import dev.marmot.node.control.ControlPlane;
import dev.marmot.node.control.handler.WitnessControl;
import dev.marmot.node.control.handler.WitnessStatus;
import dev.marmot.node.discovery.Rediscovery;
import dev.marmot.node.discovery.RollCall;
import dev.marmot.node.feed.TurnDealer;
import dev.marmot.node.format.ClusterFormat;
import dev.marmot.node.history.HistoryRecorder;
import dev.marmot.node.identity.NodeDirectory;
import dev.marmot.node.metrics.Meters;
import dev.marmot.node.peer.PeerCalls;
import dev.marmot.node.peer.PeerWatch;
import dev.marmot.node.peer.WitnessCalls;
import dev.marmot.node.primary.LeaseCalls;
import dev.marmot.node.replication.lease.LeaseVoter;
import dev.marmot.node.start.Admission;
import dev.marmot.node.start.FirstStart;
import dev.marmot.node.witness.WitnessListener;
import dev.marmot.node.witness.WitnessRetention;
import dev.marmot.node.witness.WitnessStart;
import dev.marmot.proto.v1.NodeIdentity;
import dev.marmot.proto.v1.NodeSummary;
import dev.marmot.raft.NodeId;
import dev.marmot.raft.PeerHandler;
import dev.marmot.raft.RaftNode;
import dev.marmot.raft.RaftOptions;
import dev.marmot.raft.ratis.RatisNode;
import dev.marmot.sqlite.WriterTerm;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** Puts the parts of a witness together. Confined to the thread that starts it. */
final class WitnessAssembly {
  private final NodeConfig config;
  private final NodeId self;
  private final Parts parts;
  private final Consumer<Throwable> failed;

  // Other nodes may call before these exist.
  private final CompletableFuture<RaftNode> lateRaft = new CompletableFuture<>();
  private final CompletableFuture<PeerWatch> latePeers = new CompletableFuture<>();
  private final CompletableFuture<WitnessStatus> lateStatus = new CompletableFuture<>();

  /**
   * @param parts receives what has to be closed, also when the start fails midway
   * @param failed told what ends the node later
   */
  WitnessAssembly(NodeConfig config, Parts parts, Consumer<Throwable> failed) {
    this.config = config;
    this.self = config.self();
    this.parts = parts;
    this.failed = failed;
  }

  /** Builds all parts, and starts them. */
  ControlPlane assemble(Consumer<String> progress) throws IOException {
    RatisNode.checkPort(config.raft().bind().host(), config.raft().bind().port());
    NodeDirectory directory = parts.add(NodeDirectory.open(config.raft().directory()));
    WitnessStart start = WitnessStart.prepare(config, directory, progress);
    progress.accept("opening the raft logs");
    NodeIdentity identity = start.identity();
    ClusterFormat format = new ClusterFormat(identity.getFormat(), directory::format);
    FirstStart first = new FirstStart(start.content(), this::position, failed);
    Map<String, PeerHandler> handlers = handlers(identity, format);
    handlers.putAll(first.handlers());
    RaftNode raft =
        parts.add(
            RatisNode.open(options(start, directory, handlers), new WitnessListener(), failed));
    lateRaft.complete(raft);
    WitnessRetention retention = parts.add(new WitnessRetention(config, raft, start.file()));
    if (!first.isOver()) {
      raft.listen(); // its directory may have been emptied, and then it must not vote
    }
    parts
        .add(first)
        .start(
            raft,
            (agreed, take) -> {
              start.file().change(state -> state.setFirst(agreed.toBuilder().clearIdentity()));
              Set<NodeId> witnesses = new HashSet<>(FirstStart.witnesses(agreed));
              witnesses.add(self);
              raft.start(witnesses);
              retention.start();
            });
    directory.address(config.member().address());
    PeerWatch peers = parts.add(new PeerWatch(raft, self, identity, format));
    latePeers.complete(peers);
    List<Supplier<Optional<String>>> obstacles = new ArrayList<>(List.of(first::state));
    if (start.joining()) {
      Admission admission = parts.add(new Admission(raft, config, failed));
      obstacles.add(admission::state);
      admission.start();
    }
    WitnessStatus status = new WitnessStatus(config, identity, raft, peers, retention, obstacles);
    lateStatus.complete(status);
    peers.start(new Misfits(status::everReady, status::warn, failed));
    var unused = parts.add(new Rediscovery(config, raft, peers));
    Meters meters =
        parts.add(new Meters(self.value(), config.cluster(), config.database(), config.otlp()));
    HistoryRecorder history = parts.add(new HistoryRecorder(self));
    history.start(status::members);
    WitnessControl control = new WitnessControl(config, raft, status, meters, history);
    meters.beforePush(control::metrics);
    return control;
  }

  private Map<String, PeerHandler> handlers(NodeIdentity identity, ClusterFormat format)
      throws IOException {
    TurnDealer dealer = new TurnDealer(config, identity.getCluster(), lateRaft);
    Map<String, PeerHandler> handlers = new HashMap<>(dealer.handlers());
    handlers.putAll(PeerCalls.witnessHandlers(identity, this::standing, this::introduced, format));
    handlers.putAll(WitnessCalls.ofWitness(identity, lateRaft, latePeers, format));
    handlers.putAll(
        LeaseCalls.ofWitness(
            new LeaseVoter(config.availability().election().lease(), () -> WriterTerm.NONE)));
    // Only a database knows who has taken part.
    handlers.putAll(
        RollCall.handlers(config, identity, () -> position() >= 0, node -> false, dealer::history));
    return handlers;
  }

  private RaftOptions options(
      WitnessStart start, NodeDirectory directory, Map<String, PeerHandler> handlers) {
    NodeIdentity identity = start.identity();
    RaftOptions options =
        new RaftOptions(
                identity.getCluster(),
                self,
                start.members(),
                config.raft().bind().host(),
                config.raft().bind().port(),
                directory.raftLogs(),
                identity.getShards(),
                handlers)
            .withRetention(config.retained()::logs)
            .withLargeEntries(identity.getFromFormatOne())
            .withTrust(
                config
                    .security()
                    .trust()
                    .except(node -> start.file().state().getRemovedList().contains(node.value())));
    return start.joining() ? options.joining() : options;
  }

  private long position() {
    return lateStatus.isDone() ? lateStatus.join().position() : -1;
  }

  private void introduced(NodeIdentity other) {
    var unused = latePeers.thenAccept(watch -> watch.introduced(other));
  }

  private PeerCalls.Standing standing() {
    if (!lateStatus.isDone()) {
      return new PeerCalls.Standing(-1, "", false, Optional.empty());
    }
    WitnessStatus status = lateStatus.join();
    NodeSummary summary = status.summary();
    return new PeerCalls.Standing(
        status.position(), lateRaft.join().name(), status.everReady(), Optional.of(summary));
  }
}
