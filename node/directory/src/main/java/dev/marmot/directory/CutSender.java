package dev.marmot.directory;

import dev.marmot.proto.v1.Cut;
import dev.marmot.proto.v1.DirectoryState;
import dev.marmot.proto.v1.FileEntry;
import dev.marmot.proto.v1.OrderItem;
import dev.marmot.proto.v1.OrderLogEntry;
import dev.marmot.raft.Failures;
import dev.marmot.raft.LogId;
import dev.marmot.raft.LogPosition;
import dev.marmot.raft.OrderedLogs;
import dev.marmot.raft.PeerIdentity;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Proposes the pieces of one cut to the shards, and then its record to the order log. It first
 * tries to have the blocks of large files staged.
 */
final class CutSender {
  private static final Logger log = LoggerFactory.getLogger(CutSender.class);
  private static final int IN_FLIGHT = 8;
  private static final long RETRY_MILLIS = 20;

  private final ReplicaParts parts;
  private final Cut.Builder cut;
  private final PieceWriter hashes;
  private @Nullable PieceSpool pieces;
  private @Nullable StagingSender staging;
  private boolean metSlowStandby;
  private final Deque<Integer> unsent = new ArrayDeque<>();
  private final Map<Integer, Proposal> inFlight = new HashMap<>();
  private final Map<Integer, Map.Entry<Integer, LogPosition>> lastInShard = new HashMap<>();
  private @Nullable CompletableFuture<LogPosition> record;
  private int turn;
  private long retryAt;

  private record Proposal(int shard, CompletableFuture<LogPosition> result) {}

  CutSender(
      ReplicaParts parts, CutWriter written, Optional<FileEntry> top, long id, boolean seeding)
      throws IOException {
    DirectoryState state = parts.manifest().state();
    this.parts = parts;
    this.cut =
        Cut.newBuilder()
            .setTerm(state.getTerm())
            .setNumber(state.getCuts() + 1)
            .setNode(parts.options().self())
            .setMillis(System.currentTimeMillis())
            .setId(id)
            .setSeeding(seeding);
    top.ifPresent(cut::setTop);
    this.turn = Math.floorMod(state.getCuts(), Short.MAX_VALUE);
    this.hashes = written.hashes();
    if (written.stagedBytes() > 0 && parts.host().isMajority(parts.host().otherServers())) {
      this.pieces = written.pieces().finish();
      this.staging = new StagingSender(parts, pieces, hashes, written.stagedBytes());
    } else {
      enqueue(written.pieces());
    }
  }

  private void enqueue(PieceWriter written) throws IOException {
    if (written.isOnePiece()) {
      cut.setInlinePiece(written.take());
    } else {
      enqueue(written.finish());
    }
  }

  private void enqueue(PieceSpool spool) {
    pieces = spool;
    for (int piece = 0; piece < spool.size(); piece++) {
      unsent.add(piece);
      cut.addPiecesBuilder();
    }
  }

  /** Returns whether the pieces can be proposed. */
  private boolean stage(StagingSender sender) throws IOException {
    StagingSender.Outcome outcome = sender.step();
    if (outcome == StagingSender.Outcome.PENDING) {
      return false;
    } else if (outcome == StagingSender.Outcome.STAGED) {
      cut.setStaged(true);
      enqueue(hashes);
    } else {
      metSlowStandby = outcome == StagingSender.Outcome.TOO_SLOW;
      enqueue(Objects.requireNonNull(pieces));
    }
    staging = null;
    return true;
  }

  boolean metSlowStandby() {
    return metSlowStandby;
  }

  long id() {
    return cut.getId();
  }

  /** Repeats what has failed: a second copy of a piece or of the record has no effect. */
  void step() throws IOException {
    if (staging != null && !stage(staging)) {
      return;
    }
    inFlight.entrySet().removeIf(one -> isOver(one.getKey(), one.getValue()));
    if (record != null && hasFailed(record)) {
      record = null;
    }
    if (parts.now() < retryAt) {
      return;
    }
    OrderedLogs logs = parts.host().logs();
    while (pieces != null && !unsent.isEmpty() && inFlight.size() < IN_FLIGHT) {
      int piece = unsent.remove();
      int shard = turn++ % logs.shards() + 1;
      inFlight.put(
          piece,
          new Proposal(shard, parts.waking(logs.propose(LogId.shard(shard), pieces.get(piece)))));
    }
    if (record == null && inFlight.isEmpty()) {
      lastInShard
          .values()
          .forEach(last -> cut.getPiecesBuilder(last.getKey()).setTerm(last.getValue().term()));
      OrderLogEntry entry =
          OrderLogEntry.newBuilder()
              .setFormat(PeerIdentity.FORMAT)
              .addItems(OrderItem.newBuilder().setCut(cut))
              .build();
      record = parts.waking(logs.propose(LogId.ORDER, entry.toByteString()));
    }
  }

  private boolean isOver(int piece, Proposal proposal) {
    if (!proposal.result().isDone()) {
      return false;
    } else if (hasFailed(proposal.result())) {
      unsent.add(piece);
    } else {
      parts.counts().sentPieces.increment();
      cut.getPiecesBuilder(piece)
          .setShard(proposal.shard())
          .setIndex(proposal.result().join().index());
      lastInShard.merge(
          proposal.shard(),
          Map.entry(piece, proposal.result().join()),
          (one, other) -> one.getValue().index() > other.getValue().index() ? one : other);
    }
    return true;
  }

  private boolean hasFailed(CompletableFuture<LogPosition> proposal) {
    try {
      var unused = proposal.getNow(LogPosition.NONE);
      return false;
    } catch (CompletionException e) {
      log.atDebug().addKeyValue("reason", Failures.reason(e)).log("proposal failed, retrying");
      retryAt = parts.now() + RETRY_MILLIS;
      return true;
    }
  }
}
