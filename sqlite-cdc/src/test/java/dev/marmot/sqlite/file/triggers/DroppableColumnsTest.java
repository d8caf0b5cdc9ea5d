package dev.marmot.sqlite.file.triggers;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.sql.SQLException;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The application drops a UNIQUE index and its column before Marmot has replaced the triggers. */
@Tag("ci")
class DroppableColumnsTest {
  @TempDir Path directory;

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          t   | (id INTEGER PRIMARY KEY, e, v)                     | (e)
          t   | (id INTEGER PRIMARY KEY, e, v)                     | (v, e COLLATE NOCASE)
          t   | (id INTEGER PRIMARY KEY, e, v)                     | (lower(e))
          t   | (id INTEGER PRIMARY KEY, e, v)                     | (v) WHERE "t"."e" IS NOT NULL
          t   | (id, e, v)                                         | (e) WHERE e > ''
          t   | (id, e, v, w DEFAULT 0, PRIMARY KEY(w, id)) WITHOUT ROWID | (e)
          new | (id INTEGER PRIMARY KEY, e, v)                     | (e) WHERE e > ''
          old | (id INTEGER PRIMARY KEY, e, v)                     | (e) WHERE e > ''
          """)
  void displacedRowsAreLogged_andTheColumnCanBeDropped(String table, String columns, String index)
      throws SQLException {
    String schema =
        "CREATE TABLE %1$s%2$s; CREATE UNIQUE INDEX i ON %1$s%3$s; INSERT INTO %1$s(id,e,v) VALUES(1,'a',7),(2,'b',8)"
            .formatted(table, columns, index);
    try (TestFile test = TestFile.hooked(directory.resolve("t.db"), schema)) {
      assertThat(keys(test, "INSERT OR IGNORE INTO %s(id,e,v) VALUES(3,'a',7)", table)).isEmpty();
      assertThat(keys(test, "REPLACE INTO %s(id,e,v) VALUES(3,'a',7)", table))
          .containsExactlyInAnyOrder("1", "3");
      assertThat(keys(test, "UPDATE OR REPLACE %s SET e='a', v=7 WHERE id=2", table))
          .containsExactlyInAnyOrder("2", "3");

      // With the driver's SQLite; the sqlite3 tool, which may be older, then writes.
      test.execute("DROP INDEX i");
      test.execute("ALTER TABLE " + table + " DROP COLUMN e");

      assertThat(keys(test, "UPDATE %s SET v=9", table)).containsExactly("2");
      assertThat(keys(test, "REPLACE INTO %s(id,v) VALUES(3,9)", table)).containsExactly("3");
      assertThat(test.app("ALTER TABLE " + table + " RENAME TO r; SELECT id FROM r ORDER BY id"))
          .isEqualTo("2\n3");
    }
  }

  private static List<String> keys(TestFile test, String sql, String table) throws SQLException {
    return test.logOf(sql.formatted(table)).stream()
        .map(logged -> logged.substring(logged.length() - 1))
        .distinct()
        .toList();
  }
}
