package dev.marmot.node.cluster.join;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.ByteString;
import dev.marmot.node.common.trust.JoinToken;
import dev.marmot.node.control.ControlException;
import dev.marmot.node.control.ControlException.Kind;
import dev.marmot.proto.v1.IdClaim;
import dev.marmot.proto.v1.JoinRecords;
import dev.marmot.proto.v1.TokenStatus;
import dev.marmot.raft.file.DurableFile;
import dev.marmot.sqlite.FileFaults;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Optional;
import java.util.function.IntPredicate;

/**
 * A member's copy of the tokens and claimed ids. Copies merge by union, and a revocation wins.
 * Thread-safe.
 */
final class JoinRegistry {
  /** An expired token is kept so long, in case a clock is set back. */
  private static final Duration RETENTION = Duration.ofDays(30);

  private final Path file;

  @GuardedBy("this")
  private JoinRecords records;

  JoinRegistry(Path file) throws IOException {
    this.file = file;
    this.records =
        DurableFile.read(file, JoinRecords.parser(), "copy that file from another member")
            .orElse(JoinRecords.getDefaultInstance());
  }

  synchronized JoinRecords records() {
    return records;
  }

  /** Returns the union, once that is on disk. */
  synchronized JoinRecords merge(JoinRecords other) {
    JoinRecords both = records.toBuilder().mergeFrom(other).build();
    long oldest = Instant.now().minus(RETENTION).toEpochMilli();
    Map<String, TokenStatus> tokens = new LinkedHashMap<>();
    both.getTokensList().stream()
        .filter(token -> token.getExpiresMillis() > oldest)
        .forEach(
            token ->
                tokens.merge(
                    token.getId(), token, (first, second) -> second.getRevoked() ? second : first));
    JoinRecords union =
        JoinRecords.newBuilder()
            .addAllTokens(tokens.values())
            .addAllClaims(new LinkedHashSet<>(both.getClaimsList()))
            .build();
    if (!union.equals(records)) {
      try {
        DurableFile.write(file, union.toByteArray());
      } catch (IOException e) {
        throw new ControlException(
            Kind.FAILED, "cannot write %s: %s".formatted(file, FileFaults.advice(e)), e);
      }
      records = union;
    }
    return union;
  }

  void add(TokenStatus token) {
    var unused = merge(JoinRecords.newBuilder().addTokens(token).build());
  }

  void add(JoinToken token) {
    add(token, false);
  }

  void add(JoinToken token, boolean witness) {
    add(
        TokenStatus.newBuilder()
            .setId(token.id())
            .setWitness(witness)
            .setExpiresMillis(token.expires().toEpochMilli())
            .build());
  }

  Optional<TokenStatus> token(String id) {
    return records().getTokensList().stream().filter(token -> token.getId().equals(id)).findFirst();
  }

  /**
   * Claims the lowest free id, or repeats this key's claim. It holds only if it {@link
   * #isUncontested} after an exchange with a majority.
   *
   * @param used the ids of present and removed members
   */
  synchronized IdClaim claim(ByteString key, IntPredicate used) {
    for (int node = 1; ; node++) {
      IdClaim claim = IdClaim.newBuilder().setNode(node).setPublicKey(key).build();
      if (!used.test(node) && isUncontested(claim)) {
        var unused = merge(JoinRecords.newBuilder().addClaims(claim).build());
        return claim;
      }
    }
  }

  boolean isUncontested(IdClaim claim) {
    return records().getClaimsList().stream()
        .allMatch(other -> other.getNode() != claim.getNode() || other.equals(claim));
  }
}
