package dev.marmot.sqlite.migration.apply;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What is done while the application cannot write must not grow with the table. */
@Tag("ci")
class LockedWorkTest {
  private static final int ROWS = 3_000;
  @TempDir private Path directory;

  @ParameterizedTest
  @ValueSource(
      strings = {
        "ALTER TABLE t ADD COLUMN c TEXT DEFAULT 'new'",
        "DROP INDEX i;;CREATE INDEX i ON t(b, a)",
        "CREATE INDEX j ON t(b)",
        "ALTER TABLE t DROP COLUMN b",
        "DROP TABLE t"
      })
  void moreRows_areNoMoreWork(String change) throws Exception {
    assertThat(instructions(change, ROWS) - instructions(change, 1)).isLessThan(ROWS);
  }

  private long instructions(String change, int rows) throws Exception {
    try (ConvertedFile file =
        new ConvertedFile(
            Files.createDirectory(directory.resolve("" + rows)),
            "CREATE TABLE t(id INTEGER PRIMARY KEY, a TEXT, b INT) STRICT;;CREATE INDEX i ON t(a);;CREATE TABLE dbstat(id PRIMARY KEY)")) {
      file.execute(
          "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i+1 FROM n WHERE i<%d) INSERT INTO t SELECT i,i,i FROM n"
              .formatted(rows));
      file.prepare("");
      file.follow(change);
      return file.lockedInstructions;
    }
  }
}
