package dev.marmot.node;

import dev.marmot.node.cluster.peer.PeerCalls;
import dev.marmot.node.cluster.peer.WitnessCalls;
import dev.marmot.node.cluster.start.MemberFile;
import dev.marmot.node.cluster.witness.WitnessListener;
import dev.marmot.node.cluster.witness.WitnessRetention;
import dev.marmot.node.config.NodeConfig;
import dev.marmot.node.control.api.ControlPlane;
import dev.marmot.node.control.handler.MemberHealth;
import dev.marmot.node.control.handler.WitnessControl;
import dev.marmot.node.control.handler.WitnessData;
import dev.marmot.node.control.history.HistoryRecorder;
import dev.marmot.node.control.metrics.Meters;
import dev.marmot.node.failover.maintenance.MaintenanceFile;
import dev.marmot.node.failover.primary.LeaseCalls;
import dev.marmot.node.replication.lease.LeaseVoter;
import dev.marmot.proto.v1.NodeIdentity;
import dev.marmot.raft.PeerHandler;
import dev.marmot.raft.RaftNode;
import dev.marmot.sqlite.WriterTerm;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Consumer;

/**
 * Puts the parts of a witness together. Confined to the thread that starts it.
 *
 * @param parts receives what has to be closed, also when the start fails midway
 * @param failed told what ends the node later
 */
record WitnessAssembly(NodeConfig config, Parts parts, Consumer<Throwable> failed) {
  /** Builds all parts, and starts them. */
  ControlPlane assemble(Consumer<String> progress) throws IOException {
    MemberAssembly member = new MemberAssembly(config, parts, failed, progress);
    MemberFile file = member.start.file();
    RaftNode raft =
        member.openRaft(
            handlers(member),
            new WitnessListener(),
            node -> false, // only a server knows who has taken part
            node -> file.state().getRemovedList().contains(node));
    WitnessRetention retention = parts.add(new WitnessRetention(config, raft, file));
    member.takePart(raft, retention::start);
    HistoryRecorder history = new HistoryRecorder(config.self());
    MemberHealth health = member.watch(raft, new WitnessData(raft, retention), history);
    Meters meters = member.meters();
    WitnessControl control = new WitnessControl(config, raft, health, meters, history);
    meters.beforePush(control::metrics);
    return control;
  }

  private Map<String, PeerHandler> handlers(MemberAssembly member) throws IOException {
    NodeIdentity identity = member.start.identity();
    Map<String, PeerHandler> handlers =
        new HashMap<>(PeerCalls.witnessHandlers(identity, member::standing, member::introduced));
    handlers.putAll(WitnessCalls.ofWitness(identity, member.lateRaft, member.latePeers));
    handlers.putAll(
        LeaseCalls.ofWitness(
            new LeaseVoter(config.availability().election().lease(), () -> WriterTerm.NONE)));
    handlers.putAll(new MaintenanceFile(member.directory.path()).handlers());
    return handlers;
  }
}
