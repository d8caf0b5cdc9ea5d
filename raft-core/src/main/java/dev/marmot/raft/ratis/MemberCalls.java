package dev.marmot.raft.ratis;

import com.google.protobuf.Empty;
import dev.marmot.proto.v1.ActivateRequest;
import dev.marmot.proto.v1.AliveReply;
import dev.marmot.proto.v1.AliveRequest;
import dev.marmot.proto.v1.ConfigureReply;
import dev.marmot.proto.v1.ConfigureRequest;
import dev.marmot.proto.v1.LeadingReply;
import dev.marmot.proto.v1.LeadingRequest;
import dev.marmot.proto.v1.PrepareRequest;
import dev.marmot.proto.v1.RaftState;
import dev.marmot.proto.v1.RemovedNotice;
import dev.marmot.raft.Audience;
import dev.marmot.raft.Failures;
import dev.marmot.raft.LogId;
import dev.marmot.raft.NodeId;
import dev.marmot.raft.PeerHandler;
import dev.marmot.raft.PeerMethod;
import dev.marmot.raft.RaftOptions;
import dev.marmot.raft.ratis.disk.EntryBytes;
import dev.marmot.raft.ratis.disk.RaftNames;
import dev.marmot.raft.ratis.disk.StateFile;
import dev.marmot.shaded.ratis.proto.RaftProtos.RaftPeerRole;
import dev.marmot.shaded.ratis.protocol.ClientId;
import dev.marmot.shaded.ratis.protocol.RaftClientReply;
import dev.marmot.shaded.ratis.protocol.RaftPeer;
import dev.marmot.shaded.ratis.protocol.RaftPeerId;
import dev.marmot.shaded.ratis.protocol.SetConfigurationRequest;
import dev.marmot.shaded.ratis.protocol.exceptions.ReconfigurationInProgressException;
import dev.marmot.shaded.ratis.protocol.exceptions.ReconfigurationTimeoutException;
import dev.marmot.shaded.ratis.protocol.exceptions.SetConfigurationException;
import dev.marmot.shaded.ratis.server.RaftConfiguration;
import dev.marmot.shaded.ratis.server.RaftServer;
import dev.marmot.shaded.ratis.server.protocol.TermIndex;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** What a node does when another one changes the cluster. Thread-safe. */
public final class MemberCalls {
  static final PeerMethod<AliveRequest, AliveReply> ALIVE =
      new PeerMethod<>("alive", AliveRequest.parser(), AliveReply.parser());
  static final PeerMethod<PrepareRequest, AliveReply> PREPARE =
      new PeerMethod<>("prepare", PrepareRequest.parser(), AliveReply.parser());
  static final PeerMethod<ConfigureRequest, ConfigureReply> CONFIGURE =
      new PeerMethod<>("configure", ConfigureRequest.parser(), ConfigureReply.parser());
  static final PeerMethod<RemovedNotice, Empty> REMOVED =
      new PeerMethod<>("removed", RemovedNotice.parser(), Empty.parser());
  static final PeerMethod<LeadingRequest, LeadingReply> LEADING =
      new PeerMethod<>(
          "leading", LeadingRequest.parser(), LeadingReply.parser(), Audience.FORMER_MEMBERS);
  static final PeerMethod<ActivateRequest, AliveReply> ACTIVATE =
      new PeerMethod<>("activate", ActivateRequest.parser(), AliveReply.parser());

  private static final long NUDGE_NANOS = TimeUnit.SECONDS.toNanos(2);
  private static final Logger logger = LoggerFactory.getLogger(MemberCalls.class);

  private final NodeId self;
  private final RaftOptions options;
  private final RaftServer server;
  private final RaftNames groups;
  private final LogCopies copies;
  private final Members members;
  private final StateFile state;
  private final LeadershipGate gate;
  private final LinkWatch links;
  private final RemovalCheck removal;
  private final Executor worker;
  private final LocalLogs logs;
  private final Map<LogId, Long> nudged = new ConcurrentHashMap<>();
  private final ClientId clientId = ClientId.randomId();
  private final AtomicLong callIds = new AtomicLong();

  /** What this node consists of. Immutable. */
  record Parts(
      RaftOptions options,
      RaftServer server,
      RaftNames groups,
      LogCopies copies,
      LocalLogs logs,
      Members members,
      StateFile state,
      LeadershipGate gate,
      RemovalCheck removal,
      Executor worker) {}

  MemberCalls(Parts parts, LinkWatch links) {
    this.links = links;
    this.options = parts.options();
    this.self = options.self();
    this.server = parts.server();
    this.groups = parts.groups();
    this.copies = parts.copies();
    this.logs = parts.logs();
    this.members = parts.members();
    this.state = parts.state();
    this.gate = parts.gate();
    this.removal = parts.removal();
    this.worker = parts.worker();
  }

  Map<String, PeerHandler> handlers() {
    return Map.ofEntries(
        ALIVE.atOnce(request -> alive()),
        PREPARE.by(request -> onWorker(() -> prepare(request))),
        ACTIVATE.by(request -> onWorker(() -> activate(request))),
        REMOVED.by(notice -> onWorker(() -> removed(notice))),
        LEADING.by(request -> onWorker(() -> leading(request))),
        CONFIGURE.by(this::configure));
  }

  /** Work that touches the disk. */
  private interface Work<T> {
    T run() throws IOException;
  }

  private <T> CompletableFuture<T> onWorker(Work<T> work) {
    CompletableFuture<T> result = new CompletableFuture<>();
    worker.execute(
        () -> {
          try {
            result.complete(work.run());
          } catch (IOException | RuntimeException e) {
            result.completeExceptionally(e);
          }
        });
    return result;
  }

  private AliveReply alive() {
    RaftState now = state.state();
    return links.describe(
        AliveReply.newBuilder()
            .setPeer(now.getPeer())
            .setMember(now.getMember())
            .setMayLead(gate.open() && !members.isWitness())
            .setWitness(members.isWitness())
            .setDrained(gate.isDrained())
            .setShards(now.getShards())
            .setShardsVersion(now.getShardsVersion()));
  }

  static PrepareRequest prepare(int shards, RaftState now) {
    return PrepareRequest.newBuilder()
        .setShards(shards)
        .setActiveShards(now.getShards())
        .setShardsVersion(now.getShardsVersion())
        .build();
  }

  private AliveReply prepare(PrepareRequest request) throws IOException {
    checkShards(request.getShards());
    boolean member = state.state().getMember();
    // A node that waits to be added must not know members: it would stand for election.
    List<RaftPeer> with = member ? members.peers(LogId.ORDER) : List.of();
    RatisServers.createMissing(server, groups, RaftNames.upTo(request.getShards()), with);
    if (!member) {
      activate(request.getActiveShards(), request.getShardsVersion());
    }
    return alive();
  }

  private AliveReply activate(ActivateRequest request) throws IOException {
    activate(request.getShards(), request.getShardsVersion());
    return alive();
  }

  private void activate(int shards, long version) throws IOException {
    checkShards(shards);
    RaftState before = state.state();
    if (version > before.getShardsVersion()
        || (!before.getMember() && version == before.getShardsVersion())) {
      state.change(builder -> builder.setShards(shards).setShardsVersion(version));
      logger.atInfo().addKeyValue("shards", shards).log("number of active shards changed");
    }
  }

  private static void checkShards(int shards) {
    if (shards < 1 || shards > RaftNames.MAX_SHARDS) {
      throw new IllegalArgumentException("no cluster has " + shards + " shards");
    }
  }

  private Empty removed(RemovedNotice notice) {
    logger.atWarn().addKeyValue("by", "n" + notice.getBy()).log("said to be removed");
    removal.told();
    return Empty.getDefaultInstance();
  }

  /** Only what is committed, and only while a majority follows. */
  private LeadingReply leading(LeadingRequest request) {
    LogId log = new LogId(request.getLog());
    LeadingReply.Builder reply = LeadingReply.newBuilder();
    Optional<RaftServer.Division> division = copies.find(log).flatMap(it -> copies.division(log));
    Optional<RaftConfiguration> now = members.settled(log);
    if (division.isEmpty() || now.isEmpty() || !division.get().getInfo().isLeaderReady()) {
      return reply.build();
    }
    Set<NodeId> voters = members.voters(log);
    Set<NodeId> live = logs.live(log);
    live.retainAll(voters);
    reply
        .setLeads(live.size() > voters.size() / 2)
        .setMembersIndex(Math.max(0, now.get().getLogEntryIndex()));
    members.peers(log).forEach(peer -> reply.addPeers(peer.getId().toString()));
    if (request.getIndex() <= copies.copy(log).committed()) {
      TermIndex entry = division.get().getRaftLog().getTermIndex(request.getIndex());
      if (entry != null) {
        reply.setTerm(entry.getTerm());
      }
    }
    return reply.build();
  }

  private CompletableFuture<ConfigureReply> configure(ConfigureRequest request) {
    LogId log = new LogId(request.getLog());
    Optional<RaftServer.Division> division = copies.division(log);
    if (division.isEmpty() || !division.get().getInfo().isLeaderReady()) {
      return retry(self + " does not lead " + log);
    }
    if (request.getChangeRole()
        && !request.getVoting()
        && request.getAdd().equals(server.getId().toString())) {
      return retry(self + " still leads " + log); // Ratis would let it lead on without a vote
    }
    return change(log, arguments(division.get().getRaftConf(), request, options));
  }

  /**
   * The present members without the node that goes, or with the new name of the one that comes.
   * This node stands in it at its present address: while it was alone it may have moved, and a log
   * may have begun before that. Pure function.
   */
  private static SetConfigurationRequest.Arguments arguments(
      RaftConfiguration now, ConfigureRequest request, RaftOptions options) {
    List<RaftPeer> voters = new ArrayList<>(now.getAllPeers(RaftPeerRole.FOLLOWER));
    List<RaftPeer> listeners = new ArrayList<>(now.getAllPeers(RaftPeerRole.LISTENER));
    SetConfigurationRequest.Arguments.Builder change =
        SetConfigurationRequest.Arguments.newBuilder()
            .setMode(SetConfigurationRequest.Mode.COMPARE_AND_SET)
            .setServersInCurrentConf(List.copyOf(voters))
            .setListenersInCurrentConf(List.copyOf(listeners));
    voters.replaceAll(peer -> present(peer, options));
    boolean adds = !request.getAdd().isEmpty();
    NodeId node =
        adds
            ? RaftNames.node(RaftPeerId.valueOf(request.getAdd())).orElseThrow()
            : new NodeId(request.getRemove());
    RaftPeerId name = RaftPeerId.valueOf(adds ? request.getAdd() : node.toString());
    boolean keepsRole =
        !request.getChangeRole()
            && now.getPeer(name, RaftPeerRole.FOLLOWER, RaftPeerRole.LISTENER) != null;
    boolean voting = keepsRole ? now.getPeer(name) != null : request.getVoting();
    voters.removeIf(peer -> RaftNames.node(peer.getId()).filter(node::equals).isPresent());
    listeners.removeIf(peer -> RaftNames.node(peer.getId()).filter(node::equals).isPresent());
    if (adds) {
      RaftPeerRole role = voting ? RaftPeerRole.FOLLOWER : RaftPeerRole.LISTENER;
      RaftPeer added =
          RaftPeer.newBuilder()
              .setId(name)
              .setAddress(request.getAddress())
              .setStartupRole(role)
              .build();
      (voting ? voters : listeners).add(request.getWitness() ? RaftNames.witness(added) : added);
    }
    return change.setServersInNewConf(voters).setListenersInNewConf(listeners).build();
  }

  private static RaftPeer present(RaftPeer peer, RaftOptions options) {
    boolean own = RaftNames.node(peer.getId()).filter(options.self()::equals).isPresent();
    return options.members().stream()
        .filter(member -> own && member.id().equals(options.self()))
        .findFirst()
        .map(member -> RaftPeer.newBuilder(peer).setAddress(member.address()).build())
        .orElse(peer);
  }

  private CompletableFuture<ConfigureReply> change(
      LogId log, SetConfigurationRequest.Arguments arguments) {
    SetConfigurationRequest request =
        new SetConfigurationRequest(
            clientId, server.getId(), groups.groupId(log), callIds.incrementAndGet(), arguments);
    CompletableFuture<RaftClientReply> done;
    try {
      done = server.setConfigurationAsync(request);
    } catch (IOException e) {
      return retry(String.valueOf(e.getMessage()));
    }
    return done.handle(
        (reply, failure) -> {
          Throwable error = failure != null ? Failures.root(failure) : reply.getException();
          ConfigureReply.Builder answer = ConfigureReply.newBuilder();
          if (error instanceof ReconfigurationTimeoutException) {
            answer.setError("the new member does not answer");
          } else if (error instanceof SetConfigurationException
              && !String.valueOf(error.getMessage()).contains("is different than")) {
            answer.setError(String.valueOf(error.getMessage()));
          } else if (error != null) {
            answer.setRetry(String.valueOf(error.getMessage()));
            if (error instanceof ReconfigurationInProgressException) {
              nudge(log);
            }
          }
          return answer.build();
        });
  }

  /**
   * Ratis believes that a new member has what the leader has only when an entry arrived there. One
   * that has everything already, from an attempt that broke off, would wait for the next one.
   */
  private void nudge(LogId log) {
    long now = System.nanoTime();
    Long before = nudged.get(log);
    if (before == null || now - before > NUDGE_NANOS) {
      nudged.put(log, now);
      var unused = logs.propose(log, EntryBytes.NUDGE);
    }
  }

  private static CompletableFuture<ConfigureReply> retry(String why) {
    return CompletableFuture.completedFuture(ConfigureReply.newBuilder().setRetry(why).build());
  }
}
