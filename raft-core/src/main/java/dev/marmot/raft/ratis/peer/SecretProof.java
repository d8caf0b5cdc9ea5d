package dev.marmot.raft.ratis.peer;

import com.google.common.hash.Hashing;
import com.google.protobuf.ByteString;
import dev.marmot.proto.v1.PeerHello;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.SecureRandom;

/**
 * Shows that both ends of one connection know the cluster secret, without sending it: HMAC-SHA256
 * (RFC 2104) of what each has drawn, and of who calls whom in which cluster. Immutable.
 *
 * @param hello with the nonce of the caller
 * @param challenge the nonce of the callee
 * @param channel the key of the callee's certificate, unless a CA vouches for it. An intruder
 *     between the two must show the caller another one, so the proofs that it passes on fail
 *     (compare RFC 5929)
 */
record SecretProof(PeerHello hello, ByteString challenge, ByteString channel) {

  private static final int NONCE_BYTES = 32;

  /** Who proves. It is a part of the proof, so that nobody can send one back as his own. */
  enum End {
    CALLER,
    CALLEE
  }

  static ByteString nonce() {
    byte[] nonce = new byte[NONCE_BYTES];
    new SecureRandom().nextBytes(nonce);
    return ByteString.copyFrom(nonce);
  }

  ByteString of(End end, byte[] key) {
    return ByteString.copyFrom(
        Hashing.hmacSha256(key)
            .newHasher()
            .putString("marmot " + end + " " + challenge.size() + " ", StandardCharsets.US_ASCII)
            .putBytes(challenge.concat(channel).concat(hello.toByteString()).toByteArray())
            .hash()
            .asBytes());
  }

  /** Compares in a time that does not depend on where the proofs differ. */
  boolean holds(End end, byte[] key, ByteString given) {
    return MessageDigest.isEqual(of(end, key).toByteArray(), given.toByteArray());
  }
}
