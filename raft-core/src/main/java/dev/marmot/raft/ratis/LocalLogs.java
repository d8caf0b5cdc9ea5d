package dev.marmot.raft.ratis;

import com.google.protobuf.ByteString;
import dev.marmot.raft.Failures;
import dev.marmot.raft.LogId;
import dev.marmot.raft.LogPosition;
import dev.marmot.raft.LogStatus;
import dev.marmot.raft.NodeId;
import dev.marmot.raft.OrderedLogs;
import dev.marmot.raft.ratis.disk.CopyFloor;
import dev.marmot.raft.ratis.disk.EntryBytes;
import dev.marmot.raft.ratis.disk.RaftNames;
import dev.marmot.shaded.ratis.proto.RaftProtos.LogEntryProto;
import dev.marmot.shaded.ratis.proto.RaftProtos.RoleInfoProto;
import dev.marmot.shaded.ratis.proto.RaftProtos.ServerRpcProto;
import dev.marmot.shaded.ratis.protocol.ClientId;
import dev.marmot.shaded.ratis.protocol.RaftClientAsynchronousProtocol;
import dev.marmot.shaded.ratis.protocol.RaftClientReply;
import dev.marmot.shaded.ratis.protocol.RaftClientRequest;
import dev.marmot.shaded.ratis.protocol.RaftPeer;
import dev.marmot.shaded.ratis.protocol.RaftPeerId;
import dev.marmot.shaded.ratis.protocol.TransferLeadershipRequest;
import dev.marmot.shaded.ratis.protocol.exceptions.AlreadyClosedException;
import dev.marmot.shaded.ratis.protocol.exceptions.LeaderNotReadyException;
import dev.marmot.shaded.ratis.protocol.exceptions.LeaderSteppingDownException;
import dev.marmot.shaded.ratis.protocol.exceptions.NotLeaderException;
import dev.marmot.shaded.ratis.protocol.exceptions.ServerNotReadyException;
import dev.marmot.shaded.ratis.server.RaftServer;
import dev.marmot.shaded.ratis.server.raftlog.RaftLogIOException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/** This node's own copies of the logs: append, read, lead. Thread-safe. */
final class LocalLogs {
  /** A member that answered a heartbeat within this time is live; they go out every 500 ms. */
  private static final long LIVE_MILLIS = 1500;

  private static final long TRANSFER_MILLIS = 3000;

  /** With the transfer itself, this is less than another node waits for the answer. */
  private static final long READY_MILLIS = 1900;

  private static final Executor SOON = CompletableFuture.delayedExecutor(5, TimeUnit.MILLISECONDS);

  private final NodeId self;
  private final RaftNames groups;
  private final RaftServer server;
  private final LogCopies copies;
  private final Members members;
  private final ClientId clientId = ClientId.randomId();
  private final AtomicLong callIds = new AtomicLong();

  LocalLogs(NodeId self, RaftNames groups, RaftServer server, LogCopies copies, Members members) {
    this.self = self;
    this.groups = groups;
    this.server = server;
    this.copies = copies;
    this.members = members;
  }

  /** Appends at this node, if it leads the log. Never completes exceptionally. */
  CompletableFuture<ProposeOutcome> propose(LogId log, ByteString bytes) {
    ProposedEntry entry = new ProposedEntry(bytes);
    RaftClientRequest request =
        RaftClientRequest.newBuilder()
            .setClientId(clientId)
            .setServerId(server.getId())
            .setGroupId(groups.groupId(log))
            .setCallId(callIds.incrementAndGet())
            .setMessage(entry)
            .setType(RaftClientRequest.writeRequestType())
            .build();
    Optional<RaftServer.Division> division = copies.division(log);
    if (division.isEmpty()) {
      return CompletableFuture.completedFuture(
          new ProposeOutcome.TryElsewhere(Optional.empty(), self + " is still opening it"));
    }
    try {
      // Directly at the division: the server's own method blocks its caller on a pool.
      return ((RaftClientAsynchronousProtocol) division.get())
          .submitClientRequestAsync(request)
          .handle(
              (reply, failure) -> {
                Throwable error = failure != null ? failure : reply.getException();
                return error != null
                    ? failed(entry, error)
                    : new ProposeOutcome.Done(
                        new LogPosition(
                            LogStateMachine.TermReply.term(reply.getMessage()),
                            reply.getLogIndex()));
              });
    } catch (IOException | RuntimeException e) {
      return CompletableFuture.completedFuture(failed(entry, e));
    }
  }

  private ProposeOutcome failed(ProposedEntry entry, Throwable failure) {
    Throwable error = Failures.root(failure);
    String why = self + ": " + error.getMessage();
    if (entry.mayBeAppended()) {
      return new ProposeOutcome.Unknown(why);
    }
    if (error instanceof NotLeaderException notLeader) {
      RaftPeer leader = notLeader.getSuggestedLeader();
      return new ProposeOutcome.TryElsewhere(
          RaftNames.node(leader == null ? null : leader.getId()), self + " does not lead it");
    }
    if (error instanceof LeaderNotReadyException) {
      return new ProposeOutcome.TryElsewhere(
          Optional.of(self), self + " was elected and is not ready yet");
    }
    if (error instanceof LeaderSteppingDownException
        || error instanceof ServerNotReadyException
        || error instanceof AlreadyClosedException) {
      return new ProposeOutcome.TryElsewhere(Optional.empty(), why);
    }
    return new ProposeOutcome.Refused(why);
  }

  OrderedLogs.Read read(LogId log, long index) {
    Optional<RaftServer.Division> division =
        copies.division(log).filter(it -> it.getInfo().isAlive());
    if (index < 0 || index > committed(log)) {
      return new OrderedLogs.Unavailable("it is not committed here");
    }
    if (division.isEmpty()) {
      return new OrderedLogs.Unavailable("the log is being opened again");
    }
    LogEntryProto entry;
    try {
      entry = division.get().getRaftLog().get(index);
    } catch (RaftLogIOException e) {
      throw new UncheckedIOException(
          "cannot read entry " + index + " of " + log + ": " + e.getMessage(), e);
    } catch (IllegalStateException e) {
      return new OrderedLogs.Unavailable("the log closes: " + e.getMessage());
    }
    if (entry == null) {
      return new OrderedLogs.Unavailable("it was removed by log compaction, or is not written yet");
    }
    if (!entry.hasStateMachineLogEntry()) {
      return new OrderedLogs.RaftOwn();
    }
    ByteString payload = EntryBytes.of(entry);
    return payload.equals(EntryBytes.NUDGE)
        ? new OrderedLogs.RaftOwn()
        : new OrderedLogs.Entry(entry.getTerm(), payload);
  }

  long committed(LogId log) {
    return copies.copy(log).committed();
  }

  CopyFloor floor(LogId log) {
    return copies.copy(log).floor();
  }

  long recentEntries(LogId log) {
    return copies.copy(log).recent().count(System.nanoTime());
  }

  /** Empty when unknown. */
  Optional<NodeId> leader(LogId log) {
    return copies.division(log).flatMap(it -> RaftNames.node(it.getInfo().getLeaderId()));
  }

  boolean leads(LogId log) {
    return copies.division(log).filter(it -> it.getInfo().isLeader()).isPresent();
  }

  Optional<NodeId> otherLeader(LogId log) {
    return copies.copy(log).otherLeader();
  }

  /**
   * What is known of all logs.
   *
   * @param active number of shards that get new entries
   */
  List<LogStatus> status(int active) {
    return copies.logs().stream().map(log -> status(log, log.number() <= active)).toList();
  }

  private LogStatus status(LogId log, boolean active) {
    LogCopy copy = copies.copy(log);
    return new LogStatus(
        log,
        leader(log),
        copies.division(log).map(it -> it.getInfo().getCurrentTerm()).orElse(0L),
        copy.committed(),
        copy.floor().floor(),
        members.voters(log),
        members.listeners(log),
        active,
        copy.trouble());
  }

  /** Members that the leader of this log, which is this node, heard lately; with this node. */
  Set<NodeId> live(LogId log) {
    Set<NodeId> live = new HashSet<>();
    live.add(self);
    Optional<RaftServer.Division> division = copies.division(log);
    if (division.isEmpty()) {
      return live;
    }
    RoleInfoProto role = division.get().getInfo().getRoleInfoProto();
    for (ServerRpcProto follower : role.getLeaderInfo().getFollowerInfoList()) {
      if (follower.getLastRpcElapsedTimeMs() < LIVE_MILLIS) {
        RaftNames.node(RaftPeerId.valueOf(follower.getId().getId())).ifPresent(live::add);
      }
    }
    return live;
  }

  /**
   * Who could take over a log that this node leads: live servers that vote, else live witnesses.
   */
  List<NodeId> successors(LogId log) {
    Set<NodeId> others = live(log);
    others.remove(self);
    List<NodeId> servers = members.votingServers(log).stream().filter(others::contains).toList();
    return servers.isEmpty()
        ? members.voters(log).stream().filter(others::contains).toList()
        : servers;
  }

  /** The highest commit index that a follower of a log has reported to this node; -1 if none. */
  long committedAt(LogId log, NodeId follower) {
    Optional<RaftPeerId> name = members.peer(log, follower);
    return copies.division(log).stream()
        .flatMap(division -> division.getCommitInfos().stream())
        .filter(info -> name.equals(Optional.of(RaftPeerId.valueOf(info.getServer().getId()))))
        .mapToLong(info -> info.getCommitIndex())
        .max()
        .orElse(-1);
  }

  boolean onlyListens(LogId log) {
    return members.onlyListens(log);
  }

  NodeId self() {
    return self;
  }

  /**
   * Hands leadership over, if this node has it; to nobody in particular when the target is null.
   * Completes with an error message, or null.
   */
  CompletableFuture<@Nullable String> transfer(LogId log, @Nullable NodeId to) {
    return transfer(log, to, System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(READY_MILLIS));
  }

  /** Others know a new leader before its first entry is committed; till then it refuses all. */
  private CompletableFuture<@Nullable String> transfer(
      LogId log, @Nullable NodeId to, long deadlineNanos) {
    boolean unready =
        copies
            .division(log)
            .filter(it -> it.getInfo().isLeader() && !it.getInfo().isLeaderReady())
            .isPresent();
    if (!unready || System.nanoTime() - deadlineNanos > 0) {
      long started = System.nanoTime();
      return transferNow(log, to)
          .thenCompose(
              failure ->
                  // Each attempt leaves a timer that would end the next one early.
                  timedOutEarly(failure, started) && System.nanoTime() - deadlineNanos < 0
                      ? transfer(log, to, deadlineNanos)
                      : awaitElection(log, to, failure, deadlineNanos));
    }
    return CompletableFuture.runAsync(() -> {}, SOON)
        .thenCompose(later -> transfer(log, to, deadlineNanos));
  }

  /** Ratis never cancels the timer of a transfer, which then ends whichever transfer is pending. */
  private static boolean timedOutEarly(@Nullable String failure, long startedNanos) {
    return failure != null
        && failure.contains("TIMED_OUT")
        && TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startedNanos) < TRANSFER_MILLIS - 100;
  }

  /**
   * Such a timer can also fire after this node has stepped down, and before it knows its successor.
   */
  private CompletableFuture<@Nullable String> awaitElection(
      LogId log, @Nullable NodeId to, @Nullable String failure, long deadlineNanos) {
    if (to == null || failure == null || !failure.contains("is not the leader")) {
      return CompletableFuture.completedFuture(failure);
    }
    Optional<NodeId> leader = leader(log);
    if (leader.isPresent() || System.nanoTime() - deadlineNanos > 0) {
      return CompletableFuture.completedFuture(leader.equals(Optional.of(to)) ? null : failure);
    }
    return CompletableFuture.runAsync(() -> {}, SOON)
        .thenCompose(later -> awaitElection(log, to, failure, deadlineNanos));
  }

  private CompletableFuture<@Nullable String> transferNow(LogId log, @Nullable NodeId to) {
    RaftPeerId peer = to == null ? null : members.peer(log, to).orElse(null);
    if (to != null && peer == null) {
      return CompletableFuture.completedFuture(to + " is not a member of " + log);
    }
    TransferLeadershipRequest request =
        new TransferLeadershipRequest(
            clientId,
            server.getId(),
            groups.groupId(log),
            callIds.incrementAndGet(),
            peer,
            TRANSFER_MILLIS);
    CompletableFuture<RaftClientReply> reply;
    try {
      reply = server.transferLeadershipAsync(request);
    } catch (IOException e) {
      return CompletableFuture.completedFuture(e.getMessage());
    }
    return reply.handle(
        (answer, failure) -> {
          Throwable error = failure != null ? failure : answer.getException();
          return error == null ? null : notMoved(String.valueOf(error.getMessage()), to);
        });
  }

  /** Where the other node cannot be told, the message of Ratis has a whole stack trace. */
  private static String notMoved(String message, @Nullable NodeId to) {
    return message.contains("Failed to sendStartLeaderElection")
        ? to + " does not answer"
        : message;
  }
}
