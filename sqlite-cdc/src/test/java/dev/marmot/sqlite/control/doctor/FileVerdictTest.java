package dev.marmot.sqlite.control.doctor;

import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.sqlite.schema.TablePatterns;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class FileVerdictTest {
  private static final String KEY = "id INTEGER PRIMARY KEY AUTOINCREMENT";

  @TempDir Path directory;

  private Report report(String script) throws SQLException {
    Path file = directory.resolve("app.db");
    try (Connection connection = DriverManager.getConnection("jdbc:sqlite:" + file);
        Statement statement = connection.createStatement()) {
      statement.executeUpdate("BEGIN;" + script + ";COMMIT");
    }
    return new Doctor(TablePatterns.NONE, true).examine(file);
  }

  private FileVerdict verdict(String script) throws SQLException {
    return FileVerdict.of("app.db", report(script));
  }

  private static String many(String template) {
    return IntStream.range(10, 40).mapToObj(template::formatted).collect(Collectors.joining(";"));
  }

  @Test
  void randomKeys_allowSeveralWriters() throws SQLException {
    FileVerdict verdict = verdict("CREATE TABLE t(k TEXT PRIMARY KEY, phone_number INT UNIQUE)");

    assertThat(verdict.singleWriter()).isFalse();
    assertThat(verdict.lines())
        .startsWith(
            "app.db: can be replicated (1 table replicates)",
            "Writers: several nodes (--writers all), if they write different rows and different UNIQUE values"
                + " (table t); otherwise set --writers primary.");
  }

  @Test
  void onePrimary_getsNoAdviceAboutConcurrentWriters() throws SQLException {
    Report report =
        report(
            "CREATE TABLE invoice(k TEXT PRIMARY KEY, view_count INT); CREATE TABLE line(invoice TEXT REFERENCES invoice, lineNo INT, PRIMARY KEY(invoice, lineNo))");
    assertThat(FileVerdict.of("app.db", report).lines().toString())
        .contains("concurrent inserts", "chooses its keys");
    assertThat(FileVerdict.of("app.db", report, true).lines().toString())
        .contains("--writers primary", "busy timeout")
        .doesNotContain("concurrent", "chooses its keys", "counters");
  }

  @Test
  void integerKeys_thatAreInheritedOrRandom_allowSeveralWriters() throws SQLException {
    FileVerdict verdict =
        verdict(
            "CREATE TABLE page(%s); CREATE TABLE home(page_id INTEGER PRIMARY KEY REFERENCES page);"
                    .formatted(KEY)
                + "CREATE TABLE r(id INTEGER PRIMARY KEY); INSERT INTO r VALUES(9223372036854775807)");

    assertThat(verdict.singleWriter()).isFalse();
  }

  @Test
  void numberedRows_amongManyUniqueColumns_areNamedFirst() throws SQLException {
    FileVerdict verdict =
        verdict(
            many("CREATE TABLE a%d(" + KEY + ", user_id INT, name TEXT, UNIQUE(user_id, name))")
                + ";CREATE TABLE issue(%s, repo_id INT, `index` INT, UNIQUE(repo_id, `index`))"
                    .formatted(KEY)
                + ";CREATE TABLE line(invoice TEXT, lineNo INT, PRIMARY KEY(invoice, lineNo))"
                + ";CREATE TABLE page(%s, path TEXT UNIQUE, numchild INT)".formatted(KEY));

    assertThat(verdict.singleWriter()).isTrue();

    assertThat(verdict.lines().subList(1, 3))
        .containsExactly(
            "Writers: ONE NODE ONLY; set --writers primary. With several writing nodes:",
            "  tables issue, line, page: concurrent inserts can take the same next number; a row is"
                + " lost");
  }

  @Test
  void toolThatInspectsTheSchema_getsTheFilterOfTheManual() throws SQLException, IOException {
    FileVerdict verdict =
        verdict(
            "CREATE TABLE alembic_version(version_num TEXT PRIMARY KEY);"
                + "CREATE TABLE ar_internal_metadata(key TEXT PRIMARY KEY);"
                + "CREATE TABLE __drizzle_migrations(id SERIAL PRIMARY KEY);"
                + "CREATE TABLE nodes(k TEXT PRIMARY KEY)");

    assertThat(verdict.lines()).filteredOn(line -> line.startsWith("Warning, ")).hasSize(3);
    assertFilter(verdict, "include_name=", "reference/sqlite.md");
    assertFilter(verdict, "ActiveRecord::", "guides/frameworks.md");
    assertFilter(verdict, "tablesFilter:", "guides/frameworks.md");
  }

  private static void assertFilter(FileVerdict verdict, String start, String page)
      throws IOException {
    String line = verdict.lines().stream().filter(l -> l.contains(start)).findAny().orElseThrow();
    assertThat(Files.readString(Path.of("..", "docs", page)))
        .contains(line.substring(line.indexOf(start)));
  }

  @Test
  void findingsOfOneKind_areGrouped() throws SQLException {
    Report report = report(many("CREATE VIRTUAL TABLE t%d USING fts5(a)"));

    assertThat(FileVerdict.of("app.db", report).lines().get(2))
        .startsWith("  tables t10, t11, t12, t13 and 26 more: concurrent inserts get the same");
    assertThat(FindingGroup.of(report.findings()).get(0).lines())
        .singleElement()
        .asString()
        .startsWith("tables t10, t11, ")
        .contains("t38, t39: its rows replicate by rowid");
  }

  @Test
  void manyKindsOfFinding_fitTenLines_andTheRestIsCounted() throws SQLException {
    FileVerdict verdict =
        verdict(
            "CREATE TABLE t(id INTEGER PRIMARY KEY, n, seq INT UNIQUE);"
                + "CREATE TRIGGER c AFTER INSERT ON t BEGIN UPDATE t SET n=n+1; END;"
                + "CREATE TABLE auto(%s, p REFERENCES t); INSERT INTO auto VALUES(1,7);"
                    .formatted(KEY)
                + "CREATE TABLE hidden(rowid, _rowid_, oid); CREATE TABLE __marmot_mine(a);"
                + "CREATE TABLE nulls(k TEXT PRIMARY KEY); INSERT INTO nulls VALUES(NULL);"
                + "CREATE VIRTUAL TABLE ft USING fts5(v, content='')");

    assertThat(verdict.lines()).hasSize(FileVerdict.MOST_LINES);
    assertThat(verdict.lines().get(0)).startsWith("app.db: CANNOT BE REPLICATED AS IT IS");
    assertThat(verdict.lines().get(1)).startsWith("Problem, table ");
    assertThat(verdict.lines()).anyMatch(line -> line.startsWith("Set in the application: "));
    assertThat(verdict.lines()).filteredOn(line -> line.startsWith("  table t: ")).hasSize(2);
    assertThat(verdict.lines().get(9)).endsWith("and 1 more problems or warnings.");
  }
}
