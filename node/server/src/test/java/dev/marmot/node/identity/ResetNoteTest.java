package dev.marmot.node.identity;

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
    Path copy = path.resolve("app.db.before-1");
    ResetNote toFile = new ResetNote(true, Optional.empty());
    ResetNote toCluster = new ResetNote(false, Optional.empty());
    assertThat(toCluster.begun(copy)).isEmpty();
    try (NodeDirectory directory = NodeDirectory.open(path.resolve("raft"))) {
      assertThat(directory.reset()).isEmpty();
      for (ResetNote note : new ResetNote[] {toFile, toCluster, toFile.begun(copy).orElseThrow()}) {
        directory.reset(Optional.of(note));
        assertThat(directory.reset()).contains(note);
      }
      assertThat(directory.reset().flatMap(ResetNote::copy)).contains(copy);
      directory.reset(Optional.empty());
      assertThat(directory.reset()).isEmpty();
      Files.writeString(directory.path().resolve("reset"), "to nowhere");
      assertThatThrownBy(directory::reset).hasMessageContaining("run `marmot reset` again");
    }
  }
}
