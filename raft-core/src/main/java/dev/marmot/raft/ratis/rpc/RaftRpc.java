package dev.marmot.raft.ratis.rpc;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import dev.marmot.raft.Failures;
import dev.marmot.raft.JobThread;
import dev.marmot.raft.Member;
import dev.marmot.raft.NodeId;
import dev.marmot.raft.ratis.disk.RaftNames;
import dev.marmot.raft.ratis.peer.PeerLink;
import dev.marmot.raft.ratis.peer.PeerServer;
import dev.marmot.raft.ratis.peer.PeerService;
import dev.marmot.shaded.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import dev.marmot.shaded.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import dev.marmot.shaded.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import dev.marmot.shaded.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import dev.marmot.shaded.ratis.proto.RaftProtos.RaftRpcRequestProto;
import dev.marmot.shaded.ratis.proto.RaftProtos.RequestVoteReplyProto;
import dev.marmot.shaded.ratis.proto.RaftProtos.RequestVoteRequestProto;
import dev.marmot.shaded.ratis.proto.RaftProtos.StartLeaderElectionReplyProto;
import dev.marmot.shaded.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import dev.marmot.shaded.ratis.protocol.RaftGroupId;
import dev.marmot.shaded.ratis.protocol.RaftPeer;
import dev.marmot.shaded.ratis.protocol.RaftPeerId;
import dev.marmot.shaded.ratis.rpc.RpcType;
import dev.marmot.shaded.ratis.server.RaftServer;
import dev.marmot.shaded.ratis.server.RaftServerRpc;
import dev.marmot.shaded.ratis.util.IOUtils;
import dev.marmot.shaded.ratis.util.ProtoUtils;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Collection;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import org.jspecify.annotations.Nullable;

/** The messages of one server's Raft groups, in and out. Thread-safe. */
final class RaftRpc implements RaftServerRpc, PeerService.Visits {
  /** How long a candidate waits for a vote; by then the election is over. */
  private static final Duration VOTE = Duration.ofSeconds(3);

  private static final Duration TICK = Duration.ofMillis(250);

  /** Heartbeats are due at every second tick. Those of all logs leave together. */
  private static final Duration BEAT = TICK.multipliedBy(2);

  private final RaftServer server;
  private final RaftTransport.Port port;
  private final Map<RaftPeerId, Member> members = new ConcurrentHashMap<>();
  private final Map<RaftPeerId, Links> links = new ConcurrentHashMap<>();
  private final Set<FollowerAppender> appenders = ConcurrentHashMap.newKeySet();
  private final Map<RaftGroupId, TermGate> gates = new ConcurrentHashMap<>();
  private final ScheduledThreadPoolExecutor timer;

  /** Answers what waits for the disk. */
  private final ExecutorService workers;

  private volatile @Nullable PeerServer listener;

  // Confined to the timer's thread.
  private boolean beatIsNext;
  private boolean allRest;

  /**
   * The connections to one member.
   *
   * @param entries for log entries
   * @param urgent for what must not wait behind them, or leaders are deposed under load
   */
  record Links(PeerLink entries, PeerLink urgent) {}

  RaftRpc(RaftServer server, RaftTransport.Port port) {
    this.server = server;
    this.port = port;
    String name = port.service().self() + "-raft-"; // the server has no name yet
    this.timer = JobThread.open(name + "ticks");
    this.workers = JobThread.pool(name + "worker");
  }

  @Override
  public RpcType getRpcType() {
    return new RaftTransport();
  }

  @Override
  public void start() throws IOException {
    port.service().direct(handlers(), this);
    listener = PeerServer.open(port.host(), port.port(), port.service());
    JobThread.repeat(timer, "sending heartbeats", TICK, () -> allRest ? BEAT : TICK, this::tick);
  }

  private void tick() {
    Rests rests = new Rests();
    for (FollowerAppender appender : appenders) {
      // Between two beats, what has failed is repeated.
      appender.attempt(beatIsNext ? () -> appender.beat(rests) : appender::notifyLogAppender);
    }
    rests.send();
    allRest = beatIsNext && rests.size() == appenders.size();
    beatIsNext = allRest || !beatIsNext;
  }

  @Override
  public void came(NodeId member) {
    for (FollowerAppender appender : appenders) {
      if (appender.sendsTo(member)) {
        appender.attempt(appender::isUp);
      }
    }
  }

  @Override
  public void hungUp(NodeId member) {
    port.followers().hungUp(member);
  }

  private Map<String, PeerService.Direct> handlers() {
    return Map.ofEntries(
        // Here they wait for the disk only while the term changes.
        RaftMethod.APPEND.by(
            request ->
                gate(request.getServerRequest())
                    .append(request, () -> port.followers().append(server, request))),
        Rests.handler(server, port.followers()),
        RaftMethod.VOTE.by(
            request -> work(request.getServerRequest(), () -> server.requestVote(request))),
        RaftMethod.STAND.by(
            request -> work(request.getServerRequest(), () -> server.startLeaderElection(request))),
        RaftMethod.FLOOR.by(
            request -> work(request.getServerRequest(), () -> server.installSnapshot(request))));
  }

  /**
   * Throws for a log that is not here, so that nobody can have gates made without end, and for one
   * that is being opened. Ratis (3.3.0) would fail halfway through a floor then, and refuse all
   * entries for good.
   */
  private TermGate gate(RaftRpcRequestProto header) throws IOException {
    RaftGroupId group = ProtoUtils.toRaftGroupId(header.getRaftGroupId());
    try {
      var unused = server.getDivision(group).getRaftLog();
    } catch (IllegalStateException e) {
      throw new IOException("the log is being opened", e);
    }
    return gates.computeIfAbsent(group, first -> new TermGate());
  }

  /** Hands over a message whose answer may wait. */
  private <T> CompletableFuture<T> work(RaftRpcRequestProto header, TermGate.Handing<T> work) {
    return CompletableFuture.supplyAsync(
        () -> {
          try {
            return gate(header).alone(work);
          } catch (IOException e) {
            throw new CompletionException(e);
          }
        },
        workers);
  }

  @Override
  public void close() {
    timer.shutdownNow();
    links.values().forEach(RaftRpc::close);
    PeerServer open = listener;
    if (open != null) {
      open.close();
    }
    workers.shutdown();
  }

  private static void close(Links links) {
    links.entries().close();
    links.urgent().close();
  }

  @Override
  public InetSocketAddress getInetSocketAddress() {
    return new InetSocketAddress(port.host(), port.port());
  }

  /** Ratis calls it again for each group, with what that group has on disk: the first one wins. */
  @Override
  public void addRaftPeers(Collection<RaftPeer> peers) {
    for (RaftPeer peer : peers) {
      RaftNames.member(peer).ifPresent(member -> members.putIfAbsent(peer.getId(), member));
    }
  }

  Links links(RaftPeer peer) {
    addRaftPeers(Set.of(peer));
    return links(peer.getId());
  }

  private Links links(RaftPeerId peer) {
    Member member = members.get(peer);
    if (member == null) {
      throw new IllegalArgumentException("cannot reach " + peer + ": its address is unknown");
    }
    return links.computeIfAbsent(peer, id -> new Links(link(id, member), link(id, member)));
  }

  private PeerLink link(RaftPeerId name, Member first) {
    return new PeerLink(port.identity(), () -> port.book().present(name.toString(), first), timer);
  }

  void add(FollowerAppender appender) {
    appenders.add(appender);
  }

  void remove(FollowerAppender appender) {
    appenders.remove(appender);
  }

  /** A log of this server has more committed entries; its followers do not know it yet. */
  void committed(RaftGroupId group) {
    for (FollowerAppender appender : appenders) {
      if (appender.group().equals(group)) {
        appender.attempt(appender::notifyLogAppender);
      }
    }
  }

  /** The connections are mended by themselves. */
  @Override
  public void handleException(RaftPeerId peer, Exception failure, boolean reconnect) {}

  @Override
  public RequestVoteReplyProto requestVote(RequestVoteRequestProto request) throws IOException {
    return call(RaftMethod.VOTE, request.getServerRequest().getReplyId(), request);
  }

  @Override
  public StartLeaderElectionReplyProto startLeaderElection(StartLeaderElectionRequestProto request)
      throws IOException {
    return call(RaftMethod.STAND, request.getServerRequest().getReplyId(), request);
  }

  private <Q extends MessageLite, R extends MessageLite> R call(
      RaftMethod<Q, R> method, ByteString peer, Q request) throws IOException {
    try {
      return method.call(links(RaftPeerId.valueOf(peer)).urgent(), request, VOTE).get();
    } catch (ExecutionException e) {
      throw new IOException(Failures.reason(e), e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw IOUtils.toInterruptedIOException("no request is waiting for the answer of " + peer, e);
    }
  }

  @Override
  public AppendEntriesReplyProto appendEntries(AppendEntriesRequestProto request) {
    throw new UnsupportedOperationException("entries go through " + FollowerAppender.class);
  }

  @Override
  public InstallSnapshotReplyProto installSnapshot(InstallSnapshotRequestProto request) {
    throw new UnsupportedOperationException(
        "log start indexes go through " + FollowerAppender.class);
  }
}
