package dev.marmot.node.replication;

import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.sqlite.CapturedChanges;
import dev.marmot.sqlite.Conflict;
import dev.marmot.sqlite.Conflict.Reason;
import dev.marmot.sqlite.LoggedConflict;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Under the rule overwrite, EQUAL reports each lost increment, but no update that changes nothing.
 */
class EqualWritesTest {
  private final List<Side> sides = new ArrayList<>();

  @BeforeEach
  void open(@TempDir Path directory) throws SQLException {
    for (int node = 1; node <= 3; node++) {
      sides.add(Side.open(directory, node, "CREATE TABLE t(id INTEGER PRIMARY KEY, v)"));
    }
    Side.declare("overwrite t", sides);
    concurrently(1, "INSERT INTO t VALUES(1,10)");
  }

  @AfterEach
  void close() throws SQLException {
    for (Side side : sides) {
      side.close();
    }
  }

  private void concurrently(int nodes, String sql) throws SQLException {
    List<CapturedChanges> captured = new ArrayList<>();
    for (Side side : sides.subList(0, nodes)) {
      side.run(sql);
      captured.add(side.capture());
    }
    for (int i = 0; i < nodes; i++) {
      for (Side side : sides) {
        side.apply(sides.get(i), captured.get(i));
      }
    }
  }

  /** Of all nodes together, as they exchange them. */
  private void assertEqualEntries(int count) {
    List<Conflict> all =
        sides.stream()
            .flatMap(side -> side.conflicts().stream())
            .map(LoggedConflict::conflict)
            .toList();
    assertThat(all).allMatch(it -> it.reason() == Reason.EQUAL);
    assertThat(all.stream().map(Conflict::position).distinct()).hasSize(count);
  }

  @Test
  void rowRewrittenUnchangedAgainAndAgain_isNotLogged() throws SQLException {
    for (int round = 0; round < 10; round++) {
      concurrently(3, "UPDATE t SET v=v");
    }
    assertEqualEntries(0);

    concurrently(2, "UPDATE t SET v=v-1");
    assertEqualEntries(1);
  }

  @Test
  void eachLostDecrement_isLogged_alsoWhenTheValueRecurs() throws SQLException {
    concurrently(3, "UPDATE t SET v=v-1");
    assertEqualEntries(2);

    concurrently(1, "UPDATE t SET v=10");
    concurrently(3, "UPDATE t SET v=v-1");
    assertEqualEntries(4);
  }

  @Test
  void decrementCapturedAfterTheEqualOnesArrived_isLogged() throws SQLException {
    Side late = sides.get(2);
    late.run("UPDATE t SET v=v-1");
    concurrently(2, "UPDATE t SET v=v-1");
    CapturedChanges changes = late.capture();

    sides.forEach(side -> side.apply(late, changes));

    assertEqualEntries(2);
  }
}
