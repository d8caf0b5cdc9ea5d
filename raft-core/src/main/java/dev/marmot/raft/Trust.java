package dev.marmot.raft;

import java.io.IOException;
import java.net.Socket;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.Optional;
import java.util.function.Predicate;
import javax.net.ssl.SSLContext;

/**
 * How nodes recognise each other. With both ways given, both are asked for. Thread-safe.
 *
 * @param tls certificates; empty: connections are encrypted only if there is a secret
 * @param secret what all nodes of the cluster know; empty: none is asked for
 * @param removed whether a node was taken out of the cluster for ever; asked for each of its calls
 * @param applicants serves those who ask for a certificate; empty: they are refused
 * @param insecure whether other users of this machine are admitted without a proof
 */
public record Trust(
    Optional<Tls> tls,
    Optional<ClusterSecret> secret,
    Predicate<NodeId> removed,
    Optional<Applicants> applicants,
    boolean insecure) {

  /** No proof is asked for. On loopback, only this process's user and root are admitted. */
  public static final Trust NONE = of(Optional.empty(), Optional.empty());

  /** The certificates of a node; they may be exchanged while it runs. Thread-safe. */
  public interface Tls {
    /** This node's certificate and the authorities that it trusts, as they are now. */
    SSLContext context();

    /**
     * Checks the certificate of another node.
     *
     * @param node that it must name; empty when any node will do
     * @throws CertificateException when it is not valid now, or not that node's; says why
     */
    void check(X509Certificate[] chain, Optional<NodeId> node) throws CertificateException;

    /** Whether the node with this checked certificate may make a call. */
    default boolean allows(X509Certificate[] chain, String method) {
      return true;
    }
  }

  /** Serves connections that never reach a call between nodes. Thread-safe. */
  @FunctionalInterface
  public interface Applicants {
    /** The first byte of such a connection. */
    int MARK = 'J';

    /** Called after that byte, on a thread of its own. The port closes the socket within 10 s. */
    void serve(Socket caller) throws IOException;
  }

  public Trust(Optional<Tls> tls, Optional<ClusterSecret> secret, Predicate<NodeId> removed) {
    this(tls, secret, removed, Optional.empty(), false);
  }

  /** The same on a node that issues certificates. */
  public Trust serving(Applicants callers) {
    return new Trust(tls, secret, removed, Optional.of(callers), insecure);
  }

  /** The same with {@code --insecure} on or off. */
  public Trust insecure(boolean on) {
    return new Trust(tls, secret, removed, applicants, on);
  }

  /** Of a node that knows of no removal. */
  public static Trust of(Optional<Tls> tls, Optional<ClusterSecret> secret) {
    return new Trust(tls, secret, node -> false);
  }

  /** The same, except for nodes that were removed. */
  public Trust except(Predicate<NodeId> gone) {
    return new Trust(tls, secret, gone, applicants, insecure);
  }

  /** Whether a caller has to prove anything. */
  public boolean asksForProof() {
    return tls.isPresent() || secret.isPresent();
  }
}
