package dev.marmot.raft.file;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class DurableFileTest {
  private static final Set<PosixFilePermission> PRIVATE =
      PosixFilePermissions.fromString("rw-------");
  private static final Set<PosixFilePermission> SHARED =
      PosixFilePermissions.fromString("rw-rw-r--");

  @TempDir Path directory;

  @Test
  void replacedFile_keepsItsPermissions() throws IOException {
    Path file = Files.setPosixFilePermissions(Files.createFile(directory.resolve("file")), SHARED);
    DurableFile.write(file, new byte[] {1});
    assertThat(Files.getPosixFilePermissions(file)).isEqualTo(SHARED);
  }

  @Test
  void linkInPlaceOfTheFile_isNotFollowed() throws IOException {
    Path other =
        Files.setPosixFilePermissions(Files.createFile(directory.resolve("other")), PRIVATE);
    Path link = Files.createSymbolicLink(directory.resolve("link"), other);
    assertThatThrownBy(() -> DurableFile.setPermissions(link, SHARED))
        .isInstanceOf(IOException.class);
    assertThat(Files.getPosixFilePermissions(other)).isEqualTo(PRIVATE);
  }
}
