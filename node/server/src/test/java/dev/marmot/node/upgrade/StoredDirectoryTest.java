package dev.marmot.node.upgrade;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;
import static org.awaitility.Awaitility.await;

import dev.marmot.directory.BackupFile;
import dev.marmot.directory.RestoreTarget;
import dev.marmot.node.Node;
import dev.marmot.node.RunningNode;
import dev.marmot.node.backup.restore.FromStore;
import dev.marmot.node.config.LocalPorts;
import dev.marmot.node.config.NodeConfig;
import dev.marmot.node.config.NodeConfigLoader;
import dev.marmot.node.control.api.ControlPlane;
import dev.marmot.proto.v1.BarrierRequest;
import dev.marmot.proto.v1.ControlGrpc;
import dev.marmot.proto.v1.MovePrimaryRequest;
import dev.marmot.proto.v1.PrimaryReply;
import dev.marmot.proto.v1.StatusRequest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * What earlier releases stored for {@code --data-dir} gives the files of a plain directory. {@code
 * scripts/harness/upgrading/stopped_directory.py} has the writes.
 */
final class StoredDirectoryTest {
  private static final Duration SOON = Duration.ofSeconds(60);

  @TempDir Path home;

  private final String bootstrap;
  private final List<RunningNode> nodes = new ArrayList<>();

  StoredDirectoryTest() throws IOException {
    bootstrap = LocalPorts.choose(3).bootstrap(3);
  }

  @AfterEach
  void stop() {
    nodes.parallelStream().forEach(RunningNode::close);
  }

  @ParameterizedTest
  @ValueSource(ints = {4, 5, 6})
  @Tag("ci")
  void theCluster_keepsAcknowledgedFiles_andSetsTheUnconfirmedOneAside(int format)
      throws Exception {
    StoredCluster.untar("format-" + format + "-directory", home);
    for (int node = 1; node <= 3; node++) {
      // The node that lacks changes has to become the primary.
      nodes.add(
          Node.start(
              config(node, "n" + node, "candidate", node == 3 ? "preferred" : "never"),
              step -> {}));
    }
    await().atMost(SOON).until(() -> primary(nodes.get(2)).getServing());
    // A barrier fails if it meets the former primary before that has read of the new term.
    await().atMost(SOON).until(() -> nodes.stream().allMatch(it -> primary(it).getPrimary() == 3));
    for (String root : List.of("n3/data", "expected")) {
      Files.writeString(home.resolve(root).resolve("script"), "after the upgrade");
    }

    for (int node = 3; node >= 1; node--) {
      nodes.get(node - 1).control().awaitReady(SOON);
      var unused =
          nodes
              .get(node - 1)
              .control()
              .answer(ControlGrpc.getBarrierMethod(), BarrierRequest.getDefaultInstance());
      assertWhole("n" + node + "/data");
    }
    assertThat(home.resolve("n1/raft/node-1/set-aside"))
        .isDirectoryRecursivelyContaining("glob:**/unconfirmed");
    assertThat(home.resolve("n2/raft/node-2/set-aside")).doesNotExist();
  }

  @ParameterizedTest
  @ValueSource(ints = {4, 5, 6})
  void theBackup_restores(int format) throws Exception {
    StoredCluster.untar("format-" + format + "-directory", home);
    try (BackupFile backup = BackupFile.open(home.resolve("backup.db"), false);
        RestoreTarget target = new RestoreTarget(home.resolve("restored"))) {
      assertThat(backup.inspect().files()).isPositive();
      target.fill(backup);
    }
    assertWhole("restored");
  }

  @ParameterizedTest
  @ValueSource(ints = {4, 5, 6})
  void theStore_restoresItsSnapshotAndLaterChanges(int format) throws Exception {
    StoredCluster.untar("format-" + format + "-directory", home);
    Files.createDirectories(home.resolve("new/data"));
    new FromStore(config(1, "new", "restore-from", home + "/store"), step -> {}).restore();
    assertWhole("new/data");
  }

  /** The standbys of format 4 gave all files to Marmot's user. */
  @Test
  @Tag("ci")
  void ownersThatFormatFourLacked_comeFromTheServerThatHasThem() throws Exception {
    assumeThat(System.getProperty("user.name"))
        .as("only root can give a file away")
        .isEqualTo("root");
    StoredCluster.untar("format-4-directory", home);
    Files.setAttribute(home.resolve("n1/data/script"), "unix:uid", 4711);
    for (int node = 2; node <= 3; node++) {
      nodes.add(Node.start(config(node, "n" + node, "candidate", "eligible"), step -> {}));
    }
    ControlPlane control = nodes.get(0).control();
    control.awaitReady(SOON);
    nodes.add(Node.start(config(1, "n1", "candidate", "preferred"), step -> {}));
    nodes.get(2).control().awaitReady(SOON);
    await()
        .atMost(SOON)
        .ignoreExceptions()
        .until(
            () ->
                control.answer(
                        ControlGrpc.getMovePrimaryMethod(),
                        MovePrimaryRequest.newBuilder().setTo(1).build())
                    != null);

    for (String node : List.of("n1", "n2", "n3")) {
      await()
          .atMost(SOON)
          .until(
              () ->
                  Files.getAttribute(home.resolve(node + "/data/script"), "unix:uid").equals(4711));
    }
  }

  private static PrimaryReply primary(RunningNode node) {
    return node.control()
        .answer(ControlGrpc.getStatusMethod(), StatusRequest.getDefaultInstance())
        .getPrimary();
  }

  private NodeConfig config(int node, String server, String option, String value) {
    Map<String, String> options = new HashMap<>(Map.of("bootstrap", bootstrap, option, value));
    options.put("node-id", Integer.toString(node));
    options.put("data-dir", home.resolve(server) + "/data");
    options.put("raft-path", home.resolve(server) + "/raft");
    options.put("exec", "sleep 600");
    return NodeConfigLoader.load(options, Map.of(NodeConfigLoader.CLUSTER_SECRET, "s".repeat(32)));
  }

  private void assertWhole(String root) throws Exception {
    assertThat(listing(home.resolve(root)))
        .as(root)
        .containsKey("missed/upload")
        .isEqualTo(listing(home.resolve("expected")));
  }

  /** Without the permissions of the top directory, which format 4 does not store. */
  private static Map<String, String> listing(Path root) throws Exception {
    Map<String, String> found = new TreeMap<>();
    try (Stream<Path> paths = Files.walk(root)) {
      for (Path path :
          paths.skip(1).filter(it -> !it.toString().matches(".*db-(wal|shm)")).toList()) {
        found.put(
            root.relativize(path).toString(),
            PosixFilePermissions.toString(Files.getPosixFilePermissions(path))
                + " "
                + content(path));
      }
    }
    return found;
  }

  private static String content(Path path) throws Exception {
    if (Files.isSymbolicLink(path)) {
      return "link to " + Files.readSymbolicLink(path);
    }
    if (path.toString().endsWith(".db")) {
      return StoredCluster.query(
              path, "SELECT path FROM upload UNION SELECT * FROM pragma_integrity_check")
          .toString();
    }
    return Files.isDirectory(path) ? "folder" : "hash " + Arrays.hashCode(Files.readAllBytes(path));
  }
}
