package dev.marmot.directory;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.HashSet;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Cuts that are made while a process writes that Marmot cannot pause. */
@Tag("ci")
final class ConcurrentCaptureTest {
  @TempDir private Path folder;

  @ParameterizedTest
  @CsvSource({"WAL, 1000000", "WAL, 3", "DELETE, 1000000", "MEMORY, 5"})
  void everyCut_isACommitWithTheFilesThatPrecededIt(String journal, int commitsPerConnection)
      throws IOException {
    try (SqlProcess sqlite = new SqlProcess(folder);
        TestCluster cluster = new TestCluster(folder, 2, new Random(1))) {
      TestCluster.Node primary = cluster.node(1);
      Path database = primary.root.resolve("app.db");
      String[] setUp = {
        "PRAGMA journal_mode=" + journal, "PRAGMA synchronous=OFF", "PRAGMA wal_autocheckpoint=20"
      };
      sqlite.run(database, setUp);
      sqlite.run(
          database,
          "CREATE TABLE upload(id INTEGER PRIMARY KEY)",
          "CREATE TABLE account(id INTEGER PRIMARY KEY, n, pad)",
          "WITH i(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM i WHERE i < 200)"
              + " INSERT INTO account SELECT i, 0, randomblob(3000) FROM i");
      sqlite.close(database);
      cluster.startWith(primary);
      sqlite.startLoad(database, commitsPerConnection, setUp);
      Set<Integer> seen = new HashSet<>();
      while (seen.size() < Integer.getInteger("cuts", 8)) {
        cluster.settle(primary);
        seen.add(checkedUploads(cluster.node(2).root, sqlite));
      }
      int commits = sqlite.stopLoad();
      cluster.settle(primary);
      assertThat(checkedUploads(cluster.node(2).root, sqlite)).isEqualTo(commits);
    }
  }

  private int checkedUploads(Path root, SqlProcess sqlite) throws IOException {
    Path copy =
        Files.copy(
            root.resolve("app.db"), folder.resolve("copy.db"), StandardCopyOption.REPLACE_EXISTING);
    assertThat(sqlite.run(copy, "PRAGMA integrity_check")).isEqualTo("ok");
    assertThat(sqlite.run(copy, "SELECT sum(n) FROM account")).isEqualTo("0");
    int uploads = Integer.parseInt(sqlite.run(copy, "SELECT count(*) FROM upload"));
    sqlite.close(copy);
    for (int id = Math.max(1, uploads - SqlProcess.UPLOADS); id <= uploads; id++) {
      String written = Files.readString(root.resolve("upload" + id % SqlProcess.UPLOADS));
      assertThat(Integer.parseInt(written)).isGreaterThanOrEqualTo(id);
    }
    return uploads;
  }
}
