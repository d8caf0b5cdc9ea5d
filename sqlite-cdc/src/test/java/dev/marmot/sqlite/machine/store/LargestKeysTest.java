package dev.marmot.sqlite.machine.store;

import static org.assertj.core.api.Assertions.assertThat;

import java.sql.SQLException;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** What the projection of key growth reads. */
final class LargestKeysTest extends WithReplicas {
  @Test
  void fileWithoutSequences_hasNone() throws SQLException {
    assertThat(open(1, "CREATE TABLE t(k TEXT PRIMARY KEY)").store.schema().sequences()).isEmpty();
  }

  @Test
  void firstRowOfATable_counts_andRowsOfOtherNamesDoNot() throws SQLException {
    Replica a = open(1, "CREATE TABLE t(id INTEGER PRIMARY KEY AUTOINCREMENT)");
    a.run("INSERT INTO sqlite_sequence(rowid,name,seq) VALUES(7,'t',6),(-1,'t',18),(9,'t',99)");
    a.run("INSERT INTO sqlite_sequence VALUES('gone',500)");
    assertThat(a.store.schema().sequences()).isEqualTo(Map.of("t", 18L));
  }
}
