package dev.marmot.node;

import dev.marmot.node.backup.feed.Feed;
import dev.marmot.node.backup.feed.TurnDealer;
import dev.marmot.node.backup.restore.DatabaseRestore;
import dev.marmot.node.backup.save.DatabaseBackups;
import dev.marmot.node.backup.save.SnapshotSaver;
import dev.marmot.node.cluster.discovery.Rediscovery;
import dev.marmot.node.cluster.identity.Identities;
import dev.marmot.node.cluster.identity.NodeDirectory;
import dev.marmot.node.cluster.join.Registrar;
import dev.marmot.node.cluster.mirror.NodeMirror;
import dev.marmot.node.cluster.peer.Barrier;
import dev.marmot.node.cluster.peer.ConflictArchiver;
import dev.marmot.node.cluster.peer.ConflictCalls;
import dev.marmot.node.cluster.peer.ConflictExchange;
import dev.marmot.node.cluster.peer.ConflictFetcher;
import dev.marmot.node.cluster.peer.ConflictSharing;
import dev.marmot.node.cluster.peer.KeySpreading;
import dev.marmot.node.cluster.peer.PeerWatch;
import dev.marmot.node.cluster.peer.SettingsWatch;
import dev.marmot.node.cluster.reset.Preview;
import dev.marmot.node.cluster.reset.Reset;
import dev.marmot.node.cluster.snapshot.MirrorSurvey;
import dev.marmot.node.cluster.snapshot.Recovery;
import dev.marmot.node.cluster.snapshot.SnapshotDonor;
import dev.marmot.node.cluster.start.Admission;
import dev.marmot.node.cluster.start.Claim;
import dev.marmot.node.cluster.start.FirstRows;
import dev.marmot.node.cluster.start.FirstStart;
import dev.marmot.node.cluster.start.Startup;
import dev.marmot.node.cluster.start.Startup.Prepared;
import dev.marmot.node.cluster.start.Version;
import dev.marmot.node.cluster.verify.LeftOutRows;
import dev.marmot.node.cluster.verify.MissedWriteSearch;
import dev.marmot.node.cluster.verify.RegularVerify;
import dev.marmot.node.cluster.verify.Verifier;
import dev.marmot.node.cluster.verify.VerifyReadings;
import dev.marmot.node.common.calls.CallHandlers;
import dev.marmot.node.common.runtime.LongWork;
import dev.marmot.node.config.NodeConfig;
import dev.marmot.node.control.database.DatabaseReplica;
import dev.marmot.node.control.database.StartWait;
import dev.marmot.node.control.database.UnprotectedData;
import dev.marmot.node.control.handler.KeyWatch;
import dev.marmot.node.control.handler.NodeControl;
import dev.marmot.node.control.handler.NodeHealth;
import dev.marmot.node.control.handler.NodeParts;
import dev.marmot.node.control.history.HistoryRecorder;
import dev.marmot.node.control.metrics.Meters;
import dev.marmot.node.failover.primary.Primaries;
import dev.marmot.node.replication.Replicator;
import dev.marmot.node.replication.apply.MirrorGate;
import dev.marmot.node.upgrade.FormatOneCopy;
import dev.marmot.node.upgrade.FormerMirror;
import dev.marmot.node.upgrade.Upgrade;
import dev.marmot.proto.v1.ControlGrpc;
import dev.marmot.proto.v1.FirstContent;
import dev.marmot.proto.v1.NodeIdentity;
import dev.marmot.raft.NodeId;
import dev.marmot.raft.PeerHandler;
import dev.marmot.raft.RaftNode;
import dev.marmot.raft.RaftOptions;
import dev.marmot.raft.ratis.RatisNode;
import dev.marmot.sqlite.file.content.DataSize;
import dev.marmot.sqlite.file.settings.ClusterSettings;
import dev.marmot.sqlite.file.settings.SharedOptions;
import dev.marmot.sqlite.machine.store.ConflictRetention;
import dev.marmot.sqlite.machine.store.SchemaView;
import dev.marmot.sqlite.machine.store.SqliteReplicaStore;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * The composition root: puts the parts of a node together. Confined to the thread that starts it.
 *
 * <p>The order of assembly matters: the file is hooked before anything else, so that no write of
 * the application goes unseen; identity is checked before a raft log is opened, so that no node
 * votes as somebody else; the replicator listens before the raft logs start to hand over entries.
 */
final class Assembly {

  private final NodeConfig config;
  private final NodeId self;
  private final Parts parts;
  private final LongWork work = new LongWork();
  private final ProxyAssembly proxy;
  private final HistoryRecorder history;
  private final Registrar registrar;
  private final Consumer<Throwable> failed;

  /**
   * Prepares.
   *
   * @param parts receives what has to be closed, also when the start fails midway
   * @param failed told what ends the node later
   */
  Assembly(NodeConfig config, Parts parts, Consumer<Throwable> failed) {
    this.config = config;
    this.self = config.self();
    this.parts = parts;
    this.proxy = new ProxyAssembly(config);
    this.history = new HistoryRecorder(self);
    this.failed = failed;
    this.registrar = parts.add(new Registrar(config));
  }

  /** Builds all parts, and starts them. */
  NodeControl assemble(Consumer<String> progress) throws IOException {
    Claim claim = parts.add(Claim.of(config));
    NodeDirectory directory = claim.directory();

    new Upgrade(config, directory).run(progress);
    Prepared prepared = new Startup(config, directory, progress).prepare();
    progress.accept("opening the raft logs");
    SqliteReplicaStore store = parts.add(prepared.store());
    NodeIdentity identity = Identities.withEncoding(prepared.identity(), store.charset());
    FormerMirror.make(config, identity.getCluster(), store);

    LateParts late = new LateParts();
    ConflictSharing sharing =
        parts.add(new ConflictSharing(self, store, late.raft(), late.peers()));
    retain(store, directory, sharing);
    Replicator replicator = new ProtocolSettings(config, prepared).replicator();
    SnapshotDonor donor = parts.add(donor(replicator));
    VerifyReadings readings = parts.add(readings(store, replicator, directory));
    replicator.onOlderCopy(failed::accept);
    FirstRows rows = parts.add(new FirstRows(config, directory, store, replicator));
    FirstStart first =
        new FirstStart(prepared.content(), () -> store.state().position(), failed).with(rows);
    first.whileWaiting(store::captureSchemaChange); // new tables need their key blocks
    Meters meters = meters(replicator, late);
    ConflictFetcher fetcher = parts.add(new ConflictFetcher(self, late.raft(), store, replicator));

    SettingsWatch settings = settings(store);
    MissedWriteSearch missed =
        parts.add(new MissedWriteSearch(self, directory.path(), late.raft(), replicator, store));
    DatabaseReplica replica = new DatabaseReplica(config, replicator, store, sharing, missed);
    Map<String, PeerHandler> handlers = late.handlers(identity, replicator, replica);
    addAll(handlers, donor.handlers(), readings.handlers(), first.handlers(), missed.handlers());
    addAll(handlers, MirrorSurvey.handlers(replicator), KeySpreading.handlers(store, replicator));
    addAll(handlers, ConflictCalls.handlers(store), rows.handlers(), settings.handlers());
    TurnDealer dealer = new TurnDealer(config, identity.getCluster(), late.raft());
    Availability availability = new Availability(config, parts, replica, proxy);
    addAll(handlers, dealer.handlers(), availability.handlers(), proxy.handlers());
    addAll(handlers, late.rollCall(config, identity, store, dealer), fetcher.handlers());
    RaftNode raft =
        openRaft(new ProtocolSettings(config, prepared).raft(directory, handlers), replicator);
    NodeMirror mirror =
        parts.add(new NodeMirror(config, identity.getCluster(), store, replicator, raft));
    mirror.onFence(readings.coverMirror(mirror::distrust));
    parts.add(replicator); // ends before the logs that it reads and proposes to
    Feed feed = parts.add(new Feed(config, store, mirror, raft, dealer, saver(replicator)));
    late.raft().complete(raft);
    enter(raft, first, prepared.content());
    claim.begun();
    directory.address(config.member().address());
    PeerWatch peers = parts.add(new PeerWatch(raft, self, identity));
    late.peers().complete(peers);
    dealer.compareClocks(peers::clocksAhead);
    replica.catchesUpIf(() -> StartWait.of(self, raft, peers));
    Primaries primaries = availability.start(raft, meters);
    NodeParts node =
        new NodeParts(
            config, identity, store, replicator, replica, raft, peers, primaries, availability);
    Opened opened =
        new Opened(directory, prepared, first, rows, readings, settings, feed, availability);
    return serve(node, opened, late, meters, fetcher);
  }

  private SettingsWatch settings(SqliteReplicaStore store) {
    return parts.add(
        new SettingsWatch(
            self,
            () ->
                config.shared(
                    store.settings().map(ClusterSettings::defaults).orElse(SharedOptions.DEFAULT)),
            store::settings,
            store::enlargedBlocks,
            store.policy()::present));
  }

  private RaftNode openRaft(RaftOptions options, Replicator replicator) throws IOException {
    return parts.add(registrar.open(options, all -> RatisNode.open(all, replicator, failed)));
  }

  @SafeVarargs
  private static void addAll(Map<String, PeerHandler> all, Map<String, PeerHandler>... more) {
    for (Map<String, PeerHandler> handlers : more) {
      all.putAll(handlers);
    }
  }

  private void retain(SqliteReplicaStore store, NodeDirectory directory, ConflictSharing sharing)
      throws IOException {
    ConflictRetention retention =
        store.kept().archiveConflicts(directory.conflicts(), config.retained()::conflictBytes);
    parts.add(new ConflictArchiver(self, retention, sharing)).start();
  }

  /** What had to be there before the node listens. Immutable. */
  private record Opened(
      NodeDirectory directory,
      Prepared prepared,
      FirstStart first,
      FirstRows rows,
      VerifyReadings readings,
      SettingsWatch settings,
      Feed feed,
      Availability availability) {}

  /** Builds and starts what needs the other nodes. */
  private NodeControl serve(
      NodeParts node, Opened opened, LateParts late, Meters meters, ConflictFetcher fetcher)
      throws IOException {
    RaftNode raft = node.raft();
    Replicator replicator = node.replicator();
    SqliteReplicaStore store = node.store();
    NodeDirectory directory = opened.directory();
    Prepared prepared = opened.prepared();
    FirstStart first = opened.first();
    Recovery recovery = recovery(node, directory);

    ConflictExchange conflicts =
        parts.add(new ConflictExchange(raft, self, store, replicator, fetcher));
    List<Supplier<Optional<String>>> obstacles = obstacles(node);
    obstacles.addAll(
        List.of(
            opened.feed().mirror()::state, recovery::state, first::state, opened.rows()::state));
    Optional<Admission> admission = admission(raft, prepared);
    admission.ifPresent(joining -> obstacles.add(joining::state));
    LeftOutRows leftOut = parts.add(new LeftOutRows(raft, self, replicator, store.schema()));
    node.replica().awaitLeftOutRows(leftOut::compareRebuilds);
    var unused = parts.<AutoCloseable>add(node.replica().missedWrites()::stop);
    RegularVerify verify = verify(node, opened.readings(), meters);
    NodeHealth health =
        parts.add(new NodeHealth(node, obstacles, warnings(node, opened, verify, meters)));
    late.health().complete(health);
    NodeControl control =
        late.is(
            new NodeControl(
                node,
                health,
                new Barrier(raft, self, node.replica()),
                verify,
                opened.feed(),
                reset(directory, node, recovery),
                meters,
                work,
                history));
    node.peers().start(new Misfits(health::everReady, health::warn, failed));
    List<Runnable> later =
        List.of(
            () -> recovery.start(opened.feed().mirror()::snapshot),
            verify::start,
            conflicts::start,
            leftOut::start,
            node.replica().missedWrites()::start);
    replicateOnceAgreed(node, opened, later);
    admission.ifPresent(Admission::start);
    health.start();
    parts.add(history).start(control::members);
    parts.add(new FormatOneCopy(directory.path()).deleteWhen(self.toString(), health::everReady));
    addCalls(control.handlers(), node, opened);
    meters.beforePush(control::metrics);
    proxy.start(node.identity(), raft, node.primaries(), meters, parts);
    return control;
  }

  private void addCalls(CallHandlers handlers, NodeParts node, Opened opened) throws IOException {
    registrar.addTo(handlers, () -> DataSize.ofDatabase(config.database()));
    handlers.on(
        ControlGrpc.getSpreadKeysMethod(), it -> KeySpreading.ask(node.raft(), config.self(), it));
    opened
        .availability()
        .addTo(
            handlers,
            node.raft(),
            new DatabaseRestore(
                config.database(),
                node.replicator(),
                node.store(),
                new DatabaseBackups(node.replicator(), Version.current())),
            () -> opened.feed().status().getHistory(),
            work);
  }

  /**
   * @param later what starts with the replication
   */
  private void replicateOnceAgreed(NodeParts node, Opened opened, List<Runnable> later)
      throws IOException {
    RaftNode raft = node.raft();
    opened.availability().tryRelease(raft, node.peers(), opened.directory());
    FirstStart first = parts.add(opened.first());
    first.start(
        raft,
        (agreed, take) -> {
          if (!first.isOver()) {
            opened.rows().keep(agreed, take);
          }
          takePart(raft, first, agreed);

          node.replicator().start(raft, () -> leadsOrderLog(raft));
          opened.rows().allowWritesLater(failed);
          later.forEach(Runnable::run);
          opened.settings().start(raft, node.replicator()::propose);
          opened.feed().start();
        });
  }

  private Meters meters(Replicator replicator, LateParts late) {
    Meters meters =
        parts.add(new Meters(self.value(), config.cluster(), config.database(), config.otlp()));
    replicator.timings(history.counting(meters));
    var unused = late.peers().thenAccept(peers -> meters.clocks(peers::clockAheadMillis));
    return meters;
  }

  private Recovery recovery(NodeParts node, NodeDirectory directory) {
    return parts.add(
        new Recovery(
            node.raft(),
            self,
            node.replicator(),
            node.peers(),
            directory.snapshots(),
            config.database()));
  }

  private SnapshotDonor donor(Replicator replicator) {
    return new SnapshotDonor(self.value(), replicator::donate, () -> replicator.state().position());
  }

  private VerifyReadings readings(
      SqliteReplicaStore store, Replicator replicator, NodeDirectory directory) throws IOException {
    VerifyReadings readings =
        new VerifyReadings(
            self.value(),
            store,
            () ->
                replicator.mirror().lack().filter(MirrorGate.Lack::lost).map(MirrorGate.Lack::why));
    readings.keepTimeIn(directory.path().resolve("verified"));
    replicator.onFence(readings::fired);
    replicator.onInstall(readings::installed);
    return readings;
  }

  private RegularVerify verify(NodeParts node, VerifyReadings readings, Meters meters) {
    RaftNode raft = node.raft();
    Verifier verifier =
        parts.add(
            new Verifier(
                raft,
                self,
                node.replicator(),
                new Barrier(raft, self, node.replica()),
                readings,
                work));
    return parts.add(
        new RegularVerify(
            self.value(),
            config.replication().verifyEvery(),
            () -> leadsOrderLog(raft),
            readings::latest,
            request -> verifier.verify(request).thenApply(meters::verified)));
  }

  /** What may keep any node from being ready. */
  private static List<Supplier<Optional<String>>> obstacles(NodeParts node) {
    return new ArrayList<>(
        List.of(
            node.raft()::divergence,
            node.raft()::shortage,
            node.raft()::diskFault,
            node.replicator().hold()::state,
            node.store().schema()::state));
  }

  /** What a ready node tells, too. */
  private Supplier<List<String>> warnings(
      NodeParts node, Opened opened, RegularVerify verify, Meters meters) {
    Rediscovery search = parts.add(new Rediscovery(config, node.raft(), node.peers()));

    SchemaView schema = node.store().schema();
    KeyWatch keys = parts.add(new KeyWatch(self, meters.registry()));
    keys.start(node.store());
    UnprotectedData unprotected =
        new UnprotectedData(
            config.database(), node.store(), () -> node.replica().term().hasPrimary());
    return () ->
        Stream.of(
                opened.settings().warnings(),
                verify.warnings(),
                node.replica().missedWrites().warnings(),
                opened.feed().warnings(),
                opened.feed().mirror().warnings(),
                opened.availability().warnings(),
                unprotected.warnings(),
                search.warnings(),
                NodeHealth.machineWarnings(node.raft()),
                schema.warnings(),
                keys.warnings(),
                node.store().kept().archiveWarnings(),
                config.warnings(Instant.now()))
            .flatMap(List::stream)
            .toList();
  }

  private Reset reset(NodeDirectory directory, NodeParts node, Recovery recovery) {
    Preview preview =
        new Preview(
            config.database(),
            directory.snapshots().resolve("preview"),
            node.store().options(),
            recovery::fetch);
    return parts.add(
        new Reset(self.toString(), directory, node.store(), node.raft(), preview, failed));
  }

  private SnapshotSaver saver(Replicator replicator) {
    return parts.add(
        new SnapshotSaver(
            self.toString(), new DatabaseBackups(replicator, Version.current()), work));
  }

  /**
   * Opens the raft logs of a node that knows who it is. One that begins with the others asks them
   * first: its disk may have been emptied, and then it must not vote.
   */
  private static void enter(RaftNode raft, FirstStart first, FirstContent own) throws IOException {
    if (first.isOver()) {
      raft.start(FirstStart.witnesses(own));
    } else {
      raft.listen();
    }
  }

  /** The first comparison is over: one that waited for it opens its raft logs now. */
  private static void takePart(RaftNode raft, FirstStart first, FirstContent agreed)
      throws IOException {
    if (!first.isOver()) {
      raft.start(FirstStart.witnesses(agreed));
    }
  }

  /** Has a node that joins made a member. */
  private Optional<Admission> admission(RaftNode raft, Prepared prepared) {
    if (!prepared.joining()) {
      return Optional.empty();
    }

    return Optional.of(parts.add(new Admission(raft, config, failed)));
  }

  private boolean leadsOrderLog(RaftNode raft) {
    return raft.status().get(0).leader().filter(self::equals).isPresent();
  }
}
