package dev.marmot.directory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.marmot.raft.LogId;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks every cut of an application that never rests against that application's own invariants,
 * through failovers and in a backup. {@code scripts/simulate --cuts} runs fresh seeds.
 */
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
          confirmed = confirm(cluster, primary, standby, application);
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

  /** Returns the steps that are confirmed. */
  private List<Long> confirm(
      TestCluster cluster,
      TestCluster.Node primary,
      TestCluster.Node standby,
      BusyApplication application)
      throws IOException {
    List<Long> steps = application.acknowledged();
    CompletableFuture<Long> confirmed = primary.replica().flush();
    for (int round = 0; !confirmed.isDone(); round++) {
      assertThat(round).as("rounds until a cut settles").isLessThan(5_000);
      long before = standby.view().state().getCuts();
      cluster.round();
      while (standby.view().position() < standby.copies.committed(LogId.ORDER)) {
        var unused = standby.replica().step();
      }
      assertThat(primary.view().warnings()).noneMatch(warning -> warning.contains("do not settle"));
      assertThat(standby.view().state().getCuts())
          .as("no cut goes unchecked")
          .isBetween(before, before + 1);
      if (standby.view().state().getCuts() > before || confirmed.isDone()) {
        application.check(standby.root, confirmed.isDone() ? steps : List.of());
        cuts += standby.view().state().getCuts() - before;
      }
    }
    assertThat(confirmed).isCompleted();
    return steps;
  }
}
