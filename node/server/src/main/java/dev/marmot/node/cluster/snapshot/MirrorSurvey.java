package dev.marmot.node.cluster.snapshot;

import com.google.protobuf.ByteString;
import dev.marmot.node.cluster.peer.PeerWatch;
import dev.marmot.node.cluster.peer.PeerWatch.Peer;
import dev.marmot.node.replication.Replicator;
import dev.marmot.node.replication.apply.MirrorGate;
import dev.marmot.proto.v1.MirrorReply;
import dev.marmot.proto.v1.MirrorRequest;
import dev.marmot.proto.v1.MirrorRowsReply;
import dev.marmot.proto.v1.MirrorRowsRequest;
import dev.marmot.raft.Failures;
import dev.marmot.raft.Member;
import dev.marmot.raft.NodeId;
import dev.marmot.raft.PeerHandler;
import dev.marmot.raft.PeerMethod;
import dev.marmot.raft.RaftNode;
import dev.marmot.sqlite.LargeValue;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.file.codec.ChangeSetCodec;
import dev.marmot.sqlite.file.codec.Slicer;
import dev.marmot.sqlite.file.db.ValueBytes;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Asks the other members whether they have lost their mirrors, and decides whose turn it is to seed
 * one. Confined to one thread, except for {@link #rows}.
 */
public final class MirrorSurvey {
  private static final Logger log = LoggerFactory.getLogger(MirrorSurvey.class);
  private static final PeerMethod<MirrorRequest, MirrorReply> ASK =
      new PeerMethod<>("mirror", MirrorRequest.parser(), MirrorReply.parser());
  private static final PeerMethod<MirrorRowsRequest, MirrorRowsReply> ROWS =
      new PeerMethod<>("mirror-rows", MirrorRowsRequest.parser(), MirrorRowsReply.parser());
  private static final Duration CALL = Duration.ofSeconds(2);
  private static final Duration ROWS_CALL = Duration.ofSeconds(10);

  /** An answer takes no further row beyond so many bytes. */
  private static final long MOST_ROW_BYTES = 1 << 20;

  /** A node waits so long for a server that is away, since that one may be farther. */
  private static final Duration ABSENCE = Duration.ofSeconds(10);

  /**
   * A node waits so long for each one at its position with a lower id, so that usually only one
   * seeds.
   */
  private static final Duration TURN = Duration.ofSeconds(2);

  private final RaftNode raft;
  private final NodeId self;
  private final PeerWatch peers;
  private final Replicator replicator;
  private OptionalLong allLostNanos = OptionalLong.empty();

  /**
   * What the members have answered. Immutable.
   *
   * @param refusals why other servers can give no snapshot now
   * @param allLost whether all other servers that are reachable wait for one themselves
   * @param majority whether they are a majority together with this node and the reachable witnesses
   * @param mayBegin whether both have held until this node's turn, and no farther one can seed
   */
  record Result(
      Map<NodeId, String> refusals, boolean allLost, boolean majority, boolean mayBegin) {}

  MirrorSurvey(RaftNode raft, NodeId self, PeerWatch peers, Replicator replicator) {
    this.replicator = replicator;
    this.raft = raft;
    this.self = self;
    this.peers = peers;
  }

  /** What this node answers. */
  public static Map<String, PeerHandler> handlers(Replicator replicator) {
    return Map.ofEntries(
        ASK.atOnce(request -> reply(replicator)),
        ROWS.by(request -> CompletableFuture.supplyAsync(() -> reply(replicator, request))));
  }

  private static MirrorReply reply(Replicator replicator) {
    MirrorReply.Builder reply =
        MirrorReply.newBuilder()
            .setLost(replicator.hasLostMirror())
            .setRefusal(replicator.mirror().refusal().orElse(""));
    return (replicator.maySeed() ? reply.setSeedsAt(replicator.state().position()) : reply).build();
  }

  private static MirrorRowsReply reply(Replicator replicator, MirrorRowsRequest request) {
    MirrorGate.Rows known =
        replicator.mirror().rows(ChangeSetCodec.decode(request.getKeys().toByteArray()));
    List<RowImage> rows = new ArrayList<>();
    long bytes = 0;
    for (RowImage named : known.rows()) {
      RowImage row =
          bytes < MOST_ROW_BYTES ? ValueBytes.inMemory(named, ValueBytes.MAX_ROW_BYTES) : named;
      if (bytes < MOST_ROW_BYTES && LargeValue.among(row.values()).isEmpty()) {
        rows.add(row);
        bytes += Slicer.rawBytes(row);
      }
    }
    return MirrorRowsReply.newBuilder()
        .setPosition(known.position())
        .setRows(ByteString.copyFrom(ChangeSetCodec.encode(rows)))
        .build();
  }

  /** What the servers that answer know under these keys. Thread-safe. */
  List<MirrorGate.Rows> rows(List<RowImage> keys) {
    List<MirrorGate.Rows> answers = new ArrayList<>();
    MirrorRowsRequest request =
        MirrorRowsRequest.newBuilder()
            .setKeys(ByteString.copyFrom(ChangeSetCodec.encode(keys)))
            .build();
    for (NodeId server : others()) {
      try {
        MirrorRowsReply reply = ROWS.call(raft.to(server), request, ROWS_CALL).join();
        answers.add(
            new MirrorGate.Rows(
                reply.getPosition(), ChangeSetCodec.decode(reply.getRows().toByteArray())));
      } catch (CompletionException e) {
        log.atWarn()
            .addKeyValue("node", server)
            .addKeyValue("reason", Failures.reason(e))
            .log("seeding without the rows that this node knows");
      }
    }
    return answers;
  }

  private List<NodeId> others() {
    return raft.servers().stream()
        .map(Member::id)
        .filter(id -> !id.equals(self) && mayBeUp(id))
        .toList();
  }

  Result ask() throws InterruptedException {
    Map<NodeId, CompletableFuture<MirrorReply>> calls = new HashMap<>();
    for (NodeId server : others()) {
      calls.put(server, ASK.call(raft.to(server), MirrorRequest.getDefaultInstance(), CALL));
    }
    Map<NodeId, MirrorReply> lost = new HashMap<>();
    Map<NodeId, String> refusals = new TreeMap<>();
    for (Map.Entry<NodeId, CompletableFuture<MirrorReply>> call : calls.entrySet()) {
      try {
        MirrorReply reply = call.getValue().get();
        if (reply.getLost()) {
          lost.put(call.getKey(), reply);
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

  private boolean isOwnTurn(boolean due, Map<NodeId, MirrorReply> lost) {
    long now = System.nanoTime();
    allLostNanos = due ? OptionalLong.of(allLostNanos.orElse(now)) : OptionalLong.empty();
    long position = replicator.state().position();
    Duration wait = lost.size() + 1 < raft.servers().size() ? ABSENCE : Duration.ZERO;
    for (Map.Entry<NodeId, MirrorReply> other : lost.entrySet()) {
      long at = other.getValue().hasSeedsAt() ? other.getValue().getSeedsAt() : Long.MIN_VALUE;
      if (at > position) {
        return false;
      }
      wait = at == position && other.getKey().value() < self.value() ? wait.plus(TURN) : wait;
    }
    return due && now - allLostNanos.getAsLong() >= wait.toNanos();
  }

  /** This node no longer waits for its turn. */
  void reset() {
    allLostNanos = OptionalLong.empty();
  }
}
