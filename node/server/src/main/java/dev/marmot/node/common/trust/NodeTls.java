package dev.marmot.node.common.trust;

import dev.marmot.raft.NodeId;
import dev.marmot.raft.Trust;
import java.nio.file.Path;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import javax.net.ssl.SSLContext;

/** The certificates by which this node and the others recognise each other. Thread-safe. */
public final class NodeTls implements Trust.Tls {
  /**
   * All that a witness may call: for its logs, its start and its control API. None gives data, or
   * commands the application.
   */
  private static final Set<String> OF_WITNESSES =
      Set.of(
          "raft-append",
          "raft-vote",
          "raft-stand",
          "raft-floor",
          "raft-rest",
          "floor",
          "log-needs",
          "hello",
          "heard",
          "alive",
          "leading",
          "addresses",
          "roll-call",
          "content",
          "describe",
          "join",
          "transfer",
          "pin",
          "drain",
          "rebalance",
          "prepare",
          "activate",
          "lease");

  private final NodeName name;
  private final Watched<Loaded> files;

  private volatile List<X509Certificate> successors = List.of();

  private record Loaded(KeyedCertificate own, Authorities authorities, SSLContext context) {}

  /**
   * Reads three files in PEM, again whenever they change.
   *
   * @throws IllegalArgumentException when the others would refuse this node with them; says why
   */
  public NodeTls(NodeId self, NodeName name, Path certificate, Path key, Path authorities) {
    this.name = name;
    this.files =
        new Watched<>(List.of(certificate, key, authorities), texts -> load(self, name, texts));
  }

  private static Loaded load(NodeId self, NodeName name, List<String> texts) {
    KeyedCertificate own = KeyedCertificate.parse(texts.get(0), texts.get(1));
    Authorities authorities = Authorities.parse(texts.get(2));
    try {
      authorities.check(own.chain().toArray(X509Certificate[]::new));
      name.check(own.certificate(), Optional.of(self));
    } catch (CertificateException e) {
      throw new IllegalArgumentException(e.getMessage(), e);
    }
    return new Loaded(
        own, authorities, Authorities.context(Optional.of(own), Optional.of(authorities)));
  }

  @Override
  public SSLContext context() {
    return files.get().context();
  }

  @Override
  public void check(X509Certificate[] chain, Optional<NodeId> node) throws CertificateException {
    Authorities authorities = files.get().authorities();
    try {
      authorities.check(chain);
    } catch (CertificateException e) {
      X509Certificate successor =
          successors.stream()
              .filter(it -> it.getPublicKey().equals(chain[0].getPublicKey()))
              .findAny()
              .orElseThrow(() -> e);
      authorities.check(new X509Certificate[] {successor});
      name.check(successor, node);
    }
    name.check(chain[0], node);
  }

  @Override
  public boolean allows(X509Certificate[] chain, String method) {
    return OF_WITNESSES.contains(method) || !NodeName.isWitness(chain[0]);
  }

  /**
   * Keeps open connections trusted whose keys a new CA has certified again. TLS itself refuses the
   * former certificates on new connections.
   */
  public void succeed(List<X509Certificate> certificates) {
    successors = List.copyOf(certificates);
  }

  /** Reads the files now; returns why they do not count. */
  public Optional<String> reload() {
    return files.reload();
  }

  /** The name of the CA that has signed this node's certificate. */
  public String issuer() {
    return files.get().own().certificate().getIssuerX500Principal().getName();
  }

  /** When this node's certificate expires. */
  public Instant expires() {
    return files.get().own().expires();
  }

  /** Why the files do not count as they are now; empty when they do. */
  public Optional<String> warning() {
    return files.warning();
  }
}
