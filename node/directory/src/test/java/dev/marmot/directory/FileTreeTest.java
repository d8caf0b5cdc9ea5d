package dev.marmot.directory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("ci")
final class FileTreeTest {
  @TempDir private Path folder;

  @ParameterizedTest
  @ValueSource(strings = {".", "a", "a/b/c"})
  void pathBelowALinkOrAFile_doesNotExistAtAnyDepth(String above) throws IOException {
    TwoNodes.shell(
        Files.createDirectories(folder.resolve(above)),
        "mkdir -p real/d; touch file real/d/f; ln -s real link; ln -s loop loop");
    FileTree tree = new FileTree(folder, new Exclusions(List.of()));
    String prefix = above.equals(".") ? "" : above + "/";
    assertThat(tree.stat(prefix + "real/d/f")).isPresent();
    for (String path :
        List.of("link/d", "link/d/f", "loop/d", "loop/d/f", "file/d", "file/d/f", "real/../file")) {
      assertThat(tree.stat(prefix + path)).as(path).isEmpty();
      assertThatThrownBy(() -> tree.resolve(prefix + path)).isInstanceOf(NoSuchFileException.class);
    }
  }

  @Test
  void folderThatBecomesALink_afterItWasChecked_isNotFollowed(@TempDir Path top)
      throws IOException {
    Path own = Files.createDirectories(top.resolve("data/uploads"));
    Path other = Files.createDirectory(top.resolve("private"));
    Files.writeString(own.resolve("file"), "own");
    Path secret = Files.writeString(other.resolve("file"), "secret");
    Metadata.setMode(secret, 0600);
    PinnedFolders folders = new PinnedFolders();
    FileTree pinned =
        new FileTree(top.resolve("data"), new Exclusions(List.of()), Optional.of(folders));

    Path checked = pinned.resolve("uploads/file");
    Files.move(own, top.resolve("data/moved"));
    Files.createSymbolicLink(own, other);

    assertThat(checked).hasContent("own");
    assertThat(folders.named(checked + ": denied")).isEqualTo(own.resolve("file") + ": denied");
    assertThat(pinned.stat("uploads/file")).isEmpty();
    Path link = Files.createSymbolicLink(top.resolve("data/link"), secret);
    assertThatThrownBy(() -> Metadata.setMode(link, 0666)).isInstanceOf(IOException.class);
    assertThat(FileStat.of(secret).mode()).isEqualTo(0600);
    folders.release();
  }
}
