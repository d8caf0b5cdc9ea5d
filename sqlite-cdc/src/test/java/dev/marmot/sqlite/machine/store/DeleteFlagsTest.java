package dev.marmot.sqlite.machine.store;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.sql.SQLException;
import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** An FTS5 index that Marmot's SQLite and an older one write in turn. */
@Tag("ci")
final class DeleteFlagsTest {
  private static final String CHECK = "INSERT INTO ft(ft, rank) VALUES('integrity-check', 1)";

  @TempDir Path directory;

  private Pair withTriggers(String options, String setting) throws SQLException {
    String insert = "INSERT INTO ft(rowid, v) VALUES(new.rowid, new.v);";
    String delete = "INSERT INTO ft(ft, rowid, v) VALUES('delete', old.rowid, old.v);";
    return new Pair(
        directory,
        "CREATE TABLE d(id INTEGER PRIMARY KEY, v)",
        "CREATE VIRTUAL TABLE ft USING fts5(v, content=d, content_rowid=id, " + options + ")",
        "INSERT INTO ft(ft, rank) VALUES(" + setting + ")",
        "CREATE TRIGGER di AFTER INSERT ON d BEGIN " + insert + " END",
        "CREATE TRIGGER dd AFTER DELETE ON d BEGIN " + delete + " END",
        "CREATE TRIGGER du AFTER UPDATE ON d BEGIN " + delete + insert + " END");
  }

  @Test
  void indexOfTriggers_deletedByTheShell_termStaysDeleted() throws Exception {
    try (Pair pair = withTriggers("detail=full", "'crisismerge', 2")) {
      deleteTermThatCameBack(pair, "d");
    }
  }

  @Test
  void tableWrittenDirectly_deletedByTheShell_termStaysDeleted() throws Exception {
    try (Pair pair =
        new Pair(
            directory,
            "CREATE VIRTUAL TABLE ft USING fts5(v)",
            "INSERT INTO ft(ft, rank) VALUES('crisismerge', 2)")) {
      pair.a.store.sendDocuments(true);
      pair.b.store.sendDocuments(true);
      deleteTermThatCameBack(pair, "ft");
    }
  }

  /**
   * With {@code crisismerge} 2, the first 16 commits end in one segment. Marmot merges the next
   * two, and the shell merges that with its own. The last assertion needs an old shell to fail.
   */
  private static void deleteTermThatCameBack(Pair pair, String table) throws Exception {
    String insert = "INSERT INTO " + table + "(rowid, v) VALUES(%d, '%s');";
    pair.write(insert.formatted(1, "whale"));
    for (int id = 2; id <= 16; id++) {
      pair.write(insert.formatted(id, ("x" + id + " ").repeat(1000)));
    }
    pair.write(
        "UPDATE " + table + " SET v='fox' WHERE rowid=1",
        "UPDATE " + table + " SET v='whale' WHERE rowid=1");
    String entry = "SELECT count(*) FROM ft_data WHERE instr(hex(block), hex('whale')||'01%s02')";
    assertThat(pair.b.query(entry.formatted("02"))).as("entries without the flag").isEqualTo("0");
    assertThat(pair.b.query(entry.formatted("03"))).as("entries with it").isEqualTo("2");

    String found =
        Shell.run(
            pair.b.file,
            "DELETE FROM %s WHERE rowid=1; %s SELECT count(*) FROM ft('whale'); %s"
                .formatted(table, insert.formatted(17, "fox"), CHECK));

    assertThat(found).isEqualTo("0");
  }

  @ParameterizedTest
  @ValueSource(strings = {"prefix='1 2'", "detail=column", "detail=none", "D = 'No'"})
  void randomWrites_smallPages_indexStaysSound(String options) throws SQLException {
    try (Pair pair = withTriggers(options, "'pgsz', 64")) {
      writeAtRandom(pair);
    }
  }

  @Test
  void secureDelete_leavesNoTerm() throws SQLException {
    try (Pair pair = withTriggers("detail=full", "'secure-delete', 1")) {
      pair.write("INSERT INTO d VALUES(1, 'whale'), (2, 'fox')", "DELETE FROM d WHERE id=1");

      assertThat(pair.query("SELECT count(*) FROM ft_data WHERE instr(hex(block), hex('whale'))"))
          .isEqualTo("0");
    }
  }

  @Test
  void ordinaryTableNamedLikeAnIndex_isNotChanged() throws SQLException {
    try (Pair pair = withTriggers("detail=full", "'pgsz', 64")) {
      for (Replica replica : List.of(pair.a, pair.b)) {
        replica.run("CREATE TABLE d_data(id INTEGER PRIMARY KEY, block)");
        replica.reopen();
      }
      pair.together(
          "INSERT INTO d VALUES(1, 'whale')",
          "INSERT INTO d_data VALUES((1 << 37) + 1, x'0000000A02307801020204')");

      assertThat(pair.query("SELECT hex(block) FROM d_data")).isEqualTo("0000000A02307801020204");
    }
  }

  private static void writeAtRandom(Pair pair) throws SQLException {
    Random random = new Random(1);
    List<String> words = List.of("red", "reed", "fox", "foxglove", "whale", "n".repeat(100));
    for (int i = 0; i < 100; i++) {
      long id = (random.nextInt(30) - 5L) << (8 * random.nextInt(8));
      String text =
          Stream.generate(() -> words.get(random.nextInt(words.size())))
              .limit(1 << random.nextInt(10))
              .collect(Collectors.joining(" "));
      pair.write(
          List.of(
                  "INSERT OR IGNORE INTO d VALUES(" + id + ", '" + text + "')",
                  "INSERT OR IGNORE INTO d VALUES(" + i + ", '" + text + "')",
                  "UPDATE d SET v='" + text + "' WHERE id%3=" + id % 3,
                  "DELETE FROM d WHERE id%7=" + id % 7)
              .get(random.nextInt(4)));
      pair.b.run(CHECK);
    }
    for (String word : words) {
      assertThat(pair.query("SELECT rowid FROM ft('" + word + "')")).isNotEmpty();
    }
  }
}
