package dev.marmot.node;

import dev.marmot.node.backup.feed.DirectoryArchive;
import dev.marmot.node.backup.restore.DirectoryRestore;
import dev.marmot.node.backup.restore.RestoreParts;
import dev.marmot.node.cluster.peer.MembershipCalls;
import dev.marmot.node.cluster.peer.PeerCalls;
import dev.marmot.node.cluster.peer.WitnessCalls;
import dev.marmot.node.config.NodeConfig;
import dev.marmot.node.control.api.ControlPlane;
import dev.marmot.node.control.directory.ReplicatedDirectory;
import dev.marmot.node.control.handler.DirectoryControl;
import dev.marmot.node.control.handler.DirectoryData;
import dev.marmot.node.control.handler.MemberHealth;
import dev.marmot.node.control.history.HistoryRecorder;
import dev.marmot.node.control.metrics.Meters;
import dev.marmot.node.failover.primary.Primaries;
import dev.marmot.proto.v1.NodeIdentity;
import dev.marmot.raft.PeerHandler;
import dev.marmot.raft.PeerIdentity;
import dev.marmot.raft.RaftNode;
import dev.marmot.raft.ratis.peer.BulkLinks;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Consumer;

/**
 * Puts the parts of a node with {@code --data-dir} together. Confined to the thread that starts it.
 *
 * @param parts receives what has to be closed, also when the start fails midway
 * @param failed told what ends the node later
 */
record DirectoryAssembly(NodeConfig config, Parts parts, Consumer<Throwable> failed) {
  /** Builds all parts, and starts them. */
  ControlPlane assemble(Consumer<String> progress) throws IOException {
    ReplicatedDirectory.prepare(config);
    MemberAssembly member = new MemberAssembly(config, parts, failed, progress);
    NodeIdentity identity = member.start.identity();
    ReplicatedDirectory directory = parts.add(new ReplicatedDirectory(config, member.directory));
    ProxyAssembly proxy = new ProxyAssembly(config);
    Availability availability = new Availability(config, parts, directory, proxy);
    Map<String, PeerHandler> handlers = handlers(member, directory);
    handlers.putAll(availability.handlers());
    handlers.putAll(proxy.handlers());
    RaftNode raft =
        member.openRaft(
            handlers,
            directory.replica(),
            directory::hasTakenPart,
            node -> directory.removed().contains(node));
    BulkLinks links =
        parts.add(
            new BulkLinks(
                new PeerIdentity(identity.getCluster(), config.self(), config.security().trust()),
                raft::members));
    parts.add(directory::stop); // before the logs that it reads and proposes to
    Meters meters = member.meters();
    Primaries primaries = availability.start(raft, meters);
    DirectoryArchive archive =
        parts.add(
            new DirectoryArchive(
                config, directory.replica(), directory.backups(), raft, member.dealer));
    member.takePart(
        raft,
        () -> {
          directory.start(raft, links::to, application(primaries, availability));
          archive.start();
        });
    DirectoryData data =
        new DirectoryData(
            raft,
            directory,
            primaries,
            availability,
            archive,
            () -> RestoreParts.keptBytes(config));
    HistoryRecorder history = new HistoryRecorder(config.self());
    MemberHealth health = member.watch(raft, data, history);
    availability.tryRelease(raft, member.latePeers.join(), member.directory);
    DirectoryControl control = new DirectoryControl(config, raft, health, data, meters, history);
    member.registrar.addTo(control.handlers(), () -> directory.view().totals().getBytes());
    availability.addTo(
        control.handlers(),
        raft,
        new DirectoryRestore(directory.replica(), config.database()),
        member.dealer::history,
        archive.work());
    meters.beforePush(control::metrics);
    proxy.start(identity, raft, primaries, meters, parts);
    return control;
  }

  private static Map<String, PeerHandler> handlers(
      MemberAssembly member, ReplicatedDirectory directory) {
    NodeIdentity identity = member.start.identity();
    Map<String, PeerHandler> handlers = new HashMap<>(directory.handlers());
    handlers.putAll(PeerCalls.handlers(identity, directory, member::standing, member::introduced));
    handlers.putAll(
        MembershipCalls.handlers(identity, member.lateRaft, member.latePeers, directory));
    handlers.putAll(WitnessCalls.ofServer(member.lateRaft, directory));
    return handlers;
  }

  private static ReplicatedDirectory.Application application(
      Primaries primaries, Availability availability) {
    return new ReplicatedDirectory.Application(
        primaries::isEligible,
        availability::applicationRuns,
        availability::pauseApplication,
        availability::applicationProcesses);
  }
}
