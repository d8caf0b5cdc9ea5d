package dev.marmot.directory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Checks the pages that journals and logs name against a full comparison, under overlapping
 * requests of several processes. {@code scripts/simulate --pages} runs fresh seeds.
 */
@Tag("ci")
final class ChangedPagesTest {
  private static final int BURSTS = 40;
  private static final String NAME = "app.db";

  @TempDir private Path folder;
  private long cuts;
  private long comparisons;
  private long partialReads;
  private long fullReads;

  @Test
  @Timeout(value = 1, unit = TimeUnit.DAYS)
  void partialReads_equalAFullComparison() {
    String seeds = Seeds.play(4, seed -> play(seed, Set.of()));
    System.out.printf(
        "%s: %,d cuts checked, %,d full comparisons; Marmot read %,d times in part and %,d times whole%n",
        seeds, cuts, comparisons, partialReads, fullReads);
    assertThat(partialReads).isPositive();
  }

  @Tag("slow")
  @ParameterizedTest
  @EnumSource(
      names = {
        "ACCOUNT_FOR_WRITES",
        "REUSED_FREE_PAGES",
        "PAGES_AFTER_THE_CONTENT",
        "COUNT_BY_ONE_INDEX",
        "ENCRYPTED_JOURNALS"
      })
  void withoutARule_aPageIsMissed(DirectoryRule rule) throws Exception {
    assumeTrue(
        rule != DirectoryRule.ENCRYPTED_JOURNALS
            || new ProcessBuilder("python3", "-c", "import sqlcipher3").start().waitFor() == 0,
        "needs the Python package sqlcipher3");
    assertThatThrownBy(() -> Seeds.play(60, seed -> play(seed, Set.of(rule))))
        .hasMessageFindingMatch("damaged:|the step of job"); // or an acknowledged step is missing
  }

  private void play(long seed, Set<DirectoryRule> leftOut) throws IOException {
    Path home = folder.resolve("cluster");
    try (TestCluster cluster = new TestCluster(home, 2, new Random(seed));
        BusyApplication application = new BusyApplication("test_requests.py", seed, folder)) {
      TestCluster.Node primary = cluster.node(1);
      TestCluster.Node standby = cluster.node(2);
      cluster.leftOut = leftOut;
      cluster.pause = application::pause;
      application.start(primary.root);
      cluster.startWith(primary);
      cluster.settle(primary);
      for (int burst = 0; burst < BURSTS; burst++) {
        application.tell("maintain");
        application.awaitDone();
        if (burst % 4 < 2) { // without a cut, and perhaps without Marmot
          TestCluster.Action whole =
              () -> {
                application.tell("burst");
                application.awaitDone();
              };
          if (burst % 8 == 0) {
            whole.run();
          } else {
            primary.withLateEvents(whole);
          }
        } else {
          application.tell("burst");
          while (application.isBusy()) {
            cuts += application.confirm(cluster, primary, standby, application.acknowledged());
          }
          application.awaitDone();
        }
        cluster.settle(primary);
        application.check(standby.root, application.acknowledged());
        // A killed transaction has written free pages, which count only after its rollback.
        application.tell("roll back");
        application.awaitDone();
        cluster.settle(primary);
        compare(primary.root, standby.root);
      }
      cluster.compare(primary);
      partialReads += primary.view().totals().getPartialReads();
      fullReads += primary.view().totals().getFullReads();
    } finally {
      LongPaths.delete(home);
    }
  }

  private void compare(Path primary, Path standby) throws IOException {
    try (FileContent image =
        FileContent.open(new FileTree(primary, new Exclusions(List.of())), NAME)) {
      ByteBuffer pages = ByteBuffer.allocate((int) image.length());
      image.read(0, pages);
      assertThat(Arrays.mismatch(pages.array(), Files.readAllBytes(standby.resolve(NAME))))
          .as("damaged: the first byte that differs")
          .isEqualTo(-1);
      comparisons++;
    }
  }
}
