package dev.marmot.sqlite.file.bookkeeping;

import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.schema.SchemaReader;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Reading the change log. */
class ChangeLogTest {
  @Test
  void tailWithin_leavesOutOnlyIntegersOutsideTheRange() throws SQLException {
    try (Connection db = DriverManager.getConnection("jdbc:sqlite::memory:")) {

      Statements.execute(
          db, "CREATE TABLE __marmot_change_log(seq INTEGER PRIMARY KEY, mark, tbl DEFAULT 1, k0)");
      Statements.execute(
          db, "INSERT INTO __marmot_change_log(k0) VALUES(5),(4),(5),(7),(8),(6.0),('6'),(x'06')");
      List<Long> found = new ArrayList<>();
      try (ChangeLog log = ChangeLog.open(db, new SchemaReader().read(db))) {
        log.tailWithin(1, 5, 7, (seq, table, row) -> found.add(seq));
      }

      assertThat(found).containsExactly(3L, 4L, 6L, 7L, 8L);
    }
  }
}
