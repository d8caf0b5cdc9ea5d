package dev.marmot.sqlite.machine.store;

import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.schema.DatabaseSchema;
import dev.marmot.sqlite.schema.SchemaReader;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.Map;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class UnsupportedWritesTest {
  @ParameterizedTest
  @ValueSource(ints = {0, 70_000, 2 << 20, 5 << 20})
  void changeOfTheLastByte_isNoticed(int bytes, @TempDir Path directory) throws SQLException {
    String url = "jdbc:sqlite:" + directory.resolve("app.db");
    try (Connection application = DriverManager.getConnection(url);
        Connection own = DriverManager.getConnection(url)) {
      Statements.execute(application, "CREATE TABLE keyless(rowid, _rowid_, oid, v)");
      Statements.execute(
          application, "INSERT INTO keyless(v) VALUES(NULL),(zeroblob(%d)||'a')".formatted(bytes));
      DatabaseSchema schema = new SchemaReader().read(own);
      UnsupportedWrites writes = new UnsupportedWrites();
      Map<String, Long> before = writes.look(own, schema);

      Statements.execute(application, "CREATE TABLE other(x)");
      assertThat(writes.look(own, schema)).containsOnlyKeys("keyless").isEqualTo(before);
      Statements.execute(
          application, "UPDATE keyless SET v=zeroblob(%d)||'b' WHERE v NOT NULL".formatted(bytes));
      assertThat(writes.look(own, schema)).isNotEqualTo(before);
    }
  }
}
