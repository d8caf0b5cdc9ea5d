package dev.marmot.directory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Tag("ci")
final class StandbyReadersTest extends TwoNodes {
  private static final String STATE =
      "SELECT count(*) || ' rows of ' || group_concat(DISTINCT n) FROM t";

  private void create(SqlProcess sqlite, String journal, int rows) throws IOException {
    sqlite.run(
        one.root.resolve("app.db"),
        "PRAGMA journal_mode=" + journal,
        "CREATE TABLE t AS WITH i(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM i WHERE i < "
            + rows
            + ") SELECT 2 n, zeroblob(3000) FROM i");
    cluster.startWith(one);
    cluster.settle(one);
  }

  @ParameterizedTest
  @CsvSource({"WAL, 3", "DELETE, 3", "DELETE, 2"})
  void readerThatStays_keepsItsCommitAndHindersNoFailover(String journal, int next)
      throws IOException {
    try (SqlProcess application = new SqlProcess(folder);
        SqlProcess reader = new SqlProcess(folder)) {
      Path copy = two.root.resolve("app.db");
      create(application, journal, 50);
      reader.run(copy, "PRAGMA busy_timeout=0", "BEGIN", "SELECT n FROM t LIMIT 1");
      application.run(
          one.root.resolve("app.db"), "UPDATE t SET n = %d WHERE n <> %<d".formatted(next));
      cluster.settle(one);
      application.close(one.root);
      cluster.failOverTo(two);
      application.run(copy, "PRAGMA busy_timeout=0", "UPDATE t SET n = n + 10");
      assertThat(reader.run(copy, STATE)).isEqualTo("50 rows of 2");

      application.run(copy, "PRAGMA cache_size=1", "BEGIN", "UPDATE t SET n = n + 10");
      if (journal.equals("DELETE")) {
        assertThatThrownBy(() -> reader.run(copy, "COMMIT", STATE)).hasMessageContaining("locked");
      }
      reader.close(copy);
      application.run(copy, "COMMIT");
      cluster.settle(two);
      assertThat(reader.run(one.root.resolve("app.db"), STATE)).isEqualTo("50 rows of 2" + next);
      assertThat(two.setAside()).isEmpty();
    }
  }

  @Test
  void databaseBetweenTwoCommits_isRefusedAlsoAfterACrash() throws IOException {
    try (SqlProcess sqlite = new SqlProcess(folder)) {
      create(sqlite, "WAL", 3000); // more than a standby writes at once
      sqlite.run(one.root.resolve("app.db"), "UPDATE t SET n = 3");
      cluster.until(() -> two.view().position() < two.view().state().getPosition());
      String read = "sqlite3 app.db \"" + STATE + "\" || true";
      assertThat(shell(two.root, read)).contains("locked");
      two.stop();
      assertThat(shell(two.root, read)).contains("not a database");
      one.stop();
      two.start();
      cluster.failOverTo(two);
      assertThat(shell(two.root, read)).isEqualTo("3000 rows of 3");
      assertThat(two.setAside()).isEmpty();
    }
  }
}
