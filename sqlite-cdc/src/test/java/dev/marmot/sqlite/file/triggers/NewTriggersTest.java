package dev.marmot.sqlite.file.triggers;

import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.schema.SchemaReader;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class NewTriggersTest {
  @TempDir Path directory;

  @Test
  void hooksOfManyTables_fireInAConnectionThatWasOpenBefore() throws SQLException {
    String url = "jdbc:sqlite:" + directory.resolve("many.db");
    try (Connection application = DriverManager.getConnection(url);
        Connection marmot = DriverManager.getConnection(url)) {
      Statements.execute(application, "PRAGMA synchronous=OFF");
      for (int i = 0; i < NewTriggers.MANY; i++) {
        Statements.execute(application, "CREATE TABLE [T " + i + "](a UNIQUE)");
      }
      Hooks hooks = new Hooks(new SchemaReader());
      assertThat(hooks.install(marmot, false, 0).hooked()).hasSize(NewTriggers.MANY);

      Statements.execute(application, "INSERT INTO [T 7] VALUES(1)");

      assertThat(Statements.number(marmot, "SELECT abs(tbl) FROM __marmot_change_log"))
          .isEqualTo(Hooks.numbers(marmot).get("t 7"));
      assertThat(Hooks.numbers(marmot).values()).doesNotHaveDuplicates();
      assertThat(hooks.install(marmot, true, 0).changed()).isFalse();
      assertThat(Statements.text(application, "PRAGMA integrity_check")).hasValue("ok");
    }
  }
}
