package dev.marmot.sqlite.file.db;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PrivateFilesTest {
  @TempDir Path directory;

  @Test
  void directory_thatWasOpen_isClosed() throws IOException {
    Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString("rwxrwxrwx"));

    PrivateFiles.directory(directory);

    assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(directory)))
        .isEqualTo("rwx------");
    assertThat(directory).isEmptyDirectory();
  }

  @Test
  void directory_ofAnotherUser_isRefused() throws IOException {
    Assumptions.assumeTrue(
        Files.getOwner(directory).getName().equals("root"), "only root can give a directory away");
    Files.setAttribute(directory, "unix:uid", 54_321);

    assertThatThrownBy(() -> PrivateFiles.directory(directory))
        .hasMessageStartingWith("it belongs to user 54321, and this is root");
  }
}
