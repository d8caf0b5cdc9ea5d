package dev.marmot.node.replication;

import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.node.replication.apply.ApplierOptions;
import dev.marmot.node.replication.origin.OriginOptions;
import dev.marmot.sqlite.bookkeeping.StoreOptions;
import dev.marmot.sqlite.keys.KeyOwner;
import java.nio.file.Path;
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
                "CREATE TABLE t(id INTEGER PRIMARY KEY AUTOINCREMENT)");
        Replicator replicator =
            new Replicator(
                1, side.store, new Epochs(), OriginOptions.DEFAULT, ApplierOptions.DEFAULT)) {
      LocalLogs logs = new LocalLogs(replicator);
      replicator.start(logs, () -> true);
      side.run("INSERT INTO t DEFAULT VALUES");
      replicator.flush().toCompletableFuture().join();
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
}
