package dev.marmot.node.snapshot;

import dev.marmot.node.peer.PeerWatch;
import dev.marmot.node.peer.PeerWatch.Peer;
import dev.marmot.node.replication.Replicator;
import dev.marmot.proto.v1.MirrorReply;
import dev.marmot.proto.v1.MirrorRequest;
import dev.marmot.raft.Member;
import dev.marmot.raft.NodeId;
import dev.marmot.raft.PeerHandler;
import dev.marmot.raft.PeerMethod;
import dev.marmot.raft.RaftNode;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Asks the other members whether they have lost their mirrors. Confined to one thread. */
public final class MirrorSurvey {
  private static final Logger log = LoggerFactory.getLogger(MirrorSurvey.class);
  private static final PeerMethod<MirrorRequest, MirrorReply> ASK =
      new PeerMethod<>("mirror", MirrorRequest.parser(), MirrorReply.parser());
  private static final Duration CALL = Duration.ofSeconds(2);

  /** A node waits so long for each one with a lower id, so that usually only one seeds. */
  private static final Duration TURN = Duration.ofSeconds(2);

  private final RaftNode raft;
  private final NodeId self;
  private final PeerWatch peers;
  private OptionalLong allLostNanos = OptionalLong.empty();

  /**
   * What the members have answered. Immutable.
   *
   * @param refusals why other servers can give no snapshot now
   * @param allLost whether all other servers that are reachable wait for one themselves
   * @param majority whether they are a majority together with this node and the reachable witnesses
   * @param mayBegin whether both have held for as long as this node has to wait for its turn
   */
  record Result(
      Map<NodeId, String> refusals, boolean allLost, boolean majority, boolean mayBegin) {}

  MirrorSurvey(RaftNode raft, NodeId self, PeerWatch peers) {
    this.raft = raft;
    this.self = self;
    this.peers = peers;
  }

  /** What this node answers. */
  public static Map<String, PeerHandler> handlers(Replicator replicator) {
    return Map.ofEntries(
        ASK.atOnce(
            request ->
                MirrorReply.newBuilder()
                    .setLost(replicator.hasLostMirror())
                    .setRefusal(replicator.mirror().refusal().orElse(""))
                    .build()));
  }

  Result ask() throws InterruptedException {
    Map<NodeId, CompletableFuture<MirrorReply>> calls = new HashMap<>();
    for (Member server : raft.servers()) {
      if (!server.id().equals(self) && mayBeUp(server.id())) {
        calls.put(
            server.id(), ASK.call(raft.to(server.id()), MirrorRequest.getDefaultInstance(), CALL));
      }
    }
    Set<NodeId> lost = new HashSet<>();
    Map<NodeId, String> refusals = new TreeMap<>();
    for (Map.Entry<NodeId, CompletableFuture<MirrorReply>> call : calls.entrySet()) {
      try {
        MirrorReply reply = call.getValue().get();
        if (reply.getLost()) {
          lost.add(call.getKey());
        }
        if (!reply.getRefusal().isEmpty()) {
          refusals.put(call.getKey(), reply.getRefusal());
        }
      } catch (ExecutionException e) {
        log.atDebug().addKeyValue("node", call.getKey()).setCause(e).log("it may have a mirror");
      }
    }
    long witnesses =
        raft.witnesses().stream()
            .flatMap(node -> peers.peer(node).stream())
            .filter(Peer::reachable)
            .count();
    boolean allLost = lost.size() == calls.size();
    boolean majority = 2 * (1 + lost.size() + witnesses) > raft.members().size();
    return new Result(refusals, allLost, majority, isOwnTurn(allLost && majority, lost));
  }

  /** A member that has not been asked since this node's start does not count as away. */
  private boolean mayBeUp(NodeId node) {
    return peers.peer(node).map(Peer::reachable).orElse(true);
  }

  private boolean isOwnTurn(boolean due, Set<NodeId> lost) {
    long now = System.nanoTime();
    allLostNanos = due ? OptionalLong.of(allLostNanos.orElse(now)) : OptionalLong.empty();
    long before = lost.stream().filter(node -> node.value() < self.value()).count();
    return due && now - allLostNanos.getAsLong() >= before * TURN.toNanos();
  }

  /** This node no longer waits for its turn. */
  void reset() {
    allLostNanos = OptionalLong.empty();
  }
}
