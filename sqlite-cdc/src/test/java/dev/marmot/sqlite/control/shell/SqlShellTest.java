package dev.marmot.sqlite.control.shell;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Scripts and results are written as Latin-1 here, so that each character is one byte. */
class SqlShellTest implements SqlShell.RowOutput {
  @TempDir private Path directory;

  private final List<String> rows = new ArrayList<>();

  @Override
  public void row(List<byte[]> values) {
    rows.add(
        values.stream()
            .map(value -> new String(value, StandardCharsets.ISO_8859_1))
            .collect(Collectors.joining("|")));
  }

  @Override
  public void flush() {}

  private static InputStream bytes(String script) {
    return new ByteArrayInputStream(script.getBytes(StandardCharsets.ISO_8859_1));
  }

  private SqlShell open() throws IOException, SQLException {
    return SqlShell.open(Files.createTempFile(directory, "a ?%#", ".db"), this);
  }

  private List<String> run(String script) throws IOException, SQLException {
    rows.clear();
    try (SqlShell shell = open()) {
      shell.run(bytes(script), "the script");
    }
    return rows;
  }

  @Test
  void everyStatement_runs() throws Exception {
    assertThat(run("SELECT 1; SELECT 2; -- it's\nSELECT 3;; /* ; **/ SELECT 4 -- ;\n-5;SELECT 6/2"))
        .containsExactly("1", "2", "3", "-1", "3");
    assertThat(run("-- nothing\n/*/ at all; */ ;")).isEmpty();
  }

  @Test
  void semicolon_inQuotes_endsNothing() throws Exception {
    assertThat(run("SELECT 'a;\nb'';--' AS [;'], 1 AS \";\", 2 AS `;`;SELECT 3"))
        .containsExactly("a;\nb';--|1|2", "3");
  }

  @Test
  void trigger_endsAtItsOwnEnd() throws Exception {
    String script =
        """
        CREATE TABLE t(v); CREATE TABLE trigger_log(v);
        \u00EF\u00BB\u00BFcreate /* a */ temporary trigger g AFTER INSERT ON t BEGIN
          INSERT INTO trigger_log SELECT CASE WHEN new.v THEN 'yes' END;
          INSERT INTO trigger_log VALUES('; END;'); -- last
        end; INSERT INTO t VALUES(1); SELECT * FROM trigger_log; BEGIN; END; SELECT 2""";
    assertThat(run(script)).containsExactly("yes", "; END;", "2");
  }

  @Test
  void literals_keepTheirBytes() throws Exception {
    assertThat(
            run(
                "CREATE TABLE t(v);\r\nINSERT INTO t VALUES('caf\u00E9\r\n\r');\r\nSELECT hex(v), typeof(v), v FROM t;"))
        .containsExactly("636166E90D0A0D|text|caf\u00E9\r\n\r");
  }

  @Test
  void values_keepTheirForm() throws Exception {
    assertThat(run("PRAGMA encoding='UTF-16'; SELECT NULL, '', 'a', -7, 1e10, x'00ff', x''"))
        .containsExactly("||a|-7|1.0E10|x'00ff'|x''");
  }

  @Test
  void error_namesItsLine_andStopsTheScript() {
    assertThatThrownBy(() -> run("SELECT 1;\n-- a\n\nSELECT\nnope; SELECT 2;"))
        .hasMessageContaining("line 4 of the script: no such column: nope");
    assertThat(rows).containsExactly("1");
    assertThatThrownBy(() -> run("CREATE TABLE t(v NOT NULL);\nINSERT INTO t VALUES(NULL)"))
        .hasMessageContaining("line 2 of the script: NOT NULL constraint failed: t.v");
    assertThatThrownBy(() -> run("SELECT 'a;")).hasMessageContaining("unrecognized token");
    assertThatThrownBy(() -> run("SELECT 1\0 WHERE 0;")).hasMessageContaining("NUL byte");
    assertThatThrownBy(() -> run(".tables")).hasMessageContaining("dot commands");
  }

  @Test
  @Tag("ci")
  void largeStatement_runs_upToTheLimit() throws Exception {
    assertThat(run("SELECT length('" + "a".repeat(2_000_000) + "')")).containsExactly("2000000");
    try (SqlShell shell = open()) {
      InputStream script =
          new SequenceInputStream(
              bytes("SELECT '"), bytes("a".repeat(SqlScript.MOST_MEBIBYTES << 20)));
      assertThatThrownBy(() -> shell.run(script, "the script"))
          .hasMessageContaining("limit of 32 MiB");
    }
  }

  @Test
  void openTransaction_isReported() throws Exception {
    try (SqlShell shell = open()) {
      assertThat(shell.rollBack()).isFalse();
      shell.run(bytes("BEGIN; CREATE TABLE t(v)"), "the script");
      assertThat(shell.rollBack()).isTrue();
    }
  }
}
