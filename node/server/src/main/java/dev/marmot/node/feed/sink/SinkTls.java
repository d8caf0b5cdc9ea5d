package dev.marmot.node.feed.sink;

import dev.marmot.node.common.trust.Authorities;
import dev.marmot.node.common.trust.KeyedCertificate;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.NoSuchAlgorithmException;
import java.security.cert.CertPathBuilderException;
import java.security.cert.CertificateException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;

/**
 * The TLS options of a sink: PEM files on the delivering node. Immutable.
 *
 * @param ca the only authorities that are trusted; empty: those of the system
 * @param cert the client certificate; present together with its key
 */
record SinkTls(Optional<Path> ca, Optional<Path> cert, Optional<Path> key) {
  /**
   * Reads the options. A node without the files is thus never asked to deliver.
   *
   * @param secureScheme the scheme with which this kind of sink uses TLS
   */
  static SinkTls of(SinkSpec spec, String secureScheme) {
    SinkTls tls =
        new SinkTls(
            file(spec, "ca", secureScheme),
            file(spec, "cert", secureScheme),
            file(spec, "key", secureScheme));
    if (tls.cert().isPresent() != tls.key().isPresent()) {
      throw new IllegalArgumentException("cert: must be given together with key");
    }
    return tls;
  }

  private static Optional<Path> file(SinkSpec spec, String option, String secureScheme) {
    if (!spec.options().containsKey(option)) {
      return Optional.empty();
    }
    if (!secureScheme.equals(spec.url().getScheme())) {
      throw new IllegalArgumentException(
          "%s: needs a URL that begins with %s://".formatted(option, secureScheme));
    }
    Path file = spec.option(option, "", Path::of).toAbsolutePath();
    if (!Files.isRegularFile(file) || !Files.isReadable(file)) {
      throw new IllegalArgumentException(
          "%s: must be a PEM file that the node can read, which %s is not".formatted(option, file));
    }
    return Optional.of(file);
  }

  /** Changes when one of the files is replaced. */
  List<Long> version() {
    return Stream.of(ca, cert, key)
        .flatMap(Optional::stream)
        .map(file -> file.toFile().lastModified())
        .toList();
  }

  /** Reads the files as they are now. Without any, the settings of the JVM apply. */
  SSLContext context() throws IOException {
    try {
      return ca.isEmpty() && cert.isEmpty()
          ? SSLContext.getDefault()
          : Authorities.context(
              cert.map(
                  file ->
                      read(
                          "cert and key",
                          () -> KeyedCertificate.watch(file, key.orElseThrow()).get())),
              ca.map(file -> read("ca", () -> Authorities.watch(file).get())));
    } catch (NoSuchAlgorithmException e) {
      throw new IOException("cannot use the TLS settings of the JVM: " + e.getCause(), e);
    }
  }

  private static <T> T read(String options, Supplier<T> reader) {
    try {
      return reader.get();
    } catch (IllegalArgumentException e) {
      throw new IllegalArgumentException(options + ": " + e.getMessage(), e);
    }
  }

  /** Reason and remedy if a failure is one of TLS. */
  static Optional<String> explain(Throwable failure) {
    List<Throwable> causes = new ArrayList<>();
    for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
      causes.add(cause);
    }
    String reason = causes.get(causes.size() - 1).getMessage();
    if (causes.stream().anyMatch(CertPathBuilderException.class::isInstance)) {
      return Optional.of(
          "its certificate is not signed by a trusted authority; name the authority with ca=FILE");
    }
    if (causes.stream().anyMatch(CertificateException.class::isInstance)) {
      return Optional.of(
          "its certificate is refused (%s); it must be valid now, and name the host in the URL"
              .formatted(reason));
    }
    return causes.stream()
        .filter(SSLException.class::isInstance)
        .findFirst()
        .map(
            tls ->
                "TLS failed (%s); check the port, and whether it needs cert=FILE and key=FILE"
                    .formatted(reason));
  }
}
