package dev.marmot.directory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.marmot.proto.v1.DataChanges;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * A backup is written over the primary's directory. The oracle is its restore into an empty one.
 */
@Tag("ci")
final class LiveRestoreTest {
  @TempDir private Path folder;

  @ParameterizedTest
  @ValueSource(ints = {1, 2, 3, 4, 5, 6})
  void anyTree_becomesTheBackup_onAllNodes(int seed) throws IOException {
    Random chance = new Random(seed);
    try (TestCluster cluster = new TestCluster(folder, 2, chance)) {
      TestCluster.Node primary = cluster.node(1);
      Files.writeString(primary.root.resolve("stays"), "x");
      scramble(primary.root, chance, 3);
      cluster.startWith(primary);
      cluster.settle(primary);
      Path wanted = cluster.restoredBackup(primary);
      scramble(primary.root, chance, 3);
      cluster.settle(primary);

      assertThat(restore(cluster, wanted.resolveSibling("file"), PathScope.ALL)).isNotEmpty();

      for (TestCluster.Node node : cluster.nodes) {
        assertThat(contents(node.root)).isEqualTo(contents(wanted));
      }
      assertThat(restore(cluster, wanted.resolveSibling("file"), PathScope.ALL)).isEmpty();
    }
  }

  @Test
  void onePath_leavesTheRest_andSoDoesItsUndo() throws IOException {
    try (TestCluster cluster = new TestCluster(folder, 1, new Random(1))) {
      cluster.excluded = List.of("*.log");
      TestCluster.Node node = cluster.node(1);
      write(node.root, "old", "a/b/photo", "a/bb", "other");
      cluster.startWith(node);
      Path backup = cluster.restoredBackup(node).resolveSibling("file");
      Files.delete(node.root.resolve("a/b/photo"));
      write(node.root, "new", "a/b/c/added", "a/b/c/x.log", "a/bb", "other");
      cluster.settle(node);
      PathScope scope = PathScope.parse(node.root, List.of("./a/b/", node.root + "/a/b"));
      Path before = folder.resolve("before");
      try (OnlineBackup kept = node.replica().backUp(before)) {
        kept.limitTo(scope);
        while (kept.step().isEmpty()) {
          cluster.round();
        }
      }
      Map<String, String> former = contents(node.root);

      assertThat(restore(cluster, backup, scope))
          .containsExactly("add a/b/photo", "remove a/b/c/added", "remove a/b/c");
      assertThat(node.root.resolve("a/b/photo")).hasContent("old");
      try (BackupFile kept = BackupFile.open(before, false)) {
        assertThat(kept.inspect().files()).isOne();
        assertThat(restore(cluster, before, kept.scope()))
            .containsExactly("add a/b/c/added", "remove a/b/photo");
      }
      assertThat(contents(node.root)).isEqualTo(former);
    }
  }

  @Test
  void difference_isExplainedOnlyByALaterWrite() throws IOException {
    try (TestCluster cluster = new TestCluster(folder, 1, new Random(1))) {
      TestCluster.Node node = cluster.node(1);
      write(node.root, "old", "changed", "deleted", "lost");
      write(node.root, "one", "equal");
      cluster.startWith(node);
      Path backup = cluster.restoredBackup(node).resolveSibling("file");
      write(node.root, "new", "changed", "deleted", "lost", "recreated");
      cluster.settle(node);
      Path spoiled = Files.copy(backup, folder.resolve("spoiled"));
      try (ManifestSql sql = new ManifestSql(spoiled)) {
        sql.execute(
            """
            UPDATE block SET (hash, data) = (SELECT hash, data FROM block WHERE entry = (SELECT id FROM entry WHERE path = 'equal'))
            WHERE entry = (SELECT id FROM entry WHERE path = 'lost')""");
      }
      DirectoryReplica replica = node.replica();
      try (BackupDifference restored = replica.compare(spoiled, PathScope.ALL)) {
        finish(cluster, replica.restore(restored));
        write(node.root, "app", "added", "changed", "equal", "recreated");
        Files.delete(node.root.resolve("deleted"));
        cluster.settle(node);

        try (BackupDifference now = replica.compare(backup, PathScope.ALL)) {
          CompletableFuture<RestoredFiles.Differing> paths = replica.check(restored, now);
          cluster.round();
          assertThat(paths.join().unexplained()).containsExactly("lost");
          assertThat(paths.join().explained())
              .containsExactlyInAnyOrder("added", "changed", "deleted", "equal", "recreated");
        }
      }
    }
  }

  @Test
  void databaseThatIsOpen_isNotReplaced() throws IOException, SQLException {
    try (TestCluster cluster = new TestCluster(folder, 1, new Random(1))) {
      TestCluster.Node node = cluster.node(1);
      write(node.root, "old", "a");
      cluster.startWith(node);
      Path backup = cluster.restoredBackup(node).resolveSibling("file");
      Path database = node.root.resolve("app.db");
      try (Connection connection = DriverManager.getConnection(DatabaseFiles.url(database));
          Statement sql = connection.createStatement()) {
        sql.executeUpdate("PRAGMA journal_mode=WAL; CREATE TABLE t(x)");
      }
      cluster.settle(node);

      // A connection's own lock would not outlast Marmot's reads in the same process.
      try (FileLocks connection = new FileLocks(database, false)) {
        assertThat(connection.tryShared(FileLocks.Range.SHARED)).isTrue();
        assertThatThrownBy(() -> restore(cluster, backup, PathScope.ALL))
            .hasMessageContaining("has the database app.db open");
      }
      assertThat(restore(cluster, backup, PathScope.ALL)).containsExactly("remove app.db");
    }
  }

  @Test
  void deposedPrimary_writesNothing() throws IOException {
    try (TestCluster cluster = new TestCluster(folder, 2, new Random(1))) {
      TestCluster.Node node = cluster.node(1);
      write(node.root, "old", "a");
      cluster.startWith(node);
      Path backup = cluster.restoredBackup(node).resolveSibling("file");
      write(node.root, "new", "a");
      cluster.settle(node);
      try (BackupDifference difference = node.replica().compare(backup, PathScope.ALL)) {
        Supplier<CompletableFuture<Boolean>> step = node.replica().restore(difference);
        cluster.failOverTo(cluster.node(2));
        cluster.failOverTo(node);
        CompletableFuture<Boolean> done = step.get();
        cluster.round();
        assertThat(done).isCompletedExceptionally();
        assertThat(node.root.resolve("a")).hasContent("new");
      }
    }
  }

  @Test
  void folderThatIsSetAside_isComparedByContent() throws IOException {
    try (TestCluster cluster = new TestCluster(folder, 1, new Random(1))) {
      write(cluster.node(1).root, "old", "a/same", "a/changed", "absent");
      cluster.startWith(cluster.node(1));
      write(folder.resolve("aside"), "old", "a/same");
      write(folder.resolve("aside"), "new", "a/changed", "unseen");
      assertThat(words(cluster.node(1).replica().compareAside(folder.resolve("aside"))))
          .containsExactly("change a/changed", "add unseen");
    }
  }

  private static List<String> restore(TestCluster cluster, Path backup, PathScope scope)
      throws IOException {
    DirectoryReplica primary = cluster.node(1).replica();
    try (BackupDifference difference = primary.compare(backup, scope)) {
      finish(cluster, primary.restore(difference));
      cluster.settle(cluster.node(1));
      return words(difference.summary());
    }
  }

  private static void finish(TestCluster cluster, Supplier<CompletableFuture<Boolean>> step)
      throws IOException {
    CompletableFuture<Boolean> done;
    do {
      done = step.get();
      cluster.round();
    } while (!done.join());
  }

  private static List<String> words(DataChanges changes) {
    return changes.getPathsList().stream().map(it -> it.getKind() + " " + it.getPath()).toList();
  }

  private static void write(Path root, String text, String... paths) throws IOException {
    for (String path : paths) {
      Files.createDirectories(root.resolve(path).resolveSibling(""));
      Files.writeString(root.resolve(path), text);
    }
  }

  private static void scramble(Path directory, Random chance, int depth) throws IOException {
    for (String name : List.of("a", "a.b", "b", "c", "d")) {
      Path path = directory.resolve(name);
      int kind = chance.nextInt(depth > 1 ? 7 : 4);
      if (kind > 0 && (kind < 4 || !Files.isDirectory(path, LinkOption.NOFOLLOW_LINKS))) {
        LongPaths.delete(path);
      }
      if (kind == 2) {
        Files.createSymbolicLink(path, Path.of("to" + chance.nextInt(2)));
      } else if (kind == 3) {
        Metadata.setMode(
            Files.writeString(
                path, (chance.nextBoolean() ? "x" : "\0").repeat(70_000 * chance.nextInt(3))),
            chance.nextBoolean() ? 0644 : 0400);
      } else if (kind > 3) {
        scramble(Files.createDirectories(path), chance, depth - 1);
      }
    }
  }

  private static Map<String, String> contents(Path root) throws IOException {
    Map<String, String> found = new TreeMap<>();
    for (Path path : Listing.paths(root)) {
      FileStat stat = FileStat.of(path);
      found.put(
          root.relativize(path).toString(),
          stat.mode()
              + " "
              + switch (stat.type()) {
                case FILE -> List.of(stat.modified(), Arrays.hashCode(Files.readAllBytes(path)));
                case LINK -> Files.readSymbolicLink(path);
                default -> stat.type();
              });
    }
    return found;
  }
}
