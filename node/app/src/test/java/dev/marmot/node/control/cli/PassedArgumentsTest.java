package dev.marmot.node.control.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.node.Node;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;

/** Values, SQL and the words of a tool reach their commands as typed. */
final class PassedArgumentsTest {
  @TempDir private Path directory;

  private static CommandSpec parse(String... typed) {
    PrintWriter nowhere = new PrintWriter(Writer.nullWriter());
    Environment environment =
        new Environment(nowhere, nowhere, Map.of(), Node::start, Node::cleanup);
    String[] given = Arguments.withCommand(typed);
    CommandLine marmot = new Main().commandLine(environment, given);
    String[] words = Arguments.normalize(RunSpec.flags(), Arguments.separate(marmot, given));
    assertThat(Arguments.cluster(words)).isEmpty();
    List<CommandLine> commands = marmot.parseArgs(words).asCommandLineList();
    return commands.get(commands.size() - 1).getCommandSpec();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "@FILE",
        "@@x",
        "-path",
        "-host=a b",
        "--other",
        "-",
        "restore",
        "",
        "'a'",
        "${sys:user.dir}"
      })
  void value_staysAsTyped(String pattern) throws IOException {
    String value =
        pattern.replace("FILE", Files.writeString(directory.resolve("f"), "x y").toString());

    assertThat(parse("-exec", value, "a.db").findOption("exec").<String>getValue())
        .isEqualTo(value);
    assertThat(parse("conflicts", "--table", value).findOption("table").originalStringValues())
        .containsExactly(value);
    assertThat(
            parse("sql", "a.db", "--", value).positionalParameters().get(1).originalStringValues())
        .containsExactly(value);
  }

  @Test
  void optionalValue_isNeverTheNextOption() {
    CommandSpec run = parse("-cleanup", "-verbose", "-db-path", "a.db");

    assertThat(run.findOption("cleanup").<String>getValue()).isEqualTo("true");
    assertThat(run.findOption("db-path").<String>getValue()).isEqualTo("a.db");
  }

  @Test
  void nameOfAnOption_isAValueOnlyBehindAnEqualsSign() {
    assertThat(parse("conflicts", "--table=--json").findOption("table").originalStringValues())
        .containsExactly("--json");
    assertThat(
            InProcess.marmot(
                new PrintWriter(Writer.nullWriter()), List.of("conflicts", "--table", "-json")))
        .isEqualTo(2);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "migrate",
        "migrate --",
        "-pane a:1 migrate -timeout 1m -force",
        "migrate --verbose"
      })
  void wordsOfATool_stayAsTyped(String before) throws IOException {
    String file = "@" + Files.writeString(directory.resolve("plan.sql"), "DROP TABLE t");
    List<String> tool =
        List.of("tool", "-path", "db", "--cluster", "x", file, "@@x", "", "--help", "--", "-force");

    CommandSpec migrate =
        parse(Stream.concat(Stream.of(before.split(" ")), tool.stream()).toArray(String[]::new));

    assertThat(migrate.positionalParameters().get(0).<List<String>>getValue()).isEqualTo(tool);
  }
}
