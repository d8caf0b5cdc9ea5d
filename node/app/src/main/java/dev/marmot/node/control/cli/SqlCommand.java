package dev.marmot.node.control.cli;

import dev.marmot.node.common.text.Escapes;
import dev.marmot.node.common.text.TextFiles;
import dev.marmot.node.control.ControlException;
import dev.marmot.node.control.ControlException.Kind;
import dev.marmot.sqlite.control.shell.SqlShell;
import java.io.BufferedOutputStream;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** {@code marmot sql}. Confined to the main thread. */
@Command(
    description =
        "Runs SQL on a database file, without the sqlite3 tool. Stops at the first error."
            + " Output columns are separated by bars.",
    mixinStandardHelpOptions = true)
final class SqlCommand implements Callable<Integer> {
  private final Environment environment;

  @Parameters(index = "0", paramLabel = "FILE", description = "SQLite database file.")
  private String file = "";

  @Parameters(
      index = "1..*",
      paramLabel = "SQL",
      description = "Statements; default: standard input.")
  private List<String> statements = List.of();

  @Mixin private ExtensionOption extensions = new ExtensionOption();

  SqlCommand(Environment environment) {
    this.environment = environment;
  }

  @Override
  public Integer call() throws Exception {
    extensions.load();
    List<byte[]> scripts = new ArrayList<>();
    for (String argument : statements) {
      scripts.add(ArgumentBytes.of(argument));
    }
    SqlShell.RowOutput rows =
        SafeWriter.of(environment.out())
            .pipe()
            .<SqlShell.RowOutput>map(ExactRows::new)
            .orElseGet(() -> new EscapedRows(environment.out()));
    try (SqlShell shell = SqlShell.open(DatabaseOption.existing(file), rows)) {
      for (int at = 0; at < scripts.size(); at++) {
        shell.run(new ByteArrayInputStream(scripts.get(at)), "SQL argument " + (at + 1));
      }
      if (scripts.isEmpty()) {
        shell.run(TextFiles.withoutUtf16(System.in), "standard input");
      }
      if (shell.rollBack()) {
        throw new ControlException(
            Kind.FAILED,
            "the input ended without COMMIT, so its open transaction is rolled back; end it with COMMIT or ROLLBACK");
      }
    }
    return ExitCode.OK.number();
  }

  /** For a pipe or a file. */
  private static final class ExactRows implements SqlShell.RowOutput {
    private final OutputStream out;

    ExactRows(OutputStream out) {
      this.out = new BufferedOutputStream(out);
    }

    @Override
    public void row(List<byte[]> values) throws IOException {
      for (int at = 0; at < values.size(); at++) {
        out.write(values.get(at));
        out.write(at + 1 < values.size() ? '|' : '\n');
      }
    }

    @Override
    public void flush() throws IOException {
      out.flush();
    }
  }

  /** For a terminal: one line for each row. */
  private record EscapedRows(PrintWriter out) implements SqlShell.RowOutput {
    @Override
    public void row(List<byte[]> values) {
      out.println(
          values.stream()
              .map(value -> Escapes.line(new String(value, StandardCharsets.UTF_8)))
              .collect(Collectors.joining("|")));
    }

    @Override
    public void flush() {
      out.flush();
    }
  }
}
