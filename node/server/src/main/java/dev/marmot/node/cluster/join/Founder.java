package dev.marmot.node.cluster.join;

import com.google.protobuf.ByteString;
import dev.marmot.node.common.trust.CertificateFolder;
import dev.marmot.node.common.trust.JoinToken;
import dev.marmot.node.config.Address;
import dev.marmot.node.config.StateDirectory;
import dev.marmot.proto.v1.TokenStatus;
import dev.marmot.raft.NodeId;
import java.io.IOException;
import java.nio.file.Files;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/** Creates the credentials of a new cluster. Each step can be repeated. Stateless. */
public final class Founder {
  /** The id of the first server. */
  public static final NodeId NODE = new NodeId(1);

  /** The CA is replaced when its key has leaked, not by the calendar. */
  static final Duration CA_VALIDITY = Duration.ofDays(36_500);

  private Founder() {}

  /** Creates the CA, unless it exists, and the first certificate. */
  public static void create(StateDirectory state, Address advertise)
      throws IOException, GeneralSecurityException {
    CertificateFolder folder = state.certificates();
    if (!Files.exists(folder.authority())) {
      if (folder.issued().isEmpty()) {
        Files.deleteIfExists(
            state.authorityKey()); // an interrupted run has left it, and it has signed nothing
      }
      folder.init(CA_VALIDITY);
    }
    byte[] key = state.publicKey();
    StateDirectory.write(
        state.certificate(NODE),
        CertificateIssuer.certify(
            state, NODE, CertificateIssuer.publicKey(key), advertise.host(), false));
    var unused = new JoinRegistry(state.registry()).claim(ByteString.copyFrom(key), id -> false);
  }

  /** Returns the first token while it is valid, and creates it at the first call. */
  public static Optional<JoinToken> firstToken(StateDirectory state)
      throws IOException, GeneralSecurityException {
    JoinRegistry registry = new JoinRegistry(state.registry());
    if (!Files.exists(state.config()) && registry.records().getTokensCount() == 0) {
      registry.add(JoinToken.create(state.authority(), Instant.now().plus(TokenCalls.DEFAULT_TTL)));
    }
    Optional<TokenStatus> first =
        registry.records().getTokensList().stream()
            .findFirst()
            .filter(
                token ->
                    !token.getRevoked()
                        && !token.getWitness()
                        && token.getExpiresMillis() > System.currentTimeMillis());
    return first.isEmpty()
        ? Optional.empty()
        : Optional.of(
            JoinToken.signed(
                state.authority(),
                first.get().getId(),
                Instant.ofEpochMilli(first.get().getExpiresMillis())));
  }

  /**
   * After a forced recovery: ends all tokens, frees the ids of the lost nodes, and returns a new
   * token.
   */
  public static JoinToken beginAgain(StateDirectory state)
      throws IOException, GeneralSecurityException {
    JoinToken token =
        JoinToken.create(state.authority(), Instant.now().plus(TokenCalls.DEFAULT_TTL));
    Files.deleteIfExists(state.registry());
    new JoinRegistry(state.registry()).add(token);
    return token;
  }
}
