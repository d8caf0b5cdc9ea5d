package dev.marmot.node.control.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.marmot.sqlite.file.db.Statements;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Removes running nodes with {@code --db-path}, in this process. */
@Tag("ci")
class RemoveCommandTest extends WithNodes {
  private static final String LARGE = "INSERT INTO log VALUES(zeroblob(9000000))";

  private void start(String writers, String... files) throws Exception {
    for (String file : files) {
      write(file, "CREATE TABLE log(line)");
    }
    start(Map.of("writers", writers, "shards", "1"), files);
  }

  private long rows(String file) throws SQLException {
    try (Connection connection = connect(file)) {
      return Statements.number(connection, "SELECT count(*) FROM log");
    }
  }

  @Test
  void noCommitDuringTheRemovalIsLost() throws Exception {
    start("all", "1", "2");

    AtomicBoolean ended = new AtomicBoolean();
    CompletableFuture<Long> commits = CompletableFuture.supplyAsync(() -> insertUntil(ended));
    await().atMost(SOON).until(() -> rows("1") > 0);
    String said = marmot(1, "remove --node 2");
    ended.set(true);

    assertThat(said.strip()).isEqualTo("0 n2 is no longer a member");
    assertThat(rows("1")).isEqualTo(commits.join());
    nodes.get(1).close();
    assertThatThrownBy(() -> write("2", "INSERT INTO log VALUES(1)"))
        .hasMessageContaining("cannot write");
    assertThat(marmot(0, "cleanup --db-path DIR/2")).startsWith("0");
    write("2", "INSERT INTO log VALUES(1)");
  }

  /** Returns the number of commits. */
  private long insertUntil(AtomicBoolean ended) {
    long commits = 0;
    while (!ended.get()) {
      try {
        write("2", "INSERT INTO log VALUES('order')");
        commits++;
      } catch (SQLException e) {
        assertThat(e.getMessage()).contains("cannot write: Marmot node 2");
      }
    }
    return commits;
  }

  @Test
  void primaryWithALargeRow_handsItOver() throws Exception {
    start("primary", "1", "2");
    succeed(1, "primary move 2");
    write("2", LARGE);

    assertThat(marmot(1, "remove --node 2").strip())
        .startsWith("0")
        .endsWith("n2 is no longer a member");
    assertThat(rows("1")).isOne();
  }
}
