package dev.marmot.node.common.trust;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SystemAuthoritiesTest {
  @TempDir Path directory;

  private Path authority(String name) throws Exception {
    CertificateFolder folder =
        new CertificateFolder(Files.createDirectory(directory.resolve(name)));
    folder.init(Duration.ofDays(1));
    return folder.authority();
  }

  private static Certificate certificate(Path file) throws IOException {
    return Authorities.certificates(Files.readString(file)).get(0);
  }

  @Test
  void bundlesAndDirectories_areRead_despiteCommentsAndDamage() throws Exception {
    Path first = authority("first");
    Path second = authority("second");
    Path bundle = directory.resolve("bundle.pem");
    Files.writeString(
        bundle,
        "# F\u0151tan\u00fas\u00edtv\u00e1ny\n-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n"
            + Files.readString(first).replace("\n", "\r\n"));
    assertThat(
            SystemAuthorities.read(
                Map.of(
                    "SSL_CERT_FILE",
                    bundle.toString(),
                    "SSL_CERT_DIR",
                    directory.resolve("absent") + ":" + second.getParent())))
        .containsExactly(certificate(first), certificate(second));
  }

  @Test
  void store_keepsTheAuthoritiesOfJava() throws Exception {
    Certificate ofJava = certificate(authority("java"));
    Certificate ofSystem = certificate(authority("system"));
    KeyStore own = KeyStore.getInstance("JKS");
    own.load(null, null);
    own.setCertificateEntry("own", ofJava);
    ByteArrayOutputStream file = new ByteArrayOutputStream();
    own.store(file, "changeit".toCharArray());
    MergedTrustStore merged = new MergedTrustStore(() -> List.of(ofSystem));
    merged.engineLoad(new ByteArrayInputStream(file.toByteArray()), null);
    assertThat(Collections.list(merged.engineAliases()))
        .map(merged::engineGetCertificate)
        .containsExactly(ofJava, ofSystem);
  }
}
