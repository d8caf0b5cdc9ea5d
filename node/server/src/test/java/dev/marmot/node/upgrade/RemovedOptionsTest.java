package dev.marmot.node.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.node.cluster.identity.NodeDirectory;
import dev.marmot.proto.v1.NodeIdentity;
import dev.marmot.raft.PeerIdentity;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class RemovedOptionsTest {
  @TempDir Path state;

  private String kept() {
    return "# Größe; key-blocks: all\r\nnode-id: \"2\"\nstate-dir: \"%1$s\"\nraft-path: %1$s/raft\n"
        .formatted(state);
  }

  private String afterUpgrade(String name, int format, String text) throws IOException {
    try (NodeDirectory directory = NodeDirectory.open(state.resolve("raft/node-2"))) {
      directory.identity(NodeIdentity.newBuilder().setFormat(format).build());
    }
    Path file = Files.writeString(state.resolve(name), text);
    RemovedOptions.dropFrom(file);
    return Files.readString(file);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "key-blocks: \"all\"\n",
        "inserted.twice : keep-both # why\r\nmax-removed-rows: 5\n",
        "replicate-schema: \"off\"\n",
        "'replicate-schema': False\n"
      })
  void removedOptionsGo_andAllElseStays(String lines) throws IOException {
    assertThat(afterUpgrade("marmot.yaml", 6, lines + kept())).isEqualTo(kept());
    assertThat(afterUpgrade("marmot.yaml", 6, kept() + lines.strip())).isEqualTo(kept());
  }

  @Test
  void otherValues_otherFiles_andUpgradedNodes_areLeftAlone() throws IOException {
    String hold = kept() + "replicate-schema: hold\n";
    String removed = kept() + "key-blocks: all\n";

    assertThat(afterUpgrade("marmot.yaml", 6, hold)).isEqualTo(hold);
    assertThat(afterUpgrade("own.yaml", 6, removed)).isEqualTo(removed);
    assertThat(afterUpgrade("marmot.yaml", PeerIdentity.FORMAT, removed)).isEqualTo(removed);
  }
}
