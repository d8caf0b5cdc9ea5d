package dev.marmot.node.cluster.identity;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class ResetNoteTest {
  @Test
  void aNote_survivesInTheDirectory_untilItIsDone(@TempDir Path path) throws IOException {

    try (NodeDirectory directory = NodeDirectory.open(path.resolve("raft"))) {
      assertThat(directory.reset()).isEmpty();
      directory.reset(Optional.of(ResetNote.TO_CLUSTER));
      assertThat(directory.reset()).contains(ResetNote.TO_CLUSTER);
      directory.reset(Optional.empty());
      assertThat(directory.reset()).isEmpty();
      Files.writeString(directory.path().resolve("reset"), "to-file\n/data/app.db.before-1");
      assertThatThrownBy(directory::reset)
          .hasMessageContainingAll("/data/app.db.before-1", "marmot restore", "delete it");
    }
  }
}
