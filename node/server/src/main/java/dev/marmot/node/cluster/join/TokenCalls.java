package dev.marmot.node.cluster.join;

import dev.marmot.node.common.trust.JoinToken;
import dev.marmot.node.config.StateDirectory;
import dev.marmot.node.control.ControlException;
import dev.marmot.node.control.ControlException.Kind;
import dev.marmot.proto.v1.CreateTokenReply;
import dev.marmot.proto.v1.CreateTokenRequest;
import dev.marmot.proto.v1.RevokeTokenRequest;
import dev.marmot.proto.v1.TokenStatus;
import dev.marmot.proto.v1.TokensReply;
import dev.marmot.raft.Member;
import dev.marmot.raft.NodeId;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.time.Instant;
import java.util.Set;

/** The control API's calls about join tokens. Thread-safe; calls block for seconds at most. */
record TokenCalls(StateDirectory state, RegistryQuorum quorum) {
  static final Duration DEFAULT_TTL = Duration.ofHours(24);

  private static final Duration LONGEST_TTL = Duration.ofDays(365);
  private static final int MOST_TOKENS = 10_000;

  CreateTokenReply create(CreateTokenRequest request) {
    Duration ttl =
        request.getTtlMillis() == 0 ? DEFAULT_TTL : Duration.ofMillis(request.getTtlMillis());
    if (ttl.toSeconds() < 1 || ttl.compareTo(LONGEST_TTL) > 0) {
      throw new ControlException(Kind.INVALID, "ttl: must be from 1s to 365d");
    }
    if (quorum.registry().records().getTokensCount() >= MOST_TOKENS) {
      throw new ControlException(
          Kind.INVALID,
          "cannot create a token: %d are on record, each until 30 days after it expires; use one of them"
              .formatted(MOST_TOKENS));
    }
    try {
      JoinToken token = JoinToken.create(state.authority(), Instant.now().plus(ttl));
      quorum.registry().add(token, request.getWitness());
      Set<NodeId> running = quorum.exchangeWithMajority();
      return CreateTokenReply.newBuilder()
          .setToken((request.getWitness() ? token.forWitness(state.authority()) : token).reveal())
          .setId(token.id())
          .setWitness(request.getWitness())
          .setExpiresMillis(token.expires().toEpochMilli())
          .addAllServers(
              quorum.raft().servers().stream()
                  .filter(member -> running.contains(member.id()))
                  .map(Member::address)
                  .toList())
          .build();
    } catch (GeneralSecurityException | IllegalArgumentException e) {
      throw new ControlException(
          Kind.FAILED,
          "cannot create a token: the CA's key %s; copy it from another server"
              .formatted(e.getMessage()),
          e);
    }
  }

  TokensReply list() {
    var unused = quorum.exchange();
    return unexpired();
  }

  TokensReply revoke(RevokeTokenRequest request) {
    var unusedRead = quorum.exchange();
    TokenStatus token =
        quorum
            .registry()
            .token(request.getId())
            .orElseThrow(
                () ->
                    new ControlException(
                        Kind.INVALID, "id: no token has it; see `marmot token list`"));
    quorum.registry().add(token.toBuilder().setRevoked(true).build());
    var unusedWritten = quorum.exchangeWithMajority();
    return unexpired();
  }

  private TokensReply unexpired() {
    long now = System.currentTimeMillis();
    return TokensReply.newBuilder()
        .addAllTokens(
            quorum.registry().records().getTokensList().stream()
                .filter(token -> token.getExpiresMillis() > now)
                .toList())
        .build();
  }
}
