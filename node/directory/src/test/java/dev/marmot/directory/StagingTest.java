package dev.marmot.directory;

import static dev.marmot.directory.TwoNodes.shell;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.marmot.proto.v1.FeedPiece;
import dev.marmot.proto.v1.StageRequest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Large files travel beside the Raft logs, or else through them. */
final class StagingTest {
  private static final long SIZE = 8 << 20;
  private static final String WRITE = "head -c 8M /dev/urandom > video; echo title > index";

  @TempDir private Path folder;
  private TestCluster cluster;
  private TestCluster.Node one;
  private TestCluster.Node two;
  private TestCluster.Node three;

  @BeforeEach
  void createNodes() throws IOException {
    cluster = new TestCluster(folder, 3, new Random(1));
    one = cluster.node(1);
    two = cluster.node(2);
    three = cluster.node(3);
  }

  private void start(DirectoryRule... leftOut) throws IOException {
    cluster.leftOut = Set.of(leftOut);
    cluster.startWith(one);
    cluster.settle(one);
  }

  @AfterEach
  void stop() throws IOException {
    cluster.close();
  }

  private CompletableFuture<Long> write(String script) throws IOException {
    shell(one.root, script);
    return one.replica().begin().get();
  }

  private long loggedBytes() {
    return cluster.logs.logs.stream().flatMap(List::stream).mapToLong(ByteString::size).sum();
  }

  private static String content(Path root) throws IOException {
    return shell(root, "find . | sort; find . -type f | sort | xargs -r cksum");
  }

  private void assertAllEqual(TestCluster.Node primary) throws IOException {
    cluster.settle(primary);
    for (TestCluster.Node node : cluster.nodes) {
      assertThat(content(node.root)).isEqualTo(content(primary.root)).doesNotContain(".marmot");
    }
  }

  private static Path stagedFile(TestCluster.Node node) throws IOException {
    return Listing.paths(node.root.resolve(Exclusions.STAGED)).get(0);
  }

  /** Ends with all blocks staged, and the cut on its way to the order log. */
  private void stage() throws IOException {
    var unused = write(WRITE);
    cluster.until(() -> !cluster.logs.proposals.isEmpty());
  }

  @Test
  void newFile_isWrittenOnceOnAStandby() throws IOException {
    start();
    stage();
    long inode = FileStat.of(stagedFile(two)).inode();

    assertAllEqual(one);
    assertThat(FileStat.of(two.root.resolve("video")).inode()).isEqualTo(inode);
    assertThat(loggedBytes()).isLessThan(SIZE / 100);
    assertThat(cluster.fetches).isZero();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "head -c 5000000 /dev/urandom >> video",
        "head -c 70M /dev/urandom > video",
        "mv video film; head -c 5M /dev/urandom >> film; head -c 5M /dev/urandom > video",
        "truncate -s 1M sparse; head -c 5M /dev/urandom >> sparse; truncate -s 9000000 sparse"
      })
  void largeChange_needsNeitherLogsNorFetches(String change) throws IOException {
    start();
    stage();
    cluster.settle(one);
    shell(one.root, change);

    assertAllEqual(one);
    assertThat(loggedBytes()).isLessThan(SIZE / 100);
    assertThat(cluster.fetches).isZero();
    assertThat(two.setAside()).isEmpty();
  }

  @Test
  void smallChangeOfALargeFile_isNotStaged() throws IOException {
    start();
    stage();
    cluster.settle(one);
    long calls = cluster.stagings;
    shell(one.root, "echo more >> video");

    assertAllEqual(one);
    assertThat(cluster.stagings).isEqualTo(calls);
  }

  @Test
  void confirmedFile_survivesItsPrimaryAndARestartOfTheOthers() throws IOException {
    start();
    confirmAndLoseThePrimary();
    assertThat(two.root.resolve("video")).hasSize(SIZE);
  }

  @Test
  void withoutWaitingForTheStandbys_itIsLost() throws IOException {
    start(DirectoryRule.STAGE_BEFORE_ORDERING);
    assertThatThrownBy(this::confirmAndLoseThePrimary).hasMessageContaining("it is copying files");
  }

  private void confirmAndLoseThePrimary() throws IOException {
    stage();
    CompletableFuture<Long> confirmed = one.replica().begin().get();
    String expected = content(one.root);
    two.stop();
    three.stop();
    cluster.until(confirmed::isDone);
    assertThat(confirmed).isCompleted();
    one.stop();
    two.start();
    three.start();
    cluster.failOverTo(two);
    assertThat(content(two.root)).isEqualTo(expected);
  }

  @Test
  void fileIsOverwrittenDuringTheTransfer_theCutHasItsFormerContent() throws IOException {
    start();
    CompletableFuture<Long> confirmed = write(WRITE);
    String expected = content(one.root);
    cluster.until(() -> cluster.stagings > 0);
    shell(one.root, WRITE);
    cluster.until(confirmed::isDone);
    one.stop();

    cluster.failOverTo(two);
    assertThat(content(two.root)).isEqualTo(expected);
  }

  @Test
  void primaryIsKilledDuringTheTransfer_theStagedFilesAreDeleted() throws IOException {
    start();
    CompletableFuture<Long> confirmed = write(WRITE);
    cluster.until(() -> Files.exists(two.root.resolve(Exclusions.STAGED)));
    one.stop();
    three.stop();
    three.start();
    cluster.failOverTo(two);
    cluster.settle(two);

    assertThat(confirmed).isCompletedExceptionally();
    assertThat(two.root).isEmptyDirectory();
    assertThat(three.root).isEmptyDirectory();
  }

  @ParameterizedTest
  @ValueSource(strings = {"rm \"$f\"", "echo damage | dd of=\"$f\" bs=1M seek=3 conv=notrunc"})
  void stagedFileIsDamaged_theBlocksAreFetched(String damage) throws IOException {
    start();
    stage();
    shell(two.root, "f=%s; %s".formatted(stagedFile(two), damage));

    assertAllEqual(one);
    assertThat(cluster.fetches).isPositive();
  }

  @Test
  void standbyIsKilledDuringTheTransfer_theLogsCarryTheFile() throws IOException {
    start();
    CompletableFuture<Long> confirmed = write(WRITE);
    cluster.until(() -> Files.exists(three.root.resolve(Exclusions.STAGED)));
    three.stop();
    cluster.until(confirmed::isDone);
    three.start();

    assertLogged();
  }

  @Test
  void standbyHangs_theLogsCarryThisFileAndTheNext() throws IOException {
    start();
    three.hangs = true;
    cluster.until(write(WRITE)::isDone);
    long calls = cluster.stagings;
    cluster.until(write(WRITE)::isDone);
    three.hangs = false;

    assertThat(cluster.stagings).isEqualTo(calls);
    assertLogged();
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 3})
  void serverHasAStoreOrAnOlderFormat_theLogsCarryTheFile(int id) throws IOException {
    start();
    cluster.node(id).allowsStaging = false;
    shell(one.root, WRITE);
    assertLogged();
  }

  @Test
  void standbysAreNoMajority_theLogsCarryTheFile() throws IOException {
    start();
    cluster.witnesses = 2;
    shell(one.root, WRITE);
    assertLogged();
  }

  @Test
  void backupRuns_theLogsCarryTheFile() throws IOException {
    start();
    OnlineBackup backup = two.replica().backUp(folder.resolve("backup"));
    shell(one.root, WRITE);
    cluster.settle(one);
    backup.close();

    assertLogged();
  }

  @ParameterizedTest
  @CsvSource({"1, 9000000000000000000, too little room", "2, 1, not a standby of that term"})
  void standbyCannotKeepTheBlocks_itRefuses(long term, long bytes, String why) throws IOException {
    start();
    StageRequest request = StageRequest.newBuilder().setTerm(term).setBytes(bytes).build();
    CompletableFuture<?> call = DirectoryCalls.STAGE.call(one.to(2), request, Duration.ZERO);
    cluster.until(call::isDone);

    assertThatThrownBy(call::join).hasMessageContaining(why);
  }

  private void assertLogged() throws IOException {
    assertAllEqual(one);
    assertThat(loggedBytes()).isGreaterThan(SIZE);
    assertThat(one.view().state().getLastStaged()).isZero();
  }

  @Test
  void backupBeginsAfterTheTransfer_itReadsTheBlocksFromTheFiles() throws IOException {
    start();
    stage();
    try (OnlineBackup backup = two.replica().backUp(folder.resolve("backup"))) {
      cluster.settle(one);
      for (int round = 0; backup.step().isEmpty(); round++) {
        assertThat(round).isLessThan(50);
        cluster.round();
      }
    }
    BackupTest.restore(folder.resolve("backup"), folder.resolve("copy"));

    assertThat(loggedBytes()).isLessThan(SIZE / 100);
    assertThat(content(folder.resolve("copy"))).isEqualTo(content(one.root));
  }

  @Test
  void replayAcrossAStagedCut_isNotOfferedAndFails() throws IOException {
    start();
    stage();
    try (BackupFile replay = BackupFile.begin(folder.resolve("replay"), two.view().state());
        CutCursor cuts = two.replica().cutsAfter(replay.position())) {
      cluster.settle(one);
      for (Optional<FeedPiece> piece = cuts.next(); piece.isPresent(); piece = cuts.next()) {
        replay.apply(piece.get());
      }

      assertThat(two.replica().oldestPosition()).isEqualTo(cuts.position());
      assertThatThrownBy(() -> replay.seal(Instant.now())).hasMessageContaining("video is damaged");
    }
  }
}
