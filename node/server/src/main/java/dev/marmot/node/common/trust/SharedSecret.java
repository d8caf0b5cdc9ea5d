package dev.marmot.node.common.trust;

import com.google.common.base.Suppliers;
import dev.marmot.raft.ClusterSecret;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;
import javax.net.ssl.X509TrustManager;

/** The cluster secret, with TLS for nodes that have no certificates. Thread-safe. */
public final class SharedSecret implements ClusterSecret {
  private final Watched<List<byte[]>> text;
  private final Supplier<KeyedCertificate> own = Suppliers.memoize(CertificateFolder::selfSigned);
  private final Supplier<SSLContext> context =
      Suppliers.memoize(
          () ->
              Authorities.context(
                  Optional.of(own.get()), Optional.of(new Authorities(new AnyCertificate()))));

  public SharedSecret(Watched<List<byte[]>> text) {
    this.text = text;
  }

  /** Where the secret is read from. */
  public Watched<List<byte[]>> text() {
    return text;
  }

  @Override
  public List<byte[]> keys() {
    return text.get();
  }

  @Override
  public SSLContext context() {
    return context.get();
  }

  @Override
  public X509Certificate certificate() {
    return own.get().certificate();
  }

  /** The proof of the secret covers the certificate, and fails if an intruder has shown it. */
  private static final class AnyCertificate implements X509TrustManager {
    @Override
    public void checkClientTrusted(X509Certificate[] chain, String kind) {}

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String kind) {}

    @Override
    public X509Certificate[] getAcceptedIssuers() {
      return new X509Certificate[0];
    }
  }
}
