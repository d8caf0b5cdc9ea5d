package dev.marmot.sqlite.machine.store;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** Marmot's tables in a file are those of docs/reference/formats.md. */
final class FormatsTest extends WithReplicas {
  private static final Pattern LISTED = Pattern.compile("(?m)^\\| `(__marmot_\\w+)` \\|");

  @Test
  void tablesInTheFile_areListed() throws IOException, SQLException {
    Replica replica = open(1, "CREATE TABLE t(k PRIMARY KEY, v UNIQUE)");
    List<String> tables = new ArrayList<>();
    try (Statement statement = replica.application().createStatement();
        ResultSet names =
            statement.executeQuery(
                "SELECT name FROM sqlite_schema WHERE type='table' AND name GLOB '__marmot_*'")) {
      while (names.next()) {
        tables.add(names.getString(1));
      }
    }
    String page = Files.readString(Path.of("..", "docs", "reference", "formats.md"));
    assertThat(LISTED.matcher(page).results().map(name -> name.group(1)))
        .containsExactlyInAnyOrderElementsOf(tables);
  }
}
