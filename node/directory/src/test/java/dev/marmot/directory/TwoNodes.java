package dev.marmot.directory;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.io.TempDir;

/** Two nodes that are not started yet. */
abstract class TwoNodes {
  @TempDir Path folder;
  TestCluster cluster;
  TestCluster.Node one;
  TestCluster.Node two;

  @BeforeEach
  void createNodes() throws IOException {
    cluster = new TestCluster(folder, 2, new Random(1));
    one = cluster.node(1);
    two = cluster.node(2);
  }

  @AfterEach
  void stopNodes() throws IOException {
    cluster.close();
  }

  static Path write(TestCluster.Node node, String path, String text) throws IOException {
    Files.createDirectories(node.root.resolve(FileTree.parent(path)));
    return Files.writeString(node.root.resolve(path), text);
  }

  /** Runs a script in a directory, and returns its output. */
  static String shell(Path directory, String script) throws IOException {
    Process process =
        new ProcessBuilder("bash", "-ec", script)
            .directory(directory.toFile())
            .redirectErrorStream(true)
            .start();
    String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(process.onExit().join().exitValue()).as(output).isZero();
    return output.strip();
  }

  List<String> warnings(TestCluster.Node node) {
    cluster.pass(10_000);
    cluster.round();
    return node.view().warnings();
  }
}
