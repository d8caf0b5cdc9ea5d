package dev.marmot.node.embed;

import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.node.config.LocalPorts;
import dev.marmot.proto.v1.ConflictEntry;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** An update that loses before it is sent has left its node by the time that it is confirmed. */
@Tag("ci")
class LosingWritesTest {
  private static final Duration SOON = Duration.ofSeconds(60);

  private final List<Marmot> nodes = new ArrayList<>();
  private String cluster = "";

  @TempDir Path directory;

  @AfterEach
  void close() {
    nodes.forEach(Marmot::close);
  }

  @Test
  void barrier_position_andStop_waitForTheConflictLog() throws Exception {
    cluster = LocalPorts.choose(3).bootstrap(3);
    for (int id = 1; id <= 3; id++) {
      sql(id, "CREATE TABLE t(id INTEGER PRIMARY KEY, v)");
      nodes.add(open(id));
    }
    for (Marmot node : nodes) {
      node.awaitReady(SOON);
    }
    sql(1, "INSERT INTO t(id) VALUES(1),(2),(3),(4)");
    nodes.get(0).barrier(SOON);

    loseOnThird(1).barrier(SOON);
    assertThat(holders(1)).containsExactly(1, 2);

    var unused = loseOnThird(2);
    nodes.get(1).barrier(SOON);
    assertThat(holders(2)).contains(2);

    assertThat(loseOnThird(3).position()).isPositive();
    assertThat(holders(3)).isNotEmpty();

    loseOnThird(4).close();
    assertThat(holders(4)).isNotEmpty();
  }

  /** Node 3 is stopped while it updates a row that node 1 deletes; returns it restarted. */
  private Marmot loseOnThird(int row) throws Exception {
    nodes.get(2).close();
    sql(1, "DELETE FROM t WHERE id=" + row);
    assertThat(nodes.get(0).position()).isPositive();
    sql(3, "UPDATE t SET v='lost %1$d' WHERE id=%1$d".formatted(row));
    nodes.set(2, open(3));
    nodes.get(2).awaitReady(SOON);
    return nodes.get(2);
  }

  /** Which of the other nodes have that update in their conflict log. */
  private List<Integer> holders(int row) {
    return List.of(1, 2).stream()
        .filter(
            id ->
                nodes
                    .get(id - 1)
                    .conflicts(0)
                    .map(ConflictEntry::toString)
                    .anyMatch(entry -> entry.contains("lost " + row)))
        .toList();
  }

  private Marmot open(int id) {
    return Marmot.open(
        Map.of(
            "node-id",
            String.valueOf(id),
            "db-path",
            directory.resolve(id + ".db").toString(),
            "bootstrap",
            cluster,
            "insecure",
            "true"));
  }

  private void sql(int id, String sql) throws SQLException {
    try (Connection connection =
            DriverManager.getConnection(
                "jdbc:sqlite:" + directory.resolve(id + ".db") + "?busy_timeout=30000");
        Statement statement = connection.createStatement()) {
      statement.execute(sql);
    }
  }
}
