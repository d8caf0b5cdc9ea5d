package dev.marmot.node.common.trust;

import dev.marmot.raft.NodeId;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * What a node is called in its certificate: a DNS name among the subject alternative names (RFC
 * 5280, section 4.2.1.6). Wildcards name nobody. Immutable.
 *
 * @param pattern with {@code {id}} in the place of the node id, once
 */
public record NodeName(String pattern) {
  public static final NodeName DEFAULT = new NodeName("node-{id}");

  /** A further name in the certificate of a witness; RFC 6761 reserves its domain. */
  public static final String WITNESS = "witness.marmot.invalid";

  static final int DNS = 2;
  static final int IP_ADDRESS = 7;
  private static final String ID = "{id}";

  public NodeName {
    if (!pattern.matches("[a-z0-9.-]*\\{id}[a-z0-9.-]*")) {
      throw new IllegalArgumentException(
          "must be a DNS name in lower case with {id} in it, as in node-{id}.shop");
    }
  }

  public String of(NodeId node) {
    return pattern.replace(ID, Integer.toString(node.value()));
  }

  /** Checks that a certificate names this node, or any where none is given. */
  void check(X509Certificate certificate, Optional<NodeId> node) throws CertificateException {
    String wanted = node.map(this::of).orElse(pattern);
    Pattern name =
        Pattern.compile(
            wanted.replace(".", "\\.").replace(ID, "[1-9][0-9]*"), Pattern.CASE_INSENSITIVE);
    List<String> names = names(certificate, DNS);
    if (names.stream().noneMatch(name.asMatchPredicate())) {
      throw new CertificateException(
          "the certificate names %s, not %s; give each node its own"
              .formatted(names.isEmpty() ? "no node" : String.join(", ", names), wanted));
    }
  }

  /** The subject alternative names of one kind. */
  static List<String> names(X509Certificate certificate, int kind) throws CertificateException {
    Collection<List<?>> all = certificate.getSubjectAlternativeNames();
    return all == null
        ? List.of()
        : all.stream()
            .filter(name -> name.get(0).equals(kind))
            .map(name -> String.valueOf(name.get(1)))
            .toList();
  }

  /** Whether a certificate was issued for a witness. Those of format 4 do not say. */
  public static boolean isWitness(X509Certificate certificate) {
    try {
      return names(certificate, DNS).contains(WITNESS);
    } catch (CertificateException e) {
      return true; // it gets the lesser rights
    }
  }
}
