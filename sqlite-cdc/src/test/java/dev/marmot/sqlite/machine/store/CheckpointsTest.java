package dev.marmot.sqlite.machine.store;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * What is applied comes from the write-ahead log into the database, though no application writes.
 */
class CheckpointsTest {
  private static final String TABLE = "CREATE TABLE t(id INTEGER PRIMARY KEY, v)";

  @TempDir private Path directory;

  @Test
  void largeTransaction_atOnce() throws Exception {
    try (Replica a = Replica.open(directory, 1, TABLE);
        Replica b = Replica.open(directory, 2, TABLE)) {
      a.run(
          "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i+1 FROM n WHERE i<20000)"
              + " INSERT INTO t SELECT i,randomblob(300) FROM n");
      a.publish(b);

      assertThat(Files.size(b.file)).isGreaterThan(20_000 * 300);
    }
  }

  @Test
  void shortTransactions_whenTheyAreMany() throws Exception {
    try (Replica a = Replica.open(directory, 1, TABLE);
        Replica b = Replica.open(directory, 2, TABLE)) {
      long before = Files.size(b.file);
      for (int i = 0; i < 100; i++) {
        a.run("INSERT INTO t(v) VALUES(randomblob(50000))");
        a.publish(b);
      }

      assertThat(Files.size(b.file)).isGreaterThan(before);
    }
  }
}
