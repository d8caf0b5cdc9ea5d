package dev.marmot.directory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.marmot.proto.v1.FileEntry;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The bytes that renames, holes, logs and a cluster's first files cost. */
@Tag("ci")
final class FileCostTest extends TwoNodes {
  private static final String ALBUM =
      "mkdir a b; for f in a/1 a/2 a/3 b/1; do head -c 300000 /dev/urandom > $f; done";

  private static String content(Path root) throws IOException {
    return shell(root, "find . -type d | sort; find . -type f | sort | xargs cksum");
  }

  private static long kibOnDisk(Path folder) throws IOException {
    return Long.parseLong(shell(folder, "du -sk . | cut -f1"));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "mv a c",
        "mkdir -p c/d; mv a/1 c/d/other",
        "mv a t; mv b a; mv t b",
        "mv a/2 a/3; mv a/1 a/2; echo new > a/1",
        "mv a t; mkdir a; mv t a/inside",
        "mv b/1 t; rmdir b; mv t b",
        "ln a/1 c; rm a/1"
      })
  void rename_sendsNoContent(String script) throws IOException {
    shell(one.root, ALBUM);
    cluster.startWith(one);
    cluster.settle(one);
    long sent = one.capturedBytes();
    long read = two.readBytes();
    Path file = folder.resolve("backup");
    try (OnlineBackup backup = one.replica().backUp(file)) {
      assertThat(backup.step()).isEmpty();
      cluster.round();
      shell(one.root, script);
      cluster.settle(one);
      for (int rounds = 0; backup.step().isEmpty(); rounds++) {
        assertThat(rounds).isLessThan(100);
        cluster.round();
      }
    }
    BackupTest.restore(file, folder.resolve("restored"));

    assertThat(content(two.root))
        .isEqualTo(content(one.root))
        .isEqualTo(content(folder.resolve("restored")));
    assertThat(one.capturedBytes() - sent).isLessThan(2_000);
    assertThat(two.readBytes()).isEqualTo(read);
    assertThat(cluster.fetches).isZero();
    assertThat(two.setAside()).isEmpty();
  }

  @Test
  void standbyThatRestartsInsideARename_needsNoOtherNode() throws IOException {
    shell(one.root, ALBUM);
    cluster.startWith(one);
    cluster.settle(one);
    shell(one.root, "mv a t; mv b a; mv t b; echo more >> b/2");
    cluster.until(() -> Files.exists(two.root.resolve(Exclusions.MOVING)));
    one.stop();
    two.stop();
    two.start();
    cluster.failOverTo(two);

    assertThat(content(two.root)).isEqualTo(content(one.root));
    assertThat(two.setAside()).isEmpty();
  }

  @Test
  void renameOfAFileThatAStandbyHasChanged_setsThatAside() throws IOException {
    write(one, "a", "right");
    cluster.startWith(one);
    cluster.settle(one);
    write(two, "a", "wrong");
    shell(one.root, "mv a b");
    cluster.settle(one);

    assertThat(content(two.root)).isEqualTo(content(one.root));
    assertThat(two.setAside()).containsExactly("a: wrong");
  }

  @Test
  void sparseFile_staysSparse_onStandbysInBackupsAndWhenSetAside() throws IOException {
    cluster.startWith(one);
    shell(
        one.root,
        "head -c 2M /dev/urandom > disk; truncate -s 50M disk; echo middle >> disk; truncate -s 100M disk");
    cluster.settle(one);
    shell(one.root, "fallocate --punch-hole -o 4096 -l 3M disk");
    cluster.settle(one);
    Path restored = cluster.restoredBackup(two);
    shell(two.root, "echo unseen >> disk");
    cluster.settle(one);

    assertThat(content(two.root)).isEqualTo(content(one.root)).isEqualTo(content(restored));
    assertThat(shell(two.home, "tail -c 7 set-aside/*/disk")).isEqualTo("unseen");
    for (Path place : List.of(two.root, restored.resolve(".."), two.home.resolve("set-aside"))) {
      assertThat(kibOnDisk(place)).as("%s", place).isLessThan(1_500);
    }
    assertThat(one.readBytes()).isLessThan(8 << 20);
    assertThat(one.capturedBytes()).isLessThan(3 << 20);
  }

  @Test
  void growingLog_isNamedWithAPatternThatExcludesIt() throws IOException {
    shell(one.root, "mkdir log; head -c 5M /dev/urandom > 'log/web [1].log'");
    cluster.startWith(one);
    for (int i = 0; i < 10; i++) {
      shell(one.root, "echo line >> 'log/web [1].log'");
      cluster.settle(one);
    }

    assertThat(warnings(one))
        .anyMatch(
            it ->
                it.startsWith("log/web [1].log keeps growing")
                    && it.contains("--exclude '/log/web??1?.log'"));
    assertThat(new Exclusions(List.of("/log/web??1?.log")).match("log/web [1].log")).isTrue();
  }

  @Test
  void largeFirstFiles_areFetchedWithResumes_beforeTheApplicationStarts() throws IOException {
    foundAndLoseThePrimary();

    assertThat(content(two.root)).isEqualTo(content(one.root));
    assertThat(cluster.fetches).as("calls for 4 MiB").isBetween(8L, 10L);
    assertThat(two.setAside()).isEmpty();
  }

  @Test
  void withoutWaitingForThat_noStandbyCanTakeOver() {
    cluster.leftOut = Set.of(DirectoryRule.SEED_BEFORE_SERVING);
    assertThatThrownBy(this::foundAndLoseThePrimary).hasMessageContaining("it is copying files");
  }

  private void foundAndLoseThePrimary() throws IOException {
    shell(one.root, "head -c 48M /dev/urandom > video");
    one.start();
    two.start();
    cluster.until(one::isCandidate);
    cluster.elect(one);
    cluster.until(() -> cluster.fetches == 3);
    assertThat(one.capturedBytes()).isLessThan(17 << 20);
    assertThat(one.readBytes()).isEqualTo(48 << 20);
    one.stop();
    two.stop();
    one.start();
    cluster.rounds(20);
    two.start();
    cluster.until(one::isServing);
    one.stop();
    cluster.failOverTo(two);
  }

  @Test
  void nearLimit_isNamed() {
    try (Manifest manifest = new Manifest(folder.resolve("manifest"))) {
      FileEntry.Builder entry = FileEntry.newBuilder().setBlockSize(4096).setLength(13L << 30);
      manifest.capture(entry.setPath("app.db").setKind(FileEntry.Kind.DATABASE).build());
      manifest.capture(entry.setPath("film").setKind(FileEntry.Kind.FILE).build());
      manifest.capture(entry.setPath("disk").setLength(900L << 30).build());

      assertThat(DirectoryLimits.warnings(manifest))
          .satisfiesExactly(
              it -> assertThat(it).contains("app.db", "16 GiB"),
              it -> assertThat(it).contains("disk", "1,000 GiB"));
    }
  }
}
