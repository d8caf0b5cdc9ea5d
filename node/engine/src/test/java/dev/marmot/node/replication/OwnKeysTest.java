package dev.marmot.node.replication;

import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.sqlite.bookkeeping.StoreOptions;
import dev.marmot.sqlite.keys.KeyOwner;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class OwnKeysTest {
  /** Once the applier looked only when something was ordered, or a second had passed. */
  @Test
  void whileNothingIsOrdered_theApplicationGetsFurtherKeysAsItUsesThem(@TempDir Path directory)
      throws Exception {
    StoreOptions options = StoreOptions.defaults("n1").withKeysOf(new KeyOwner(1, Set.of(1, 2, 3)));
    try (Side side =
        Side.open(
            directory,
            1,
            options,
            "PRAGMA busy_timeout=20000",
            "CREATE TABLE t(id INTEGER PRIMARY KEY AUTOINCREMENT)")) {
      LocalLogs logs = side.logs;
      side.start();
      side.run("INSERT INTO t DEFAULT VALUES");
      side.replicator.flush().toCompletableFuture().join();
      logs.cutOff = true;
      for (int i = 0; i < 9; i++) {
        Thread.sleep(80); // the pace of the application, which is what is tested
        side.run("INSERT INTO t DEFAULT VALUES");
      }
      assertThat(side.query("SELECT count(*) FROM t WHERE id BETWEEN 9 AND 32"))
          .as("keys of other nodes")
          .isEqualTo("0");
    }
  }

  /** Found by scripts/torture: what was inserted during a restart took the keys of other nodes. */
  @Test
  void nodeThatIsStopped_leavesThousandsOfKeys(@TempDir Path directory) throws Exception {
    List<Long> next = new ArrayList<>();
    for (int node = 1; node <= 2; node++) {
      StoreOptions options =
          StoreOptions.defaults("n" + node).withKeysOf(new KeyOwner(node, Set.of(1, 2)));
      try (Side side =
          Side.open(
              directory, node, options, "CREATE TABLE t(id INTEGER PRIMARY KEY AUTOINCREMENT)")) {
        side.start();
        side.replicator.close();
        side.run("INSERT INTO t DEFAULT VALUES");
        next.add(Long.valueOf(side.query("SELECT id FROM t")));
      }
    }
    assertThat(next.get(1) - next.get(0)).isGreaterThanOrEqualTo(2048);
  }
}
