package dev.marmot.sqlite.mirror.storage;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.marmot.sqlite.file.db.Statements;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class MirrorCompactionTest {
  @TempDir Path directory;

  @ParameterizedTest
  @ValueSource(
      strings = {
        "VACUUM", // keeps the largest rowid of this table
        "DELETE FROM keyless WHERE rowid=2",
        "DELETE FROM named WHERE name='b'",
        "DROP TABLE named"
      })
  void copyWithOtherRowsOrRowids_isRefused(String harm) throws SQLException {
    Path compact = directory.resolve("compact.db");
    try (Connection mirror = DriverManager.getConnection("jdbc:sqlite::memory:")) {
      Statements.execute(mirror, "CREATE TABLE keyless(a)");
      Statements.execute(mirror, "INSERT INTO keyless(rowid) VALUES(-1), (2), (3)");
      Statements.execute(mirror, "CREATE TABLE named(name PRIMARY KEY) WITHOUT ROWID");
      Statements.execute(mirror, "INSERT INTO named VALUES('a'), ('b')");
      Statements.execute(mirror, "VACUUM INTO '" + compact + "'");
      try (Connection copy = OrderedCopy.connect(compact)) {
        MirrorCompaction.check(copy, mirror);

        Statements.execute(copy, harm);

        assertThatThrownBy(() -> MirrorCompaction.check(copy, mirror))
            .hasMessage("its compact copy has other rows or rowids");
      }
    }
  }
}
