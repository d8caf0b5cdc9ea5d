package dev.marmot.node.common.trust;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Optional;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509TrustManager;

/** The certificate authorities that are trusted. Immutable. */
public record Authorities(X509TrustManager trust) {
  /**
   * Reads a file with one or more certificates in PEM, again whenever it changes.
   *
   * @throws IllegalArgumentException when it cannot be used; says why
   */
  public static Watched<Authorities> watch(Path file) {
    return new Watched<>(List.of(file), texts -> parse(texts.get(0)));
  }

  static Authorities parse(String pem) {
    return of(certificates(pem));
  }

  public static Authorities of(List<X509Certificate> certificates) {
    try {
      KeyStore store = KeyStore.getInstance(KeyStore.getDefaultType());
      store.load(null, null);
      for (X509Certificate certificate : certificates) {
        store.setCertificateEntry("authority-" + store.size(), certificate);
      }
      TrustManagerFactory factory = TrustManagerFactory.getInstance("PKIX");
      factory.init(store);
      return new Authorities((X509TrustManager) factory.getTrustManagers()[0]);
    } catch (GeneralSecurityException | IOException e) {
      throw new IllegalArgumentException(
          "is not a list of certificate authorities: " + e.getMessage(), e);
    }
  }

  /** At least one. */
  public static List<X509Certificate> certificates(String pem) {
    String why = "a file of certificates must have at least one, in PEM, and nothing else";
    try {
      List<X509Certificate> found =
          CertificateFactory.getInstance("X.509")
              .generateCertificates(new ByteArrayInputStream(pem.getBytes(StandardCharsets.UTF_8)))
              .stream()
              .map(X509Certificate.class::cast)
              .toList();
      if (found.isEmpty()) {
        throw new IllegalArgumentException(why);
      }
      return found;
    } catch (CertificateException e) {
      throw new IllegalArgumentException(why, e);
    }
  }

  /** Checks that a certificate is of one of them, and that a caller may use it now. */
  public void check(X509Certificate[] chain) throws CertificateException {
    try {
      chain[0].checkValidity();
    } catch (CertificateException e) {
      throw new CertificateException(
          "the certificate is valid from %s to %s only; renew it, or set the clock"
              .formatted(chain[0].getNotBefore().toInstant(), chain[0].getNotAfter().toInstant()),
          e);
    }
    try {
      trust.checkClientTrusted(chain, "UNKNOWN"); // TLS 1.3 names no key exchange
    } catch (CertificateException e) {
      throw new CertificateException(
          "the certificate is not signed by a trusted authority, or is not valid for both clients"
              + " and servers",
          e);
    }
  }

  /** For connections to one server, whose name may have an underscore, as containers' names do. */
  public Authorities forServer(String host) {
    return host.contains("_") ? new Authorities(new ExactNameTrust(trust, host)) : this;
  }

  /** For connections; without authorities those of the system count. */
  public static SSLContext context(Optional<KeyedCertificate> own, Optional<Authorities> trusted) {
    try {
      SSLContext context = SSLContext.getInstance("TLS");
      context.init(
          own.map(one -> new KeyManager[] {one.keys()}).orElse(null),
          trusted.map(all -> new TrustManager[] {all.trust()}).orElse(null),
          null);
      return context;
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("cannot use TLS: " + e.getMessage(), e);
    }
  }
}
