package dev.marmot.raft.ratis;

import dev.marmot.proto.v1.LeadingReply;
import dev.marmot.proto.v1.LeadingRequest;
import dev.marmot.raft.LogId;
import dev.marmot.raft.NodeId;
import dev.marmot.raft.ratis.peer.Peers;
import dev.marmot.shaded.ratis.protocol.RaftPeerId;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ScheduledExecutorService;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds out whether this node was removed. Much looks like it and is not: a log that ended, members
 * in the own copy that are not committed, or that Ratis took wrongly. So {@link RemovalVerdict}
 * judges what others answer. {@link #suspect} is thread-safe; the rest is confined to the worker
 * thread.
 */
final class RemovalCheck {
  private static final Logger logger = LoggerFactory.getLogger(RemovalCheck.class);
  private static final Duration CALL = Duration.ofSeconds(2);

  private final RaftPeerId name;
  private final Peers peers;
  private final RemovalSignal signal;
  private final ScheduledExecutorService worker;
  private volatile boolean suspected;
  private volatile boolean told;
  private int asked;

  RemovalCheck(
      RaftPeerId name, Peers peers, RemovalSignal signal, ScheduledExecutorService worker) {
    this.name = name;
    this.peers = peers;
    this.signal = signal;
    this.worker = worker;
  }

  /** Something looks like a removal. */
  void suspect() {
    suspected = true;
  }

  /** A member says that this node was removed, perhaps before it knew that it had been added. */
  void told() {
    told = true;
    suspected = true;
  }

  /** Whether a removal was told of and not refuted since. */
  boolean isTold() {
    return told && suspected;
  }

  /**
   * While a removal is suspected: asks everybody who is known, until a leader has answered.
   *
   * @param since entry of the order log from which this node knows that it was a member; -1 if none
   */
  void round(long since) {
    if (!suspected || asked > 0) {
      return;
    }
    LeadingRequest request = LeadingRequest.newBuilder().setLog(LogId.ORDER.number()).build();
    List<NodeId> others = peers.others();
    asked = others.size();
    for (NodeId node : others) {
      var unused =
          MemberCalls.LEADING
              .call(peers.to(node), request, CALL)
              .whenCompleteAsync((reply, failure) -> answered(node, reply, since), worker);
    }
  }

  private void answered(NodeId node, @Nullable LeadingReply reply, long since) {
    asked--;
    if (reply == null) {
      return;
    }
    RemovalVerdict verdict = RemovalVerdict.of(name.toString(), reply, since);
    suspected &= verdict == RemovalVerdict.OPEN;
    if (verdict == RemovalVerdict.REMOVED) {
      logger
          .atWarn()
          .addKeyValue("leader", node)
          .addKeyValue("entry", reply.getMembersIndex())
          .log("removed from the cluster");
      signal.removed();
    }
  }
}
