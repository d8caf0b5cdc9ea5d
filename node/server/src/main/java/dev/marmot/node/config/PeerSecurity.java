package dev.marmot.node.config;

import dev.marmot.node.common.trust.NodeTls;
import dev.marmot.node.common.trust.SharedSecret;
import dev.marmot.raft.ClusterSecret;
import dev.marmot.raft.Trust;
import java.util.Optional;

/** How this node and the others recognise each other. Thread-safe. */
public record PeerSecurity(Optional<NodeTls> tls, Optional<SharedSecret> secret, boolean insecure) {
  /** For the connections between nodes. */
  public Trust trust() {
    return Trust.of(tls.map(Trust.Tls.class::cast), secret.map(ClusterSecret.class::cast))
        .insecure(insecure);
  }

  /** In a few words, for the status. */
  public String words() {
    String plain =
        secret.isPresent() ? "cluster secret, encrypted" : "plain text, no authentication";
    return tls.isEmpty() ? plain : "mutual TLS" + (secret.isPresent() ? ", cluster secret" : "");
  }
}
