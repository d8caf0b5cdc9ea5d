package dev.marmot.node.cluster.join;

import dev.marmot.node.common.text.TextFiles;
import dev.marmot.node.common.trust.Authorities;
import dev.marmot.node.common.units.Backoff;
import dev.marmot.node.config.StateDirectory;
import dev.marmot.node.control.ControlException;
import dev.marmot.proto.v1.EnrollRequest;
import dev.marmot.raft.NodeId;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Renews a node's certificate, with the CA's key or through a server that has it. Stateless. */
final class CertificateRenewal {
  static final Duration VALIDITY = Duration.ofDays(365);

  private static final Duration AHEAD = Duration.ofDays(180);
  private static final Logger log = LoggerFactory.getLogger(CertificateRenewal.class);

  private CertificateRenewal() {}

  /**
   * A witness whose certificate has expired waits for a server: if it exited, nothing would start
   * it again.
   */
  static void renewAtStart(StateDirectory state, NodeId node) throws IOException {
    Backoff backoff = new Backoff(Duration.ofSeconds(30));
    while (!renewIfDue(state, node)
        && !Files.exists(state.authorityKey())
        && hasExpired(state.certificate(node))) {
      try {
        backoff.pause();
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new IOException("interrupted", e);
      }
    }
  }

  private static boolean hasExpired(Path file) {
    try {
      return Authorities.certificates(TextFiles.read(file))
          .get(0)
          .getNotAfter()
          .toInstant()
          .isBefore(Instant.now());
    } catch (IOException | IllegalArgumentException e) {
      return false; // loading the options reports that
    }
  }

  /** Logs a failure and returns false, since the old certificate usually lasts for months. */
  static boolean renewIfDue(StateDirectory state, NodeId node) {
    Path file = state.certificate(node);
    try {
      String text = TextFiles.read(file);
      X509Certificate old = Authorities.certificates(text).get(0);
      if (isDue(old)) {
        String renewed =
            Files.exists(state.authorityKey())
                ? state.certificates().renewed(old, VALIDITY)
                : Applicant.ask(
                        state.servers(),
                        state.pin(),
                        EnrollRequest.newBuilder().setRenew(text).build())
                    .reply()
                    .getCertificate();
        X509Certificate made = Authorities.certificates(renewed).get(0);
        if (isDue(made)) {
          throw new CertificateException(
              "a new one would be no better; check the clocks, and when the CA expires");
        }
        StateDirectory.write(file, renewed);
        log.atInfo()
            .addKeyValue("until", made.getNotAfter().toInstant())
            .log("certificate renewed");
      }
      return true;
    } catch (IOException
        | GeneralSecurityException
        | IllegalArgumentException
        | ControlException e) {
      log.atWarn()
          .addKeyValue("file", file)
          .addKeyValue("reason", e.getMessage())
          .log("certificate not renewed");
      return false;
    }
  }

  /** One that is not valid yet was issued while a clock was ahead. */
  private static boolean isDue(X509Certificate certificate) {
    Instant now = Instant.now();
    return now.plus(AHEAD).isAfter(certificate.getNotAfter().toInstant())
        || now.isBefore(certificate.getNotBefore().toInstant());
  }
}
