package dev.marmot.sqlite.migration.apply;

import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.sqlite.file.ddl.FileSchema;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LockEstimateTest {
  @TempDir private Path directory;

  @Test
  void longRows_takeLonger() throws Exception {
    try (ConvertedFile file =
        new ConvertedFile(directory, "CREATE TABLE t(id INTEGER PRIMARY KEY, a)")) {
      file.execute("INSERT INTO t VALUES(1,1),(2,2)");
      FileSchema first = file.author.schema();
      file.author.change("CREATE INDEX t_a ON t(a)");
      Duration few = estimate(file, first);
      file.execute("UPDATE t SET a=zeroblob(1500000)");
      assertThat(estimate(file, first)).isGreaterThan(few.multipliedBy(1000));
    }
  }

  private static Duration estimate(ConvertedFile file, FileSchema from) throws Exception {
    return LockEstimate.of(
        file.connection, from, file.author.schema(), from.tables().values().iterator().next());
  }

  @Test
  void onlyWorkThatTouchesRows_takesTime() throws Exception {
    try (ConvertedFile file =
        new ConvertedFile(directory, "CREATE TABLE t(id INTEGER PRIMARY KEY, a, b)")) {
      file.execute(
          "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i+1 FROM n WHERE i<1000)"
              + " INSERT INTO t SELECT i,i,i FROM n");
      FileSchema first = file.author.schema();
      file.author.change("ALTER TABLE t ADD COLUMN c TEXT NOT NULL DEFAULT ''");
      assertThat(estimate(file, first)).isZero();
      file.author.change(
          "DROP TABLE t;;CREATE TABLE s(id INTEGER PRIMARY KEY, z REFERENCES s(z), b, c TEXT NOT"
              + " NULL DEFAULT '', CHECK(z>0))",
          "s",
          "t",
          "s.z",
          "a");
      FileSchema renamed = file.author.schema();
      assertThat(estimate(file, first)).isPositive();
      file.author.change(
          "ALTER TABLE s RENAME COLUMN z TO a;;ALTER TABLE s RENAME TO t", "t", "s", "t.a", "z");
      assertThat(estimate(file, renamed)).isZero();
      FileSchema added = file.author.schema();
      file.author.change("CREATE INDEX t_a ON t(a)");
      Duration index = estimate(file, added);
      assertThat(index).isGreaterThan(Duration.ofMillis(1));
      file.author.change("ALTER TABLE t DROP COLUMN b");
      assertThat(estimate(file, added)).isGreaterThan(index.multipliedBy(2));
    }
  }
}
