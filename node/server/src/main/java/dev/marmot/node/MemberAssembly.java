package dev.marmot.node;

import dev.marmot.node.backup.feed.TurnDealer;
import dev.marmot.node.cluster.discovery.Rediscovery;
import dev.marmot.node.cluster.discovery.RollCall;
import dev.marmot.node.cluster.identity.NodeDirectory;
import dev.marmot.node.cluster.join.Registrar;
import dev.marmot.node.cluster.peer.PeerCalls;
import dev.marmot.node.cluster.peer.PeerWatch;
import dev.marmot.node.cluster.start.Admission;
import dev.marmot.node.cluster.start.FirstStart;
import dev.marmot.node.cluster.start.MemberStart;
import dev.marmot.node.config.NodeConfig;
import dev.marmot.node.control.handler.MemberData;
import dev.marmot.node.control.handler.MemberHealth;
import dev.marmot.node.control.history.HistoryRecorder;
import dev.marmot.node.control.metrics.Meters;
import dev.marmot.node.upgrade.Upgrade;
import dev.marmot.proto.v1.NodeIdentity;
import dev.marmot.proto.v1.NodeSummary;
import dev.marmot.raft.NodeId;
import dev.marmot.raft.OrderedLogs;
import dev.marmot.raft.PeerHandler;
import dev.marmot.raft.RaftNode;
import dev.marmot.raft.RaftOptions;
import dev.marmot.raft.ratis.RatisNode;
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
import java.util.function.IntPredicate;
import java.util.function.Supplier;

/**
 * The steps that a witness and a node with a directory share, in the order of its methods. Confined
 * to the thread that starts the node.
 */
final class MemberAssembly {
  final NodeDirectory directory;
  final MemberStart start;

  final TurnDealer dealer;
  final Registrar registrar;

  // Other nodes may call before these exist.
  final CompletableFuture<RaftNode> lateRaft = new CompletableFuture<>();
  final CompletableFuture<PeerWatch> latePeers = new CompletableFuture<>();
  private final CompletableFuture<MemberHealth> lateHealth = new CompletableFuture<>();

  private final NodeConfig config;
  private final Parts parts;
  private final Consumer<Throwable> failed;
  private final FirstStart first;

  /**
   * Checks who this node is.
   *
   * @param parts receives what has to be closed, also when the start fails midway
   * @param failed told what ends the node later
   */
  MemberAssembly(
      NodeConfig config, Parts parts, Consumer<Throwable> failed, Consumer<String> progress)
      throws IOException {
    RatisNode.checkPort(config.raft().bind().host(), config.raft().bind().port());
    this.config = config;
    this.parts = parts;
    this.failed = failed;
    this.registrar = parts.add(new Registrar(config));
    this.directory = parts.add(NodeDirectory.open(config.raft().directory()));
    new Upgrade(config, directory).run(progress);
    this.start = MemberStart.prepare(config, directory, progress);
    progress.accept("opening the raft logs");

    this.dealer = new TurnDealer(config, start.identity().getCluster(), lateRaft);
    this.first = new FirstStart(start.content(), this::position, failed);
  }

  /**
   * @param own what only this kind of node answers
   * @param hasTakenPart whether a node has been a member
   * @param removed whether it may never return
   */
  RaftNode openRaft(
      Map<String, PeerHandler> own,
      OrderedLogs.Listener listener,
      IntPredicate hasTakenPart,
      IntPredicate removed)
      throws IOException {
    NodeIdentity identity = start.identity();

    Map<String, PeerHandler> handlers = new HashMap<>(own);
    handlers.putAll(dealer.handlers());
    handlers.putAll(first.handlers());
    handlers.putAll(
        RollCall.handlers(config, identity, () -> position() >= 0, hasTakenPart, dealer::history));
    RaftOptions options =
        new RaftOptions(
            identity.getCluster(),
            config.self(),
            start.members(),
            config.raft().bind().host(),
            config.raft().bind().port(),
            directory.raftLogs(),
            identity.getShards(),
            handlers,
            config.retained()::logs,
            start.joining(),
            config.security().trust().except(node -> removed.test(node.value())),
            identity.getFromFormatOne());
    RaftNode raft =
        parts.add(registrar.open(options, all -> RatisNode.open(all, listener, failed)));
    lateRaft.complete(raft);
    return raft;
  }

  /**
   * Takes part in the Raft logs, once the founders of a new cluster know each other.
   *
   * @param started runs then
   */
  void takePart(RaftNode raft, Runnable started) throws IOException {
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
              if (config.witness()) {
                witnesses.add(config.self());
              }
              raft.start(witnesses);
              started.run();
            });
    directory.address(config.member().address());
  }

  /** Joins if it has to, and watches the other nodes. */
  MemberHealth watch(RaftNode raft, MemberData data, HistoryRecorder history) {
    PeerWatch peers = parts.add(new PeerWatch(raft, config.self(), start.identity()));
    latePeers.complete(peers);
    dealer.compareClocks(peers::clocksAhead);
    List<Supplier<Optional<String>>> obstacles = new ArrayList<>(List.of(first::state));
    if (start.joining()) {
      Admission admission = parts.add(new Admission(raft, config, failed));
      obstacles.add(admission::state);
      admission.start();
    }
    MemberHealth health = new MemberHealth(config, start.identity(), raft, peers, data, obstacles);
    lateHealth.complete(health);
    peers.start(new Misfits(health::everReady, health::warn, failed));
    var unused = parts.add(new Rediscovery(config, raft, peers));
    parts.add(history).start(health::members);
    return health;
  }

  Meters meters() {
    return parts.add(
        new Meters(config.self().value(), config.cluster(), config.database(), config.otlp()));
  }

  private long position() {
    return lateHealth.isDone() ? lateHealth.join().position() : -1;
  }

  void introduced(NodeIdentity other) {
    var unused = latePeers.thenAccept(watch -> watch.introduced(other));
  }

  PeerCalls.Standing standing() {
    if (!lateHealth.isDone()) {
      return new PeerCalls.Standing(-1, "", false, Optional.empty());
    }
    MemberHealth health = lateHealth.join();
    NodeSummary summary = health.summary();
    return new PeerCalls.Standing(
        health.position(), lateRaft.join().name(), health.everReady(), Optional.of(summary));
  }
}
