package dev.marmot.raft.ratis.rpc;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.marmot.raft.Failures;
import dev.marmot.raft.NodeId;
import dev.marmot.raft.ratis.disk.RaftNames;
import dev.marmot.raft.ratis.peer.PeerLink;
import dev.marmot.shaded.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import dev.marmot.shaded.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import dev.marmot.shaded.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import dev.marmot.shaded.ratis.proto.RaftProtos.LogEntryProto;
import dev.marmot.shaded.ratis.protocol.RaftGroupId;
import dev.marmot.shaded.ratis.server.RaftServer;
import dev.marmot.shaded.ratis.server.RaftServerConfigKeys;
import dev.marmot.shaded.ratis.server.leader.FollowerInfo;
import dev.marmot.shaded.ratis.server.leader.LeaderState;
import dev.marmot.shaded.ratis.server.leader.LogAppenderBase;
import dev.marmot.shaded.ratis.server.protocol.TermIndex;
import dev.marmot.shaded.ratis.server.raftlog.RaftLog;
import dev.marmot.shaded.ratis.server.raftlog.RaftLogIOException;
import dev.marmot.shaded.ratis.util.LifeCycle;
import dev.marmot.shaded.ratis.util.Timestamp;
import dev.marmot.shaded.ratis.util.function.CheckedRunnable;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends the log of one group to one follower, and tells it at once what is committed, so that no
 * entry has to carry that. Thread-safe.
 *
 * <p>It has no thread: whoever wakes it only leaves a task on the thread that writes to the
 * follower, where the message is made when it is its turn. So a slow follower costs no memory.
 * Ratis never takes the lock of an appender, so its own locks may be taken inside.
 */
final class FollowerAppender extends LogAppenderBase {
  private static final Logger logger = LoggerFactory.getLogger(FollowerAppender.class);

  /** Messages with entries that have no answer yet. */
  private static final int MOST_PENDING = 16;

  /** After this time what was sent is sent again; a lost connection is noticed sooner. */
  private static final Duration ANSWER = Duration.ofSeconds(10);

  private static final long PAUSE_AFTER_FAILURE = TimeUnit.MILLISECONDS.toNanos(300);

  /** A follower that has answered within this time needs no heartbeat. */
  private static final long JUST_MILLIS = 100;

  private final RaftRpc rpc;
  private final RaftRpc.Links links;
  private final long term;
  private final long mostBytes;
  private final AtomicLong lastCallId = new AtomicLong();
  private final AtomicBoolean entriesAwaited = new AtomicBoolean();
  private final AtomicBoolean newsAwaited = new AtomicBoolean();
  private volatile long failedAt = System.nanoTime() - PAUSE_AFTER_FAILURE;

  @GuardedBy("this")
  private final Deque<Sent> pending = new ArrayDeque<>();

  /** Whether the follower has taken entries since the last failure: then more are sent at once. */
  @GuardedBy("this")
  private boolean flowing;

  @GuardedBy("this")
  private boolean meetingFloor;

  /** Up to where the follower was told that its entries are committed. */
  private final AtomicLong told = new AtomicLong(RaftLog.INVALID_LOG_INDEX);

  /** Whether it was not answered yet: then the next news waits, and may tell more. */
  private volatile boolean telling;

  /** Entries on their way. Compared by identity. */
  private static final class Sent {
    final Timestamp time = Timestamp.currentTime();
    final long first;

    Sent(long first) {
      this.first = first;
    }
  }

  FollowerAppender(RaftServer.Division division, LeaderState leader, FollowerInfo follower) {
    super(division, leader, follower);
    this.rpc = (RaftRpc) getServerRpc();
    this.links = rpc.links(follower.getPeer());
    this.term = division.getInfo().getCurrentTerm();
    this.mostBytes =
        RaftServerConfigKeys.Log.Appender.bufferByteLimit(division.getRaftServer().getProperties())
            .getSize();
  }

  RaftGroupId group() {
    return getServer().getMemberId().getGroupId();
  }

  boolean sendsTo(NodeId node) {
    return RaftNames.node(getFollowerId()).filter(node::equals).isPresent();
  }

  @Override
  public void start() {
    rpc.add(this);
    notifyLogAppender();
  }

  @Override
  public CompletableFuture<LifeCycle.State> stopAsync() {
    rpc.remove(this);
    return super.stopAsync();
  }

  @Override
  public void run() {
    throw new UnsupportedOperationException("it has no thread");
  }

  @Override
  public long getCallId() {
    return lastCallId.get();
  }

  @Override
  public Comparator<Long> getCallIdComparator() {
    return Comparator.naturalOrder();
  }

  // ---- waking

  /**
   * Called for all logs at once: sends a heartbeat, unless the follower has just answered.
   *
   * @param rests takes it where it would tell nothing new
   */
  void beat(Rests rests) {
    getLeaderState().checkHealth(getFollower());
    if (getFollower().getLastRpcResponseTime().elapsedTimeMs() >= JUST_MILLIS
        && !rests.take(this, links.urgent(), term)) {
      triggerHeartbeat();
    }
    notifyLogAppender();
  }

  /** The follower's node has called, perhaps after its start: it need not wait for a beat. */
  void isUp() {
    failedAt = System.nanoTime() - PAUSE_AFTER_FAILURE;
    triggerHeartbeat();
  }

  /** Something has changed. Takes no lock, since Ratis may hold any. */
  @Override
  public void notifyLogAppender() {
    if (hasWork() && System.nanoTime() - failedAt >= PAUSE_AFTER_FAILURE) {
      await(entriesAwaited, links.entries(), this::sendEntries);
    }
    if (hasNews()) {
      await(newsAwaited, links.urgent(), this::sendNews);
    }
  }

  private void await(AtomicBoolean awaited, PeerLink link, CheckedRunnable<IOException> task) {
    if (awaited.compareAndSet(false, true)) {
      link.execute(
          () -> {
            awaited.set(false);
            attempt(task);
          });
    }
  }

  /**
   * Does it while this node leads, and keeps a failure from the caller, whose thread serves all
   * logs. Ratis throws when the term has ended, or the log was closed, a moment ago.
   */
  void attempt(CheckedRunnable<IOException> task) {
    try {
      if (isRunning()) {
        task.run();
      }
    } catch (IOException | RuntimeException e) {
      if (isRunning() && getServer().getInfo().getCurrentTerm() == term) {
        logger.atWarn().addKeyValue("appender", this).setCause(e).log("restarting sender");
        startOver();
      } else {
        logger.atDebug().addKeyValue("appender", this).setCause(e).log("no longer leader");
      }
    }
  }

  /**
   * Ratis's own restart looks the follower up among the members, so one that is just being added
   * would be left without a sender.
   */
  private synchronized void startOver() {
    failedAt = System.nanoTime();
    meetingFloor = false;
    telling = false;
    long next = pending.isEmpty() ? getFollower().getNextIndex() : pending.getFirst().first;
    restartAt(Math.max(getFollower().getMatchIndex() + 1, next));
  }

  /**
   * A new member must confirm the log's start, also if a heartbeat has shown that it lacks no
   * entry.
   */
  private boolean hasWork() {
    return hasAppendEntries() || awaitsFloor();
  }

  private boolean awaitsFloor() {
    return getLeaderState().isFollowerBootstrapping(getFollower())
        && !getFollower().hasAttemptedToInstallSnapshot();
  }

  private boolean hasNews() {
    return getHeartbeatWaitTimeMs() <= 0 || (!telling && committedThere() > told.get());
  }

  /** Up to where the follower has entries that are committed. */
  private long committedThere() {
    return Math.min(getRaftLog().getLastCommittedIndex(), getFollower().getMatchIndex());
  }

  private void tell(long committed) {
    told.accumulateAndGet(committed, Math::max);
  }

  // ---- entries

  private void sendEntries() throws RaftLogIOException {
    AppendEntriesRequestProto request = nextEntries();
    if (request != null) {
      send(request);
      notifyLogAppender(); // others may write before the next ones
    }
  }

  private synchronized @Nullable AppendEntriesRequestProto nextEntries() throws RaftLogIOException {
    boolean room = pending.isEmpty() || (flowing && pending.size() < MOST_PENDING);
    if (meetingFloor || !room || !hasWork()) {
      return null;
    }
    TermIndex begin = shouldNotifyToInstallSnapshot();
    if (begin != null && !standsBefore(begin)) {
      if (pending.isEmpty()) {
        meetingFloor = true;
        sendFloor(newInstallSnapshotNotificationRequest(begin));
      }
      return null;
    }
    return readFrom(getFollower().getNextIndex());
  }

  /**
   * Null if that entry is not in the log any more. Ratis (3.3.0) has such a method, but it fails
   * for good once a read has failed halfway, as during log compaction.
   */
  private @Nullable AppendEntriesRequestProto readFrom(long first) throws RaftLogIOException {
    TermIndex previous = getPrevious(first);
    if (previous == null
        && first > RaftLog.LEAST_VALID_LOG_INDEX
        && first != getFollower().getSnapshotIndex() + 1) {
      return null;
    }
    List<LogEntryProto> entries = new ArrayList<>();
    long bytes = 0;
    for (long index = first, end = getRaftLog().getNextIndex(); index < end; index++) {
      LogEntryProto entry = getRaftLog().get(index);
      if (entry == null || (index > first && bytes + entry.getSerializedSize() > mostBytes)) {
        break;
      }
      bytes += entry.getSerializedSize();
      entries.add(entry);
    }
    return entries.isEmpty()
        ? null
        : getLeaderState()
            .newAppendEntriesRequestProto(
                getFollower(), entries, previous, lastCallId.incrementAndGet());
  }

  /**
   * Whether the follower has just begun at the first entry that this log still has. Ratis would ask
   * it to begin there again and again when the entry before is forgotten meanwhile.
   */
  private boolean standsBefore(TermIndex begin) {
    return getFollower().getNextIndex() == begin.getIndex()
        && getFollower().getSnapshotIndex() == begin.getIndex() - 1;
  }

  private void send(AppendEntriesRequestProto request) {
    Sent sent = new Sent(request.getEntries(0).getIndex());
    synchronized (this) {
      pending.add(sent);
      // A late answer may have moved it further since the request was made.
      getFollower().updateNextIndex(sent.first + request.getEntriesCount());
    }
    tell(Math.min(request.getLeaderCommit(), getFollower().getMatchIndex()));
    getFollower().updateLastRpcSendTime(false);
    var unused =
        RaftMethod.APPEND
            .call(links.entries(), request, ANSWER)
            .whenComplete(
                (reply, failure) -> {
                  if (failure != null) {
                    lost(sent, failure);
                  } else {
                    answered(sent.time, reply, remove(sent), sent.first);
                  }
                });
  }

  private synchronized boolean remove(Sent sent) {
    return pending.remove(sent);
  }

  /** The connection is gone, or the follower could not take the entries. */
  private void lost(Sent sent, Throwable failure) {
    logger
        .atDebug()
        .addKeyValue("appender", this)
        .addKeyValue("reason", Failures.reason(failure))
        .log("entries not accepted");
    failedAt = System.nanoTime();
    synchronized (this) {
      if (pending.contains(sent)) {
        // Behind the match index, which a new leader does not know yet.
        restartAt(Math.max(getFollower().getMatchIndex() + 1, pending.getFirst().first));
      }
    }
  }

  @GuardedBy("this")
  private void restartAt(long next) {
    pending.clear();
    flowing = false;
    getFollower().setNextIndex(next);
  }

  // ---- heartbeats, and what is committed

  private void sendNews() {
    if (!hasNews()) {
      return;
    }
    resetHeartbeatTrigger();
    long known = committedThere();
    TermIndex previous = previous();
    AppendEntriesRequestProto request =
        getLeaderState()
            .newAppendEntriesRequestProto(
                getFollower(), List.of(), previous, lastCallId.incrementAndGet());
    tell(known);
    telling = true;
    sendHeartbeat(request);
  }

  /**
   * What the follower must have before it believes that something is committed. This message may
   * overtake entries: then it names the last one that was acknowledged.
   */
  private synchronized @Nullable TermIndex previous() {
    return getPrevious(
        pending.isEmpty() ? getFollower().getNextIndex() : getFollower().getMatchIndex() + 1);
  }

  private void sendHeartbeat(AppendEntriesRequestProto heartbeat) {
    Timestamp time = Timestamp.currentTime();
    getFollower().updateLastRpcSendTime(true);
    var unused =
        RaftMethod.APPEND
            .call(links.urgent(), heartbeat, ANSWER)
            .whenComplete(
                (reply, failure) -> {
                  telling = false;
                  if (failure == null) {
                    answered(time, reply, isIdle(), RaftLog.INVALID_LOG_INDEX);
                  }
                });
  }

  private synchronized boolean isIdle() {
    return pending.isEmpty();
  }

  // ---- answers

  /**
   * The follower has answered.
   *
   * @param current whether nothing has begun anew since, so that an inconsistency means something:
   *     all that was sent behind it is inconsistent, too
   * @param first index of the first entry that was sent, or no valid one
   */
  private void answered(
      Timestamp time, AppendEntriesReplyProto reply, boolean current, long first) {
    FollowerInfo follower = getFollower();
    LeaderState leader = getLeaderState();
    follower.updateLastRespondedAppendEntriesSendTime(time);
    follower.updateLastRpcResponseTime();
    switch (reply.getResult()) {
      case SUCCESS -> {
        leader.onFollowerCommitIndex(follower, reply.getFollowerCommit());
        // A newcomer that lacks no entry acknowledges none. What it has committed, it has synced.
        long match =
            leader.isFollowerBootstrapping(follower)
                ? Math.max(reply.getMatchIndex(), reply.getFollowerCommit())
                : reply.getMatchIndex();
        if (follower.updateMatchIndex(match)) {
          follower.updateNextIndex(match + 1);
          leader.onFollowerSuccessAppendEntries(follower);
        }
        synchronized (this) {
          flowing |= first >= 0;
        }
      }
      case NOT_LEADER -> onFollowerTerm(reply.getTerm());
      case INCONSISTENCY -> {
        synchronized (this) {
          if (current) {
            restartAt(getNextIndexForInconsistency(first, reply.getNextIndex()));
          }
        }
      }
      default ->
          logger.atWarn().addKeyValue("result", reply.getResult()).log("unknown answer of Raft");
    }
    leader.onAppendEntriesReply(this, reply);
    notifyLogAppender();
  }

  // ---- floors

  private void sendFloor(InstallSnapshotRequestProto request) {
    boolean first = awaitsFloor();
    getFollower().updateLastRpcSendTime(false);
    var unused =
        RaftMethod.FLOOR
            .call(links.urgent(), request, ANSWER)
            .whenComplete(
                (reply, failure) -> {
                  if (failure == null) {
                    FloorAnswer.take(this, reply);
                  }
                  synchronized (this) {
                    meetingFloor = false; // the next tick asks again, if need be
                  }
                  if (failure == null && first && !awaitsFloor()) {
                    attempt(this::notifyLogAppender);
                  }
                });
  }
}
