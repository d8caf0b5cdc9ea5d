package dev.marmot.node.cluster.verify;

import com.google.protobuf.ByteString;
import dev.marmot.proto.v1.VerifiedTable;
import dev.marmot.proto.v1.VerifyCloseReply;
import dev.marmot.proto.v1.VerifyCloseRequest;
import dev.marmot.proto.v1.VerifyHashesReply;
import dev.marmot.proto.v1.VerifyHashesRequest;
import dev.marmot.proto.v1.VerifyKeysReply;
import dev.marmot.proto.v1.VerifyKeysRequest;
import dev.marmot.proto.v1.VerifyMirrorReply;
import dev.marmot.proto.v1.VerifyMirrorRequest;
import dev.marmot.proto.v1.VerifyResendReply;
import dev.marmot.proto.v1.VerifyResendRequest;
import dev.marmot.proto.v1.VerifyRowsReply;
import dev.marmot.proto.v1.VerifyRowsRequest;
import dev.marmot.raft.NodeId;
import dev.marmot.raft.PeerMethod;
import dev.marmot.raft.RaftNode;
import dev.marmot.sqlite.file.content.TableHash;
import dev.marmot.sqlite.file.content.TableHashes;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/** The calls of the node that compares. Immutable. */
final class VerifyCalls {
  static final PeerMethod<VerifyKeysRequest, VerifyKeysReply> KEYS =
      new PeerMethod<>("verify-keys", VerifyKeysRequest.parser(), VerifyKeysReply.parser());
  static final PeerMethod<VerifyHashesRequest, VerifyHashesReply> HASHES =
      new PeerMethod<>("verify-hashes", VerifyHashesRequest.parser(), VerifyHashesReply.parser());
  static final PeerMethod<VerifyRowsRequest, VerifyRowsReply> ROWS =
      new PeerMethod<>("verify-rows", VerifyRowsRequest.parser(), VerifyRowsReply.parser());
  static final PeerMethod<VerifyResendRequest, VerifyResendReply> RESEND =
      new PeerMethod<>("verify-resend", VerifyResendRequest.parser(), VerifyResendReply.parser());
  static final PeerMethod<VerifyCloseRequest, VerifyCloseReply> CLOSE =
      new PeerMethod<>("verify-close", VerifyCloseRequest.parser(), VerifyCloseReply.parser());

  static final PeerMethod<VerifyMirrorRequest, VerifyMirrorReply> MIRROR =
      new PeerMethod<>("verify-mirror", VerifyMirrorRequest.parser(), VerifyMirrorReply.parser());

  /** Reading and hashing a large file takes long, and nobody waits for it meanwhile. */
  private static final Duration WORK = Duration.ofMinutes(20);

  private static final Duration SHORT = Duration.ofSeconds(10);

  private final RaftNode raft;
  private final String id;

  VerifyCalls(RaftNode raft, String id) {
    this.raft = raft;
    this.id = id;
  }

  CompletableFuture<VerifyKeysReply> keys(NodeId node, Duration wait) {
    VerifyKeysRequest request = VerifyKeysRequest.newBuilder().setId(id).build();
    return KEYS.call(raft.to(node), request, wait);
  }

  CompletableFuture<Hashed> hashes(NodeId node, Collection<Long> without, boolean indexes) {
    VerifyHashesRequest request =
        VerifyHashesRequest.newBuilder()
            .setId(id)
            .addAllWithout(without)
            .setIndexes(indexes)
            .build();
    return HASHES.call(raft.to(node), request, WORK).thenApply(r -> new Hashed(hashes(r), r));
  }

  /** What a node answered, with its tables decoded. */
  record Hashed(TableHashes tables, VerifyHashesReply reply) {}

  private static TableHashes hashes(VerifyHashesReply reply) {
    Map<String, TableHash> tables = new HashMap<>();
    for (VerifiedTable table : reply.getTablesList()) {
      if (table.getSumsCount() != 3 * TableHashes.BUCKETS) {
        throw new IllegalArgumentException(
            "its answer has " + table.getSumsCount() + " sums for a table");
      }
      long[] sums = table.getSumsList().stream().mapToLong(Long::longValue).toArray();
      tables.put(table.getTable(), new TableHash(sums));
    }
    return new TableHashes(reply.getPosition(), tables);
  }

  CompletableFuture<VerifyRowsReply> rows(
      int node, String table, List<Integer> ranges, int part, int parts) {
    VerifyRowsRequest request =
        VerifyRowsRequest.newBuilder()
            .setId(id)
            .setTable(table)
            .addAllRanges(ranges)
            .setPart(part)
            .setParts(parts)
            .build();
    return ROWS.call(raft.to(new NodeId(node)), request, WORK);
  }

  CompletableFuture<VerifyResendReply> resend(int node, ByteString keys) {
    VerifyResendRequest request = VerifyResendRequest.newBuilder().setKeys(keys).build();
    return RESEND.call(raft.to(new NodeId(node)), request, WORK);
  }

  CompletableFuture<VerifyMirrorReply> compareMirror(int node) {
    return MIRROR.call(raft.to(new NodeId(node)), VerifyMirrorRequest.getDefaultInstance(), WORK);
  }

  CompletableFuture<VerifyCloseReply> close(NodeId node, String mirrorDamage) {
    VerifyCloseRequest request =
        VerifyCloseRequest.newBuilder().setMirrorDamage(mirrorDamage).setId(id).build();
    return CLOSE.call(raft.to(node), request, SHORT);
  }
}
