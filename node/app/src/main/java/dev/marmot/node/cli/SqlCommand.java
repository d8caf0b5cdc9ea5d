package dev.marmot.node.cli;

import dev.marmot.sqlite.shell.SqlShell;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.charset.Charset;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** {@code marmot sql}. Confined to the main thread. */
@Command(
    description =
        "Runs SQL on a database file, without the sqlite3 tool. Without SQL arguments,"
            + " reads statements from standard input, each ending with a semicolon at the end"
            + " of a line. Output columns are separated by bars.",
    mixinStandardHelpOptions = true)
final class SqlCommand implements Callable<Integer> {
  private final Environment environment;

  @Parameters(index = "0", paramLabel = "FILE", description = "SQLite database file.")
  private String file = "";

  @Parameters(index = "1..*", paramLabel = "SQL", description = "One statement per argument.")
  private List<String> statements = List.of();

  @Mixin private ExtensionOption extensions = new ExtensionOption();

  SqlCommand(Environment environment) {
    this.environment = environment;
  }

  @Override
  public Integer call() throws Exception {
    extensions.load();
    try (SqlShell shell = SqlShell.open(DatabaseOption.existing(file), environment.out())) {
      for (String statement : statements) {
        shell.run(statement);
      }
      if (statements.isEmpty()) {
        shell.run(new BufferedReader(new InputStreamReader(System.in, Charset.defaultCharset())));
      }
    }
    environment.out().flush();
    return ExitCode.OK.number();
  }
}
