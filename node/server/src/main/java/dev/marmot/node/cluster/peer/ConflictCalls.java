package dev.marmot.node.cluster.peer;

import com.google.protobuf.ByteString;
import dev.marmot.proto.v1.ConflictHeadsReply;
import dev.marmot.proto.v1.ConflictHeadsRequest;
import dev.marmot.proto.v1.ConflictImage;
import dev.marmot.proto.v1.ConflictImagesReply;
import dev.marmot.proto.v1.ConflictImagesRequest;
import dev.marmot.proto.v1.ConflictSummary;
import dev.marmot.proto.v1.FetchConflictsReply;
import dev.marmot.proto.v1.FetchConflictsRequest;
import dev.marmot.raft.PeerHandler;
import dev.marmot.raft.PeerMethod;
import dev.marmot.sqlite.Conflict;
import dev.marmot.sqlite.Conflict.Reason;
import dev.marmot.sqlite.ConflictHead;
import dev.marmot.sqlite.LoggedConflict;
import dev.marmot.sqlite.RowKey;
import dev.marmot.sqlite.file.codec.ChangeSetCodec;
import dev.marmot.sqlite.file.kept.RemovedRow;
import dev.marmot.sqlite.machine.store.RemovalReview;
import dev.marmot.sqlite.machine.store.SqliteReplicaStore;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** What this node tells others of its conflict log, and in which form. Stateless. */
public final class ConflictCalls {
  static final PeerMethod<ConflictHeadsRequest, ConflictHeadsReply> HEADS =
      new PeerMethod<>(
          "conflict-heads", ConflictHeadsRequest.parser(), ConflictHeadsReply.parser());
  static final PeerMethod<ConflictImagesRequest, ConflictImagesReply> IMAGES =
      new PeerMethod<>(
          "conflict-images", ConflictImagesRequest.parser(), ConflictImagesReply.parser());
  static final PeerMethod<FetchConflictsRequest, FetchConflictsReply> FETCH =
      new PeerMethod<>(
          "fetch-conflicts", FetchConflictsRequest.parser(), FetchConflictsReply.parser());

  /** Heads in one answer. */
  static final int PAGE = 5_000;

  private static final long MOST_BYTES = 1 << 20;

  private ConflictCalls() {}

  /** What this node answers. */
  public static Map<String, PeerHandler> handlers(SqliteReplicaStore store) {

    return Map.ofEntries(
        HEADS.atOnce(request -> heads(store, request)),
        IMAGES.atOnce(request -> images(store, request)));
  }

  private static ConflictHeadsReply heads(SqliteReplicaStore store, ConflictHeadsRequest request) {
    ConflictHeadsReply.Builder reply =
        ConflictHeadsReply.newBuilder()
            .setFile(store.state().file())
            .setPosition(store.state().position());
    for (ConflictHead head : store.kept().conflictHeads(request.getAfter(), PAGE)) {
      reply.addHeads(summary(head));
    }
    if (reply.getHeadsCount() > 0) {
      store.sync(); // a power loss must not give these ids to other entries
    }
    RemovalReview removed = store.kept().removedRows();
    reply.setLedger(removed.identity());
    if (request.hasRemovedAfter()) {
      for (RemovedRow row : removed.after(request.getRemovedAfter())) {
        reply
            .addRemovedBuilder()
            .setEntry(summary(row.entry()))
            .setReviewed(row.state() == RemovedRow.State.REVIEWED);
      }
    }
    return reply.build();
  }

  private static ConflictSummary summary(ConflictHead head) {
    return ConflictSummary.newBuilder()
        .setId(head.id())
        .setPosition(head.position())
        .setTable(head.key().table())
        .setKey(ByteString.copyFrom(head.key().canonical()))
        .setReason(head.reason())
        .setLosingOrigin(head.losingOrigin())
        .setWinningOrigin(head.winningOrigin())
        .build();
  }

  /** What another node's answer names. */
  static List<ConflictHead> heads(ConflictHeadsReply reply) {
    return reply.getHeadsList().stream().map(ConflictCalls::head).toList();
  }

  static List<RemovedRow> removed(ConflictHeadsReply reply) {
    return reply.getRemovedList().stream()
        .map(
            row ->
                new RemovedRow(
                    head(row.getEntry()),
                    row.getReviewed() ? RemovedRow.State.REVIEWED : RemovedRow.State.REMOVED))
        .toList();
  }

  private static ConflictHead head(ConflictSummary head) {
    return new ConflictHead(
        head.getId(),
        head.getPosition(),
        new RowKey(head.getTable(), head.getKey().toByteArray()),
        head.getReason(),
        head.getLosingOrigin(),
        head.getWinningOrigin());
  }

  private static ConflictImagesReply images(
      SqliteReplicaStore store, ConflictImagesRequest request) {
    Set<Long> asked = new HashSet<>(request.getIdsList());
    long first = asked.stream().mapToLong(Long::longValue).min().orElse(0);
    ConflictImagesReply.Builder reply = ConflictImagesReply.newBuilder();
    long[] bytes = {0};
    store
        .kept()
        .conflicts(
            first - 1,
            logged -> {
              if (asked.remove(logged.id())) {
                ConflictImage image = image(logged);
                reply.addConflicts(image);
                bytes[0] += image.getSerializedSize();
              }
              return !asked.isEmpty() && bytes[0] < MOST_BYTES;
            });
    return reply.build();
  }

  private static ConflictImage image(LoggedConflict logged) {
    Conflict conflict = logged.conflict();
    return ConflictImage.newBuilder()
        .setId(logged.id())
        .setPosition(conflict.position())
        .setReason(conflict.reason().name())
        .setLosingOrigin(conflict.losingOrigin())
        .setWinningOrigin(conflict.winningOrigin())
        .setImage(ByteString.copyFrom(ChangeSetCodec.encode(conflict.images())))
        .build();
  }

  /** An entry that another node told. */
  static Conflict conflict(ConflictImage image) {
    return Conflict.of(
        ChangeSetCodec.decode(image.getImage().toByteArray()),
        image.getLosingOrigin(),
        image.getWinningOrigin(),
        image.getPosition(),
        Reason.valueOf(image.getReason()));
  }
}
