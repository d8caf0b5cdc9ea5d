package dev.marmot.raft;

import java.security.cert.X509Certificate;
import java.util.List;
import javax.net.ssl.SSLContext;

/** What all nodes of a cluster know, and nobody else. It never leaves a node. Thread-safe. */
public interface ClusterSecret {
  /**
   * The secret as it is now, at least one. This node calls with the first and is called with any,
   * so that it can be changed on one node after the other.
   */
  List<byte[]> keys();

  /** For nodes without certificates of a CA. It shows {@link #certificate}, and accepts any. */
  SSLContext context();

  /** Made by this process for itself. It proves nothing until the secret has vouched for it. */
  X509Certificate certificate();
}
