package dev.marmot.node.common.trust;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.Provider;
import java.security.Security;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes Java trust the operating system's CAs in addition to its own. The packages bundle a Java
 * whose list was fixed when they were built. Thread-safe.
 *
 * <p>The CAs arrive as a type of trust store, so every TLS client of the process gets them, and
 * they are read only when the first one connects. Only the program installs this: an application
 * that embeds Marmot keeps its own trust.
 */
public final class SystemAuthorities {
  private static final Logger log = LoggerFactory.getLogger(SystemAuthorities.class);
  private static final String TYPE = "MarmotSystem";
  private static final String TYPE_PROPERTY = "javax.net.ssl.trustStoreType";
  private static final Pattern PEM =
      Pattern.compile("-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----");

  /** Debian and Alpine, Fedora, SUSE, macOS. */
  private static final List<String> BUNDLES =
      List.of(
          "/etc/ssl/certs/ca-certificates.crt",
          "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem",
          "/etc/ssl/ca-bundle.pem",
          "/etc/ssl/cert.pem");

  private SystemAuthorities() {}

  /**
   * Does nothing if the operator has chosen a trust store for Java.
   *
   * @param environment its SSL_CERT_FILE and SSL_CERT_DIR are read as OpenSSL and rclone do
   */
  public static synchronized void install(Map<String, String> environment) {
    if (System.getProperty("javax.net.ssl.trustStore") == null
        && System.getProperty(TYPE_PROPERTY) == null) {
      var unused = Security.addProvider(new StoreProvider(() -> read(environment)));
      System.setProperty(TYPE_PROPERTY, TYPE);
    }
  }

  static List<Certificate> read(Map<String, String> environment) {
    List<Path> files = new ArrayList<>();
    Optional.ofNullable(environment.get("SSL_CERT_FILE"))
        .filter(file -> !file.isEmpty())
        .map(Path::of)
        .or(() -> BUNDLES.stream().map(Path::of).filter(Files::exists).findFirst())
        .ifPresent(files::add);
    for (String directory : environment.getOrDefault("SSL_CERT_DIR", "").split(":", -1)) {
      if (!directory.isEmpty()) {
        try (Stream<Path> entries = Files.list(Path.of(directory))) {
          entries.filter(Files::isRegularFile).forEach(files::add);
        } catch (IOException e) {
          skipped(directory, e);
        }
      }
    }
    return files.stream().flatMap(file -> certificates(file).stream()).distinct().toList();
  }

  /** Bundles have comments, and one certificate that Java refuses must not hide the others. */
  private static List<Certificate> certificates(Path file) {
    List<Certificate> found = new ArrayList<>();
    try {
      Matcher block = PEM.matcher(Files.readString(file, StandardCharsets.ISO_8859_1));
      while (block.find()) {
        try {
          found.add(
              CertificateFactory.getInstance("X.509")
                  .generateCertificate(
                      new ByteArrayInputStream(
                          block.group().getBytes(StandardCharsets.ISO_8859_1))));
        } catch (CertificateException e) {
          skipped(file.toString(), e);
        }
      }
    } catch (IOException e) {
      skipped(file.toString(), e);
    }
    return found;
  }

  private static void skipped(String file, Exception why) {
    log.atWarn()
        .addKeyValue("file", file)
        .addKeyValue("reason", why.toString())
        .log("cannot read a CA certificate of the system; servers that need it are refused");
  }

  /** Offers the one type of trust store. */
  private static final class StoreProvider extends Provider {
    private static final long serialVersionUID = 1L;

    StoreProvider(Supplier<List<Certificate>> system) {
      super(TYPE, "1", "Java's CA certificates and those of the operating system");
      putService(
          new Service(this, "KeyStore", TYPE, MergedTrustStore.class.getName(), null, null) {
            @Override
            public Object newInstance(@Nullable Object parameter) {
              return new MergedTrustStore(system);
            }
          });
    }
  }
}
