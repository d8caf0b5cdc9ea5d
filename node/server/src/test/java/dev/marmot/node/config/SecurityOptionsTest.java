package dev.marmot.node.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.marmot.sqlite.file.db.PrivateFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SecurityOptionsTest {
  private static final String SECRET = "0123456789abcdef0123456789abcdef";

  private static NodeConfig load(Map<String, String> more, Map<String, String> environment) {
    Map<String, String> options =
        new HashMap<>(
            Map.of("node-id", "1", "db-path", "a.db", "bootstrap", "1@alpha:8610,2@beta:8610"));
    options.putAll(more);
    return NodeConfigLoader.load(options, environment);
  }

  @Test
  void portBeyondLoopback_needsProtection_orTheOperatorsWord() {
    assertThatThrownBy(() -> load(Map.of(), Map.of()))
        .hasMessageContainingAll(
            "could read and change every row", "marmot certs", "insecure", "0.0.0.0:8610");
    assertThat(load(Map.of("insecure", "true"), Map.of()).security().trust().asksForProof())
        .isFalse();
    NodeConfig config = load(Map.of(), Map.of(NodeConfigLoader.CLUSTER_SECRET, SECRET));
    assertThat(config.security().trust().asksForProof()).isTrue();
    assertThat(config.toString()).doesNotContain(SECRET);
  }

  @Test
  void halfOfIt_isRefused_andNoSecretIsRepeated() {
    assertThatThrownBy(() -> load(Map.of("tls-cert", "a.crt", "insecure", "true"), Map.of()))
        .hasMessageContaining("tls-key: is required with tls-cert");
    assertThatThrownBy(() -> load(Map.of("pane-client-ca", "ca.crt"), Map.of()))
        .hasMessageContaining("users-file: is required");
    assertThatThrownBy(() -> load(Map.of(), Map.of(NodeConfigLoader.CLUSTER_SECRET, "hunter2")))
        .hasMessageContaining("at least 24")
        .hasMessageNotContaining("hunter2");
  }

  @Test
  void secretThatEverybodyCanRead_isWarnedOf(@TempDir Path directory) throws IOException {
    Path file = Files.writeString(PrivateFiles.create(directory.resolve("secret")), SECRET);
    Map<String, String> options = Map.of("cluster-secret-file", file.toString());
    assertThat(load(options, Map.of()).notes()).isEmpty();
    Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-r--r--"));
    assertThat(load(options, Map.of()).notes()).singleElement().asString().contains("chmod");
  }
}
