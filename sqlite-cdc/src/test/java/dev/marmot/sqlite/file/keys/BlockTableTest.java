package dev.marmot.sqlite.file.keys;

import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.file.keys.BlockTable.Counter;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class BlockTableTest {
  @ParameterizedTest
  @ValueSource(strings = {"", "-1", "-1,-1", "-2", "0", "7,-1", "3000"})
  void enter_leavesOneCounterBeforeTheBlock_whateverTheApplicationStored(String stored)
      throws SQLException {
    try (Connection db = DriverManager.getConnection("jdbc:sqlite::memory:")) {
      Statements.execute(db, "CREATE TABLE t(id INTEGER PRIMARY KEY AUTOINCREMENT)");
      Statements.execute(
          db, "INSERT INTO sqlite_sequence SELECT 't',value FROM json_each('[" + stored + "]')");
      BlockTable.create(db);
      try (BlockTable blocks = new BlockTable(db)) {
        blocks.enter(
            new Block(1, "t", new BlockRule(9000, 3001, 3000, 1000, 3), 3001, 4000, 0),
            blocks.counters().getOrDefault("t", Counter.NONE));
      }

      assertThat(Statements.number(db, "SELECT count(*) FROM sqlite_sequence WHERE name='t'"))
          .isEqualTo(1);
      assertThat(Statements.number(db, "INSERT INTO t DEFAULT VALUES RETURNING id"))
          .isEqualTo(3001);
    }
  }
}
