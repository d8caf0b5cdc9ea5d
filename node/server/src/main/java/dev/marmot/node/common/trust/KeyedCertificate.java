package dev.marmot.node.common.trust;

import io.vertx.core.buffer.Buffer;
import io.vertx.core.net.PemKeyCertOptions;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.security.Signature;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import javax.net.ssl.X509KeyManager;

/**
 * A certificate with its private key. Immutable.
 *
 * @param chain the certificate, then those of the authorities in between
 */
public record KeyedCertificate(List<X509Certificate> chain, PrivateKey key, X509KeyManager keys) {
  private static final Duration WARNED_AHEAD = Duration.ofDays(30);

  /**
   * Reads two files in PEM, again whenever they change.
   *
   * @throws IllegalArgumentException when they cannot be used; says why
   */
  public static Watched<KeyedCertificate> watch(Path certificate, Path key) {
    return new Watched<>(List.of(certificate, key), texts -> parse(texts.get(0), texts.get(1)));
  }

  /** The key is one of RSA or of an elliptic curve, in PKCS #8, PKCS #1 or SEC 1. */
  static KeyedCertificate parse(String certificate, String key) {
    List<X509Certificate> chain = Authorities.certificates(certificate);
    KeyedCertificate read;
    try {
      PemKeyCertOptions pem =
          new PemKeyCertOptions()
              .setCertValue(Buffer.buffer(certificate))
              .setKeyValue(Buffer.buffer(key));
      // Vert.x itself is needed for paths only.
      X509KeyManager keys = (X509KeyManager) pem.getKeyManagerFactory(null).getKeyManagers()[0];
      read =
          new KeyedCertificate(
              chain, keys.getPrivateKey(pem.loadKeyStore(null).aliases().nextElement()), keys);
    } catch (Exception e) { // that is what the library declares
      throw new IllegalArgumentException(
          "the key must be RSA or EC, in PEM, without a password", e);
    }
    read.checkPair();
    return read;
  }

  private void checkPair() {
    String why = "the key does not match the certificate";
    try {
      Signature signature = Signature.getInstance(signatureAlgorithm(key));
      signature.initSign(key);
      byte[] signed = signature.sign();
      signature.initVerify(certificate().getPublicKey());
      if (!signature.verify(signed)) {
        throw new IllegalArgumentException(why);
      }
    } catch (GeneralSecurityException e) {
      throw new IllegalArgumentException(why, e);
    }
  }

  static String signatureAlgorithm(PrivateKey key) {
    return key.getAlgorithm().equals("RSA") ? "SHA256withRSA" : "SHA256withECDSA";
  }

  public X509Certificate certificate() {
    return chain.get(0);
  }

  /** When the first of the chain expires. */
  public Instant expires() {
    return Collections.min(chain.stream().map(one -> one.getNotAfter().toInstant()).toList());
  }

  /** What an operator is told in the last 30 days of the certificate in an option. */
  public static Optional<String> warning(String option, Instant expires, Instant now) {
    return now.plus(WARNED_AHEAD).isBefore(expires)
        ? Optional.empty()
        : Optional.of(
            "the certificate in %s %s at %s; renew it, which needs no restart"
                .formatted(option, now.isBefore(expires) ? "expires" : "has expired", expires));
  }

  @Override
  public String toString() {
    return certificate().getSubjectX500Principal().getName(); // never the key
  }
}
