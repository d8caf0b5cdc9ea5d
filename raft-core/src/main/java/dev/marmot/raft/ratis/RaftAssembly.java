package dev.marmot.raft.ratis;

import dev.marmot.raft.JobThread;
import dev.marmot.raft.LogId;
import dev.marmot.raft.NodeId;
import dev.marmot.raft.OrderedLogs;
import dev.marmot.raft.PeerHandler;
import dev.marmot.raft.RaftOptions;
import dev.marmot.raft.ratis.disk.RaftDirectory;
import dev.marmot.raft.ratis.disk.RaftNames;
import dev.marmot.raft.ratis.disk.StateFile;
import dev.marmot.raft.ratis.peer.AddressBook;
import dev.marmot.raft.ratis.peer.PeerService;
import dev.marmot.raft.ratis.peer.Peers;
import dev.marmot.shaded.ratis.protocol.RaftPeer;
import dev.marmot.shaded.ratis.protocol.RaftPeerId;
import dev.marmot.shaded.ratis.server.RaftServer;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Puts the parts of a {@link RatisNode} together at its start. Immutable. */
final class RaftAssembly {
  private static final Logger log = LoggerFactory.getLogger(RaftAssembly.class);

  private final RaftOptions options;
  private final OrderedLogs.Listener listener;
  private final FailureSignal failures;
  private final RaftNames groups;
  private final RatisNode.Limits limits;
  private final DiskRoom room;
  private final Supplier<Set<LogId>> notToLead;

  RaftAssembly(
      RaftOptions options,
      OrderedLogs.Listener listener,
      FailureSignal failures,
      RaftNames groups,
      RatisNode.Limits limits,
      DiskRoom room,
      Supplier<Set<LogId>> notToLead) {
    this.options = options;
    this.listener = listener;
    this.failures = failures;
    this.groups = groups;
    this.limits = limits;
    this.room = room;
    this.notToLead = notToLead;
  }

  /** What exists between start and close. Immutable. */
  record Running(
      RaftDirectory directory,
      StateFile state,
      RaftServer server,
      LogCopies copies,
      RemovalCheck removal,
      LocalLogs logs,
      Members members,
      LeadershipGate gate,
      LinkWatch links,
      Peers peers,
      Gossip gossip,
      Proposer proposer,
      Leadership leadership,
      MembershipChange membership,
      Resharding resharding,
      ScheduledThreadPoolExecutor timer,
      ScheduledThreadPoolExecutor worker,
      ScheduledThreadPoolExecutor watch,
      ScheduledThreadPoolExecutor probe,
      ScheduledThreadPoolExecutor changes) {
    /** How many data shards there are now. */
    int shards() {
      return state.state().getShards();
    }

    /** Ends everything but what the directory's lock protects. */
    void stop() {
      proposer.close();
      peers.close();
      try {
        server.close();
      } catch (IOException e) {
        log.atWarn().setCause(e).log("closing raft failed");
      }
      timer.shutdownNow();
      worker.shutdownNow();
      watch.shutdownNow();
      probe.shutdownNow();
      changes.shutdownNow();
      try {
        // It may be storing a floor, and the directory is about to be released.
        if (!worker.awaitTermination(10, TimeUnit.SECONDS)) {
          log.atWarn().log("raft's worker has not ended");
        }
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
    }
  }

  /** Everything, not yet on the network. */
  Running assemble(RaftDirectory directory, Set<NodeId> witnesses) throws IOException {
    StateFile state = directory.state(options);
    RemovalSignal.check(state, options.self());
    List<RaftPeer> founders = founders(directory, state, witnesses);
    ScheduledThreadPoolExecutor timer = newThread("raft-timer");
    ScheduledThreadPoolExecutor worker = newThread("raft-worker");
    Peers peers = new Peers(options, timer);
    RaftPeerId self = RaftPeerId.valueOf(state.state().getPeer());
    RemovalSignal removed = new RemovalSignal(options.self(), state, failures);
    RemovalCheck removal = new RemovalCheck(self, peers, removed, worker);
    LogCopies copies = copies(removal, peers, worker);
    Map<String, PeerHandler> handlers = new ConcurrentHashMap<>(options.handlers());
    AddressBook book = new AddressBook(options);
    Gossip gossip = new Gossip(options, self.toString(), peers, book, failures, worker);
    gossip.announce(directory.known(self));
    handlers.putAll(gossip.handlers());
    RaftServer server = server(directory, state, founders, copies, handlers, book);
    copies.serve(server);
    Members members =
        new Members(options.members(), self, witnesses.contains(options.self()), copies, book);
    LocalLogs logs = new LocalLogs(options.self(), groups, server, copies, members);
    handlers.putAll(LogCalls.handlers(logs));
    LeadershipGate gate = new LeadershipGate(notToLead, server, groups, logs, copies, timer);
    Leadership leadership = new Leadership(members, copies, logs, gate, timer);
    ScheduledThreadPoolExecutor probe = newThread("raft-probe");
    DiskProbe disk = new DiskProbe(options.directory().resolve("probe"), probe);
    LinkWatch links = new LinkWatch(members, copies, logs, disk, timer);
    MemberCalls groupChanges =
        new MemberCalls(
            new MemberCalls.Parts(
                options, server, groups, copies, logs, members, state, gate, removal, worker),
            links);
    handlers.putAll(groupChanges.handlers());
    handlers.putAll(leadership.handlers());
    peers.answer(handlers);
    Proposer proposer = new Proposer(options.self(), logs, peers, timer, limits.proposal());
    copies.onLeader(proposer::leads);
    return new Running(
        directory,
        state,
        server,
        copies,
        removal,
        logs,
        members,
        gate,
        links,
        peers,
        gossip,
        proposer,
        leadership,
        new MembershipChange(state, members, copies, logs, leadership),
        new Resharding(state, members, copies),
        timer,
        worker,
        newThread("raft-watch"),
        probe,
        newThread("raft-changes"));
  }

  /** With whom logs that are not there yet begin; those that are there are mended. */
  private List<RaftPeer> founders(RaftDirectory directory, StateFile state, Set<NodeId> witnesses)
      throws IOException {
    boolean member = state.state().getMember();
    List<RaftPeer> founders = member ? RatisServers.founders(options, witnesses) : List.of();
    directory.mend(founders);
    // Also of one that died before it knew itself a member: the others may know its address by
    // then.
    directory.checkAddress(RaftPeerId.valueOf(state.state().getPeer()), options);
    return founders;
  }

  private LogCopies copies(RemovalCheck removal, Peers peers, ScheduledThreadPoolExecutor worker) {
    return new LogCopies(
        new LogCopies.Identity(options.self(), groups, options.retention().get(), room),
        listener,
        failures,
        removal,
        peers,
        worker);
  }

  /** A server with all logs, not yet on the network. */
  private RaftServer server(
      RaftDirectory directory,
      StateFile state,
      List<RaftPeer> founders,
      LogCopies copies,
      Map<String, PeerHandler> handlers,
      AddressBook book)
      throws IOException {
    RaftPeerId self = RaftPeerId.valueOf(state.state().getPeer());
    RaftServer server = RatisServers.build(options, self, groups, copies, service(handlers), book);
    try {
      NavigableSet<LogId> logs = directory.logs();
      logs.addAll(RaftNames.upTo(state.state().getShards()));
      RatisServers.createMissing(server, groups, List.copyOf(logs), founders);
      RatisServers.checkLoaded(server, groups, logs);
    } catch (IOException | RuntimeException e) {
      failures.silence();
      server.close();
      throw e;
    }
    return server;
  }

  /** Opens the network; the listener and other nodes may call at once. */
  void begin(Running now) throws IOException {
    RatisServers.start(now.server(), options);
    LogReopening reopening =
        new LogReopening(groups, now.server(), now.directory(), failures, room);
    now.peers().members(now.members().all());
    now.gossip().start();
    now.gate().start();
    now.leadership().start();
    now.links().start();
    if (now.members().isWitness()) {
      new WitnessHandover(now.members(), now.copies(), now.logs(), now.timer()).start();
    }
    new SilentLeaders(now.copies(), now.members(), now.watch()).start();
    new LogKeeper(
            groups,
            now.copies(),
            now.server(),
            now.worker(),
            new LogParking(now.copies(), reopening, room),
            reopening,
            new StandStill(now.copies(), reopening, now.directory(), now.worker(), limits.stuck()),
            new LogKeeper.Limits(options.retention(), now::shards, limits.stuck()))
        .start();
    new MemberWatch(
            options.self(), now.state(), now.members(), now.copies(), now.removal(), now.worker())
        .start();
    log.atInfo()
        .addKeyValue("node", options.self())
        .addKeyValue("port", options.bindPort())
        .addKeyValue("shards", now.shards())
        .addKeyValue("directory", options.directory())
        .log("raft started");
  }

  private PeerService service(Map<String, PeerHandler> handlers) {
    return new PeerService(options.identity(), handlers);
  }

  private ScheduledThreadPoolExecutor newThread(String job) {
    return JobThread.open(options.self() + "-" + job);
  }
}
