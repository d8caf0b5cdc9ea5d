package dev.marmot.node.cluster.verify;

import com.google.protobuf.ByteString;
import dev.marmot.proto.v1.VerifiedIndex;
import dev.marmot.proto.v1.VerifiedTable;
import dev.marmot.proto.v1.VerifyHashesReply;
import dev.marmot.proto.v1.VerifyHashesRequest;
import dev.marmot.proto.v1.VerifyKeysReply;
import dev.marmot.proto.v1.VerifyRowsReply;
import dev.marmot.proto.v1.VerifyRowsRequest;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.file.codec.ChangeSetCodec;
import dev.marmot.sqlite.file.content.Reading;
import dev.marmot.sqlite.file.content.TableHashes;
import dev.marmot.sqlite.file.db.SqliteReplicationException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;

/** What a reading answers. Pure functions of a reading. */
final class Answers {
  /** What fits a message between nodes with a margin. */
  static final int MOST_UNDECIDED = 1_000_000;

  private Answers() {}

  static VerifyKeysReply keys(Reading reading, List<String> behind) {
    Set<Long> undecided = reading.undecided();
    checkFew(undecided.size());
    return VerifyKeysReply.newBuilder()
        .setPosition(reading.state().position())
        .addAllUndecided(undecided)
        .addAllBehind(behind)
        .build();
  }

  static void checkFew(int undecided) {
    if (undecided > MOST_UNDECIDED) {
      throw new IllegalStateException(
          ("cannot compare: %d rows are not yet replicated, and at most %d can be left out; verify"
                  + " again when less is pending")
              .formatted(undecided, MOST_UNDECIDED));
    }
  }

  static VerifyHashesReply hashes(
      Reading reading, Supplier<Optional<Reading>> mirror, VerifyHashesRequest request) {
    Set<Long> without = new HashSet<>(request.getWithoutList());
    TableHashes hashes = reading.hashes(without);
    VerifyHashesReply.Builder reply = VerifyHashesReply.newBuilder().setPosition(hashes.position());
    hashes
        .tables()
        .forEach(
            (table, hash) -> {
              VerifiedTable.Builder verified =
                  VerifiedTable.newBuilder().setTable(table).setRows(hash.rows());
              for (long sum : hash.sums()) {
                verified.addSums(sum);
              }
              reply.addTables(verified);
            });
    if (request.getIndexes()) {
      mirror.get().ifPresent(it -> compareMirror(it, hashes, without, reply));

      reading
          .indexes()
          .forEach(
              (name, digest) ->
                  reply.addIndexes(
                      VerifiedIndex.newBuilder()
                          .setName(name)
                          .setDigest(digest.value())
                          .setProblem(digest.problem().orElse(""))));
    }
    return reply.build();
  }

  private static void compareMirror(
      Reading mirror, TableHashes file, Set<Long> without, VerifyHashesReply.Builder reply) {
    try {
      // In format 5, the mirror alone may have rejected a row.
      if (without.containsAll(mirror.undecided())) {
        reply
            .addAllMirrorDifferences(mirror.hashes(without).differing(file).keySet())
            .setMirrorCompared(true);
      }
    } catch (SqliteReplicationException e) {
      reply.setMirrorError(String.valueOf(e.getMessage())).setMirrorCompared(true);
    }
  }

  static VerifyRowsReply rows(Reading reading, VerifyRowsRequest request) {
    Set<Integer> ranges = new HashSet<>(request.getRangesList());
    int parts = Math.max(1, request.getParts());
    List<RowImage> keys = new ArrayList<>();
    VerifyRowsReply.Builder reply = VerifyRowsReply.newBuilder();
    reading.rows(
        request.getTable(),
        keyHash ->
            ranges.contains(TableHashes.bucket(keyHash))
                && Long.remainderUnsigned(keyHash, parts) == request.getPart(),
        (key, hash) -> {
          keys.add(key);
          reply.addHashes(hash);
        });
    return reply.setKeys(ByteString.copyFrom(ChangeSetCodec.encode(keys))).build();
  }
}
