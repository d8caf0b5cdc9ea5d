package dev.marmot.directory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.marmot.proto.v1.FileEntry;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class BackupTest {
  @TempDir private Path folder;

  static void restore(Path file, Path target) throws IOException {
    try (BackupFile backup = BackupFile.open(file, false);
        RestoreTarget directory = new RestoreTarget(target)) {
      backup.inspect();
      directory.fill(backup);
    }
  }

  /** The only server's files change after its backup has begun, and before any is copied. */
  private Path backUp() throws IOException {
    Path file = folder.resolve("backup");
    try (TestCluster cluster = new TestCluster(folder, 1, new Random(1))) {
      TestCluster.Node node = cluster.node(1);
      Files.writeString(Files.createDirectory(node.root.resolve("gone")).resolve("a"), "old");
      Files.writeString(node.root.resolve("changed"), "old");
      Files.writeString(node.root.resolve("gone0"), "kept");
      Files.createSymbolicLink(node.root.resolve("link"), folder);
      cluster.startWith(node);
      try (OnlineBackup backup = node.replica().backUp(file)) {
        Listing.delete(node.root.resolve("gone"));
        Files.writeString(node.root.resolve("changed"), "new");
        cluster.rounds(50); // the logs would be compacted by now
        for (int round = 0; backup.step().isEmpty(); round++) {
          assertThat(round).isLessThan(20);
          cluster.round();
        }
      }
      cluster.rounds(50);
      assertThat(node.replica().oldestPosition()).isEqualTo(node.view().position());
    }
    return file;
  }

  @Test
  void filesChangeMeanwhile_theBackupIsALaterCut() throws IOException {
    Path copy = folder.resolve("copy");
    restore(backUp(), copy);
    assertThat(Listing.paths(copy))
        .map(path -> copy.relativize(path).toString())
        .containsExactly("changed", "gone0", "link");
    assertThat(copy.resolve("changed")).hasContent("new");
    assertThat(copy.resolve("gone0")).hasContent("kept");
  }

  @Test
  void directoryWithAFile_isNotRestoredInto() throws IOException {
    Path file = backUp();
    assertThatThrownBy(() -> restore(file, folder)).hasMessageContaining("not an empty directory");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "UPDATE block SET data = zeroblob(length(data))",
        "DELETE FROM block",
        "DELETE FROM entry WHERE path = 'changed'"
      })
  void damagedBackup_restoresNothing(String damage) throws IOException {
    Path file = backUp();
    try (ManifestSql sql = new ManifestSql(file)) {
      sql.execute(damage);
    }
    assertThatThrownBy(() -> restore(file, folder.resolve("copy")))
        .hasMessageContaining("is damaged");
    assertThat(folder.resolve("copy")).doesNotExist();
  }

  @ParameterizedTest
  @ValueSource(strings = {"../../../escaped", "link/escaped", "FOLDER/escaped"})
  void pathThatLeavesTheDirectory_isNotRestored(String pattern) throws IOException {
    Path file = backUp();
    String path = pattern.replace("FOLDER", folder.toString());
    try (ManifestSql sql = new ManifestSql(file)) {
      sql.update(
          "INSERT INTO entry(path, entry) VALUES(?, ?)",
          path,
          FileEntry.newBuilder()
              .setPath(path)
              .setKind(FileEntry.Kind.DIRECTORY)
              .build()
              .toByteString());
      sql.commit();
    }
    try (BackupFile backup = BackupFile.open(file, false);
        RestoreTarget target = new RestoreTarget(folder.resolve("copy"))) {
      assertThatThrownBy(() -> target.fill(backup)).hasMessageContaining("not a directory");
    }
    assertThat(folder.resolve("escaped")).doesNotExist();
  }
}
