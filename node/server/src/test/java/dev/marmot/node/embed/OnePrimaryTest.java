package dev.marmot.node.embed;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.marmot.node.config.LocalPorts;
import dev.marmot.proto.v1.ConflictEntry;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Three nodes with a primary, on real Raft, through the Java API. */
@Tag("ci")
class OnePrimaryTest {
  private static final Duration SOON = Duration.ofSeconds(60);

  private String cluster = "";
  private final Map<Integer, Marmot> nodes = new TreeMap<>();

  @TempDir Path directory;

  @AfterEach
  void close() {
    nodes.values().forEach(Marmot::close);
  }

  private void open(int id) {
    nodes.put(
        id,
        Marmot.open(
            Map.of(
                "node-id",
                String.valueOf(id),
                "db-path",
                directory.resolve(id + ".db").toString(),
                "bootstrap",
                cluster,
                "shards",
                "1",
                "insecure",
                "true",
                "writers",
                "Primary",
                "candidate",
                List.of("eligible", "preferred", "never").get(id - 1))));
  }

  private Marmot node(int id) {
    return Objects.requireNonNull(nodes.get(id));
  }

  private String sql(int id, String sql) throws SQLException {
    try (Connection connection =
            DriverManager.getConnection(
                "jdbc:sqlite:" + directory.resolve(id + ".db") + "?busy_timeout=30000");
        Statement statement = connection.createStatement()) {
      if (!statement.execute(sql)) {
        return "";
      }
      try (ResultSet rows = statement.getResultSet()) {
        return rows.next() ? rows.getString(1) : "";
      }
    }
  }

  private void insert(int id, String name) throws SQLException {
    sql(id, "INSERT INTO users(name) VALUES('" + name + "')");
  }

  private static void await(BooleanSupplier condition) throws InterruptedException {
    long deadline = System.nanoTime() + SOON.toNanos();
    while (!condition.getAsBoolean()) {
      assertThat(System.nanoTime() - deadline).isNegative();
      Thread.sleep(20); // the API has no callback for the role
    }
  }

  @Test
  void election_handover_andFailover_keepOneHistory() throws Exception {
    cluster = LocalPorts.choose(3).bootstrap(3);
    for (int id = 1; id <= 3; id++) {
      sql(id, "CREATE TABLE users(id INTEGER PRIMARY KEY AUTOINCREMENT, name)");
      open(id);
    }
    await(() -> node(1).isPrimary() || node(2).isPrimary());
    await(() -> node(3).status().getPrimary().getTerm() > 0); // a majority need not include it
    node(3).movePrimary(2);
    insert(2, "ann");
    assertThatThrownBy(() -> insert(1, "x"))
        .hasMessageContaining("node 1 is a standby; write on the primary, node 2");
    assertThatThrownBy(() -> node(1).movePrimary(3)).hasMessageContaining("--candidate never");

    insert(2, "bob");
    node(2).close();
    await(node(1)::isPrimary);
    assertThatThrownBy(() -> insert(2, "x")).hasMessageContaining("write on the primary, node 1");

    node(1).close(); // nobody can take over yet
    assertThatThrownBy(() -> insert(1, "x")).hasMessageContaining("node 1 has stopped");
    sql(1, "DROP TRIGGER __marmot_standby"); // as after a power loss
    insert(1, "unsent");
    open(2);
    await(node(2)::isPrimary);
    insert(2, "cy");
    open(1);
    await(() -> node(1).status().getPrimary().getRolledBackRows() == 1);
    node(1).awaitReady(SOON);
    node(1).barrier(SOON);

    for (int id = 1; id <= 3; id++) {
      assertThat(sql(id, "SELECT group_concat(id || name) FROM users")).isEqualTo("1ann,2bob,3cy");
    }
    assertThat(node(1).conflicts(0).map(ConflictEntry::getReason)).containsExactly("ROLLED_BACK");
    assertThat(node(1).status().getWarningsList()).anyMatch(text -> text.contains("rolled back"));
    assertThatThrownBy(node(1)::position).hasMessageContaining("cannot confirm the commits");
    assertThat(node(2).isPrimary()).isTrue();
  }
}
