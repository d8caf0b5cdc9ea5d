package dev.marmot.directory;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks every cut of an application that never rests against that application's own invariants,
 * through failovers and in a backup. {@code scripts/simulate --cuts} runs fresh seeds.
 */
@Tag("ci")
final class ConstantWritesTest {
  private static final int CONFIRMATIONS_PER_TERM = 8;

  @TempDir private Path folder;
  private long cuts;
  private long pauses;

  @Test
  @Timeout(value = 1, unit = TimeUnit.DAYS)
  void everyCut_isAStateThatACrashCouldLeave() {
    String seeds = Seeds.play(1, seed -> play(seed, Set.of()));
    System.out.printf("%s: %,d cuts checked, %,d pauses%n", seeds, cuts, pauses);
  }

  @Test
  @Tag("slow")
  void withoutThePause_aCutIsDamaged() {
    assertThatThrownBy(() -> play(1, Set.of(DirectoryRule.PAUSE_TO_SETTLE)))
        .hasMessageContaining("damaged:");
  }

  private void play(long seed, Set<DirectoryRule> leftOut) throws IOException {
    Path home = folder.resolve("cluster");
    try (TestCluster cluster = new TestCluster(home, 2, new Random(seed));
        BusyApplication application = new BusyApplication("test_application.py", seed, folder)) {
      cluster.leftOut = leftOut;
      cluster.pause = application::pause;
      cluster.startWith(cluster.node(1));
      for (int id = 1; id <= 2; id++) {
        TestCluster.Node primary = cluster.node(id);
        TestCluster.Node standby = cluster.node(3 - id);
        cluster.settle(primary);
        application.start(primary.root);
        cluster.mapped = Files.exists(primary.root.resolve("index")) ? Set.of("index") : Set.of();
        List<Long> confirmed = List.of();
        for (int i = 0; i < CONFIRMATIONS_PER_TERM; i++) {
          confirmed = application.acknowledged();
          cuts += application.confirm(cluster, primary, standby, confirmed);
        }
        application.kill();
        primary.stop();
        cluster.failOverTo(standby);
        application.check(standby.root, confirmed);
        primary.start();
        cluster.settle(standby);
        application.check(primary.root, confirmed);
        application.check(cluster.restoredBackup(standby), confirmed);
      }
      pauses += cluster.pauses;
    } finally {
      LongPaths.delete(home);
    }
  }
}
