package dev.marmot.sqlite.migration.capture;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * What migration tools do, recorded from them: each migration is told as exactly one schema change,
 * with exactly the rows that it changed.
 */
class MigrationToolsTest {
  private static final String EXPECTED = "--> ";
  private static final String WAITS = "--> waits";

  @TempDir Path directory;

  @ParameterizedTest
  @ValueSource(strings = {"django", "alembic", "drizzle"})
  void migrations_areToldWithTheirRows(String tool) throws Exception {
    List<List<String>> migrations = read(tool);
    assertThat(migrations).hasSizeGreaterThan(3);
    String[] begin = migrations.get(0).stream().skip(1).toArray(String[]::new);
    try (WatchedFile file = new WatchedFile(directory, begin)) {
      for (List<String> migration : migrations.subList(1, migrations.size())) {
        run(file, migration);
      }
    }
  }

  private static void run(WatchedFile file, List<String> migration) throws SQLException {
    List<String> expected = new ArrayList<>();
    for (String line : migration) {
      if (line.equals(WAITS)) {
        assertThat(file.looksSettledAfter(WatchedFile.GAP)).as(migration.get(0)).isFalse();
        assertThat(file.looksSettledAfter(WatchedFile.GAP)).as(migration.get(0)).isFalse();
      } else if (line.startsWith(EXPECTED)) {
        expected.add(line.substring(EXPECTED.length()));
      } else if (!line.startsWith("--")) {
        file.run(line);
      }
    }
    assertThat(file.settle()).as(migration.get(0)).containsExactlyElementsOf(expected);
  }

  /** Migrations, each with its title first; a statement is a line. */
  private static List<List<String>> read(String tool) throws IOException {
    try (InputStream in =
        Objects.requireNonNull(
            MigrationToolsTest.class.getResourceAsStream("/migrations/" + tool + ".sql"))) {
      List<List<String>> migrations = new ArrayList<>();
      String text = new String(in.readAllBytes(), StandardCharsets.UTF_8);
      for (String part : text.substring(text.indexOf("-- begin")).split("\n\n", -1)) {
        migrations.add(part.lines().toList());
      }
      return migrations;
    }
  }
}
