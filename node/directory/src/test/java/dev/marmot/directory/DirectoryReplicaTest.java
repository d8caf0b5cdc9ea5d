package dev.marmot.directory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.marmot.proto.v1.DirectoryCheck;
import dev.marmot.proto.v1.FileChange;
import dev.marmot.proto.v1.FileEntry;
import dev.marmot.raft.LogId;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class DirectoryReplicaTest extends TwoNodes {

  @Test
  void oneNodeHasFiles_onlyItCanBegin() throws IOException {
    write(two, "a/b", "first");
    cluster.startWith(two);
    assertThat(one.view().state().getWriter()).isNotEqualTo(1);
    cluster.settle(two);
    assertThat(one.root.resolve("a/b")).hasContent("first");
  }

  @Test
  void directoriesDiffer_nothingChangesUntilOneIsChosen() throws IOException {
    write(one, "a", "of one");
    write(one, "same", "equal");
    write(two, "a", "of two");
    write(two, "same", "equal");
    write(two, "only", "here");
    one.start();
    two.start();
    cluster.rounds(5);
    assertThat(List.of(one, two)).noneMatch(TestCluster.Node::isCandidate);
    assertThat(one.view().problem().orElseThrow())
        .contains("the directories differ", "--seed-from");

    two.stop();
    cluster.seed = 1;
    cluster.startWith(one);
    cluster.settle(one);

    assertThat(two.root.resolve("a")).hasContent("of one");
    assertThat(two.setAside()).containsExactlyInAnyOrder("a: of two", "only: here");
  }

  @Test
  void emptyNode_isNoCandidateBesideOneWithFiles() throws IOException {
    write(two, "a", "data");
    one.start();
    two.start();
    cluster.until(two::isCandidate);
    cluster.rounds(3);
    assertThat(one.view().obstacle()).contains("another node has the first files");
  }

  @Test
  void deposedPrimary_setsItsUnsentWritesAside() throws IOException {
    write(one, "a", "sent");
    cluster.startWith(one);
    cluster.settle(one);
    write(one, "a", "unsent");
    write(one, "new/b", "unsent too");
    Supplier<CompletableFuture<Long>> request = one.replica().begin();

    cluster.failOverTo(two);
    cluster.settle(two);

    assertThat(request.get()).isCompletedExceptionally();
    assertThat(Listing.paths(one.root))
        .singleElement()
        .satisfies(a -> assertThat(a).hasContent("sent"));
    assertThat(one.setAside()).containsExactlyInAnyOrder("a: unsent", "new/b: unsent too");
    assertThat(one.view().warnings()).singleElement().asString().contains("set-aside");
  }

  @Test
  void oldCopyOnThePrimary_waitsForAnotherNodeAndIsRepaired() throws IOException {
    write(one, "a", "new");
    cluster.startWith(one);
    cluster.settle(one);
    cluster.close();
    write(one, "a", "old");

    one.start();
    cluster.rounds(10);
    assertThat(one.isServing()).isFalse();
    assertThat(one.view().fault().orElseThrow()).contains("keep-unsent");
    assertThat(one.root.resolve("a")).hasContent("old");

    two.start();
    cluster.until(one::isServing);
    assertThat(one.root.resolve("a")).hasContent("new");
    assertThat(one.setAside()).containsExactly("a: old");
  }

  @Test
  void cutOfAnEarlierProcess_isAppliedBeforeThePrimaryServesAgain() throws IOException {
    write(one, "a", "first");
    cluster.startWith(one);
    cluster.settle(one);
    Path late = write(one, "b", "in flight");
    var unusedConfirmation = one.replica().flush();
    var unusedPause = one.replica().step();
    MemoryLogs.Proposal inFlight = cluster.logs.proposals.remove(0);
    one.stop();
    Files.delete(late);
    one.start();
    cluster.until(() -> one.view().caughtUp());

    cluster.logs.proposals.add(0, inFlight);
    cluster.until(one::isServing);
    cluster.settle(one);

    assertThat(List.of(late, two.root.resolve("b")))
        .allSatisfy(b -> assertThat(b).hasContent("in flight"));
  }

  @Test
  void lastServer_keepsItsFilesWhenTold() throws IOException {
    write(one, "a", "sent");
    cluster.startWith(one);
    cluster.settle(one);
    cluster.close();
    write(one, "a", "unsent");
    one.start();
    cluster.rounds(10);

    CompletableFuture<Boolean> kept = one.replica().keepOwnFiles();
    cluster.until(one::isServing);
    two.start();
    cluster.settle(one);

    assertThat(kept).isCompletedWithValue(true);
    assertThat(two.root.resolve("a")).hasContent("unsent");
  }

  @Test
  void onlyServer_continuesWithItsFilesUnlessAllAreGone() throws IOException {
    cluster.nodes.remove(two);
    Path file = write(one, "a", "sent");
    cluster.startWith(one);
    one.stop();
    write(one, "a", "unsent");
    one.start();
    cluster.until(one::isServing);
    assertThat(file).hasContent("unsent");

    one.stop();
    Files.delete(file);
    one.start();
    cluster.rounds(10);
    assertThat(one.view().fault().orElseThrow()).contains("keep-unsent");
  }

  @Test
  void deletedManifest_isFetchedAndTheFilesStay() throws IOException {
    write(one, "a", "data");
    cluster.startWith(one);
    cluster.settle(one);
    cluster.rounds(30);
    two.stop();
    Files.delete(two.home.resolve("manifest.db"));

    two.start();
    cluster.failOverTo(two);

    assertThat(two.root.resolve("a")).hasContent("data");
    assertThat(two.setAside()).isEmpty();
  }

  @Test
  void emptiedDirectoryOfThePrimary_doesNotReplicate() throws IOException, SQLException {
    Path database = one.root.resolve("app.db");
    try (Connection connection = DriverManager.getConnection(DatabaseFiles.url(database));
        Statement sql = connection.createStatement()) {
      sql.execute("CREATE TABLE t(x)");
    }
    byte[] pages = Files.readAllBytes(database);
    cluster.startWith(one);
    cluster.settle(one);

    Files.delete(database);

    assertThatThrownBy(() -> cluster.settle(one)).hasMessageContaining("all files in");
    assertThat(one.view().fault()).isPresent();
    cluster.failOverTo(two);
    cluster.settle(two);
    assertThat(List.of(one, two))
        .allSatisfy(node -> assertThat(node.root.resolve("app.db")).hasBinaryContent(pages));
  }

  @Test
  void replacedDirectoryOfThePrimary_doesNotReplicate() throws IOException {
    write(one, "a", "data");
    cluster.startWith(one);
    cluster.settle(one);
    write(one, "a", "changed");
    Files.move(one.root, folder.resolve("away"));
    Files.createDirectory(one.root);

    assertThatThrownBy(() -> cluster.settle(one)).hasMessageContaining("replaced or unmounted");
    one.stop();
    cluster.failOverTo(two);
    assertThat(two.root.resolve("a")).hasContent("data");
  }

  @Test
  void newNode_copiesWhatTheLogsNoLongerHold() throws IOException {
    String large = "0123456789".repeat(1_000_000);
    write(one, "a/large", large);
    cluster.startWith(one);
    cluster.settle(one);
    cluster.rounds(12);
    assertThat(two.copies.floor(LogId.shard(1)).index()).isPositive();

    TestCluster.Node three = cluster.add();
    write(three, "own", "before it joined");
    three.start();
    cluster.settle(one);

    assertThat(Files.readString(three.root.resolve("a/large")).equals(large)).isTrue();
    assertThat(three.setAside()).containsExactly("own: before it joined");
  }

  @Test
  void linkOnAStandby_isNotFollowed() throws IOException {
    write(one, "a/b", "first");
    cluster.startWith(one);
    cluster.settle(one);
    Path outside = Files.createDirectory(folder.resolve("outside"));
    Files.writeString(outside.resolve("b"), "not Marmot's");
    Listing.delete(two.root.resolve("a"));
    Files.createSymbolicLink(two.root.resolve("a"), outside);

    write(one, "a/b", "second");
    cluster.settle(one);

    assertThat(outside.resolve("b")).hasContent("not Marmot's");
    assertThat(two.root.resolve("a/b")).hasContent("second");
  }

  @ParameterizedTest
  @ValueSource(strings = {"../out", "/etc/out", "a/../../out", "a//b", ".", ""})
  void pathThatLeavesTheDirectory_isRefused(String path) {
    FileChange change =
        FileChange.newBuilder()
            .setEntry(FileEntry.newBuilder().setPath(path).setKind(FileEntry.Kind.DIRECTORY))
            .build();
    try (Manifest manifest = new Manifest(folder.resolve("manifest.db"))) {
      assertThatThrownBy(() -> manifest.apply(change, Manifest.Source.PEERS))
          .hasMessageContaining("leaves the directory");
    }
  }

  @Test
  void hardLinksOfAFormerPrimary_becomeCopies() throws IOException {
    Files.createLink(one.root.resolve("b"), write(one, "a", "shared"));
    cluster.startWith(one);
    cluster.settle(one);
    cluster.failOverTo(two);

    write(two, "a", "only a");
    cluster.settle(two);

    assertThat(one.root.resolve("a")).hasContent("only a");
    assertThat(one.root.resolve("b")).hasContent("shared");
    assertThat(one.setAside()).isEmpty();
  }

  @Test
  void readOnlyDirectoryOfAFormerPrimary_canBeWrittenInto() throws IOException {
    Path closed = write(one, "closed/a", "text").getParent();
    Files.setPosixFilePermissions(closed, PosixFilePermissions.fromString("r-xr-xr-x"));
    cluster.startWith(one);
    cluster.settle(one);

    cluster.failOverTo(two);
    cluster.rounds(20);

    assertThat(Files.getPosixFilePermissions(closed))
        .isEqualTo(PosixFilePermissions.fromString("rwxr-xr-x"));
    assertThat(one.setAside()).isEmpty();
  }

  @Test
  void excludedPaths_stayOnTheirNode() throws IOException {
    cluster.excluded = List.of("*.log", "cache/tmp/");
    for (String path : List.of("a/x.log", "cache/tmp/y", "cache/z", "a/cache/tmp/z")) {
      write(one, path, "of one");
    }
    write(two, "own.log", "of two");
    cluster.startWith(one);
    cluster.settle(one);

    assertThat(
            Listing.paths(two.root).stream().filter(Files::isRegularFile).map(two.root::relativize))
        .map(Path::toString)
        .containsExactly("a/cache/tmp/z", "cache/z", "own.log");
  }

  @Test
  @Tag("ci")
  void sidecars_goWithTheirDatabaseWhateverIsExcluded() throws IOException {
    cluster.excluded = List.of("*-wal", "*-shm", "cache.db");
    try (SqlProcess sqlite = new SqlProcess(folder)) {
      cluster.startWith(one);
      sqlite.run(one.root.resolve("app.db"), "PRAGMA journal_mode=WAL", "CREATE TABLE t(x)");
      shell(
          one.root,
          "echo encrypted | tee secret.db secret.db-wal cache.db cache.db-journal other-wal");
      cluster.settle(one);
      sqlite.run(one.root.resolve("app.db"), "INSERT INTO t VALUES(7)");
      cluster.settle(one);
      assertThat(shell(two.root, "echo *; sqlite3 app.db 'SELECT x FROM t'"))
          .isEqualTo("app.db secret.db secret.db-wal\n7");
      shell(one.root, "rm secret*");
      cluster.settle(one);
      assertThat(shell(two.root, "echo *")).isEqualTo("app.db");
    }
  }

  @Test
  void removedPattern_leavesItsFilesAndReplicatesThem() throws IOException {
    cluster.excluded = List.of("avatars");
    write(one, "avatars/a", "first");
    cluster.startWith(one);
    cluster.settle(one);
    cluster.excluded = List.of();
    for (int restart = 0; restart < 2; restart++) {
      cluster.close();
      cluster.elect(two);
      cluster.startWith(two);
      write(two, "avatars/b", "second");
      cluster.settle(two);
      assertThat(warnings(one)).singleElement().asString().contains("avatars/a", "primary move 1");
    }
    cluster.failOverTo(one);
    cluster.settle(one);
    assertThat(shell(two.root, "cat avatars/*")).isEqualTo("firstsecond");
    assertThat(warnings(one)).isEmpty();
    write(one, "avatars/c", "unsent");
    cluster.failOverTo(two);
    cluster.settle(two);
    assertThat(one.setAside()).containsExactly("avatars/c: unsent");
  }

  @Test
  void unsafePaths_areNamedByDoctorAndStatus() throws IOException, InterruptedException {
    write(one, "fine", "text");
    write(one, "secret.db", "no SQLite header");
    Files.createSymbolicLink(one.root.resolve("inside"), Path.of("fine"));
    Files.createSymbolicLink(one.root.resolve("uploads"), Path.of("../elsewhere"));
    assertThat(
            new ProcessBuilder("bash", "-c", "echo > $'latin\\xe9'")
                .directory(one.root.toFile())
                .start()
                .waitFor())
        .isZero();
    cluster.startWith(one);
    cluster.pass(10_000);
    cluster.settle(one);

    Set<String> unsafe =
        DirectoryDoctor.examine(one.root, new Exclusions(List.of())).problems().keySet();

    assertThat(unsafe).containsExactly("latin\ufffd", "uploads");
    assertThat(one.view().warnings())
        .map(warning -> warning.split(" ", 2)[0])
        .containsExactlyElementsOf(unsafe);
  }

  @Test
  @Tag("ci")
  void moreEventsThanAreKept_allFilesArrive() throws IOException {
    cluster.startWith(one);
    for (int i = 0; i < 300; i++) {
      write(one, "f" + i, "text");
    }
    Path renamed = one.root.resolve("f0");
    for (int i = 0; i < 110_000; i++) {
      renamed = Files.move(renamed, one.root.resolve("r" + i), StandardCopyOption.ATOMIC_MOVE);
    }
    cluster.settle(one);
    assertThat(Listing.paths(two.root)).hasSize(300);
  }

  @Test
  void fileAboveTheLimit_isRefusedUnread() throws IOException {
    cluster.startWith(one);
    try (FileChannel sparse =
        FileChannel.open(
            one.root.resolve("huge"), StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
      sparse.write(ByteBuffer.allocate(1), 1000L << 30);
    }
    assertThatThrownBy(() -> cluster.settle(one))
        .hasMessageContaining("huge exceeds the limit of 1,000 GiB");

    Files.delete(one.root.resolve("huge"));
    write(one, "a", "small");
    cluster.settle(one);
    assertThat(two.root.resolve("a")).hasContent("small");
  }

  @Test
  void verify_findsAndRepairsWhatNoEventHasShown() throws IOException {
    write(one, "a", "right");
    cluster.startWith(one);
    cluster.settle(one);
    Files.writeString(
        Files.createLink(folder.resolve("other name"), two.root.resolve("a")), "wrong");

    CompletableFuture<DirectoryCheck> standby = DirectoryReplica.verify(one.to(2));
    CompletableFuture<DirectoryCheck> primary = DirectoryReplica.verify(two.to(1));
    cluster.until(() -> standby.isDone() && primary.isDone());
    cluster.settle(one);

    assertThat(standby.join().getDifferingList()).containsExactly("a");
    assertThat(primary.join()).isEqualTo(DirectoryCheck.newBuilder().setFiles(1).build());
    assertThat(two.root.resolve("a")).hasContent("right");
  }
}
