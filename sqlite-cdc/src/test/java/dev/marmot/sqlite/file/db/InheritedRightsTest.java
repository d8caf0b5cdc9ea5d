package dev.marmot.sqlite.file.db;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Needs setfacl. */
@Tag("ci")
class InheritedRightsTest {
  @TempDir private Path folder;

  private String shell(String script) throws IOException {
    Process process = new ProcessBuilder("sh", "-ec", script).directory(folder.toFile()).start();
    String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(process.onExit().join().exitValue()).as(script).isZero();
    return output;
  }

  @ParameterizedTest
  @CsvSource({
    "true, true",
    "setfacl -d -m u:33:rw raft data, true",
    "setfacl -d -m u:33:rw data, false",
    "setfacl -d -m u:33:rw raft, false"
  })
  void movedFile_hasTheRightsOfANewOne(String setUp, boolean renamed) throws IOException {
    shell("mkdir raft data; " + setUp + "; echo rows > raft/snapshot");
    Path snapshot = folder.resolve("raft/snapshot");
    Object inode = Files.getAttribute(snapshot, "unix:ino");
    PrivateFiles.create(folder.resolve("data/new"));

    Path moved = InheritedRights.move(snapshot, folder.resolve("data/moved"));

    assertThat(shell("getfacl -cn data/moved")).isEqualTo(shell("getfacl -cn data/new"));
    assertThat(moved).hasContent("rows");
    assertThat(snapshot).doesNotExist();
    assertThat(Files.getAttribute(moved, "unix:ino").equals(inode)).isEqualTo(renamed);
  }
}
