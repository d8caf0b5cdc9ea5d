package dev.marmot.sqlite.machine.store;

import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.sqlite.file.bookkeeping.StoreOptions;
import dev.marmot.sqlite.schema.TablePatterns;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The tables in the status. */
class TableListTest {
  @Test
  void tables_sayWhyOneIsNotReplicated_andOmitExcludedOnes(@TempDir Path directory)
      throws SQLException {
    Path file = directory.resolve("app.db");
    try (Connection connection = DriverManager.getConnection("jdbc:sqlite:" + file);
        Statement statement = connection.createStatement()) {
      statement.executeUpdate(
          "CREATE TABLE notes(id INTEGER PRIMARY KEY); CREATE TABLE cache(id INTEGER PRIMARY KEY);"
              + " CREATE VIRTUAL TABLE found USING fts5(body, content='');"
              + " CREATE VIRTUAL TABLE own USING fts5(body)");
    }
    StoreOptions options =
        StoreOptions.defaults("n1").withExcluded(TablePatterns.of(List.of("cache")));
    try (SqliteReplicaStore store = SqliteReplicaStore.open(file, options)) {
      SortedMap<String, Optional<String>> tables = store.schema().tables();

      assertThat(tables.keySet()).containsExactly("found", "notes", "own");
      assertThat(tables.get("own")).isEmpty();
      assertThat(tables.get("notes")).isEmpty();
      assertThat(tables.get("found")).get().asString().contains("stores no content");
    }
  }
}
