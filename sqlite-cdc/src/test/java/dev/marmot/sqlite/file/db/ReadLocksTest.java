package dev.marmot.sqlite.file.db;

import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.sqlite.OpenTransactions;
import java.io.BufferedReader;
import java.io.BufferedWriter;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

@EnabledOnOs(OS.LINUX)
@Tag("ci")
final class ReadLocksTest {
  private static final String READER =
"""
import sqlite3, sys
db = sqlite3.connect(sys.argv[1], isolation_level=None)
for line in sys.stdin:
    db.execute(line).fetchall()
    print(flush=True)
""";

  @TempDir Path directory;

  @Test
  void look_seesTheTransactionsOfOtherProcesses() throws Exception {
    Path file = directory.resolve("app.db");
    ReadLocks locks = new ReadLocks(file);
    try (Connection own = DriverManager.getConnection("jdbc:sqlite:" + file)) {
      for (String sql :
          List.of("PRAGMA journal_mode=WAL", "CREATE TABLE t(v)", "BEGIN", "SELECT * FROM t")) {
        Statements.execute(own, sql);
      }
      Process other = new ProcessBuilder("python3", "-c", READER, file.toString()).start();
      try (BufferedWriter in = other.outputWriter();
          BufferedReader out = other.inputReader()) {
        List<OpenTransactions> seen = new ArrayList<>();
        for (String sql :
            List.of("BEGIN", "SELECT * FROM t", "INSERT INTO t VALUES(1)", "COMMIT")) {
          in.write(sql + "\n");
          in.flush();
          assertThat(out.readLine()).isEmpty();
          seen.add(locks.look());
        }

        assertThat(seen)
            .containsExactly(
                OpenTransactions.NONE,
                OpenTransactions.SOME,
                OpenTransactions.SOME,
                OpenTransactions.NONE);
      } finally {
        other.destroyForcibly().waitFor();
      }
    }
  }
}
