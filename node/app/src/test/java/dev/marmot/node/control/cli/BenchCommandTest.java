package dev.marmot.node.control.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What it says of reports; measuring is tried by .ci/run. */
class BenchCommandTest {

  @TempDir private Path directory;

  private Path report(String name, double start, double load) throws IOException {
    return Files.writeString(
        directory.resolve(name),
        """
      {"marmot": "0.1", "nodes": 3, "measurements": [
        {"what": "first start", "value": %s, "unit": "MILLISECONDS", "bound": 200.0},
        {"what": "load", "value": %s, "unit": "ROWS_A_SECOND"}]}
      """
            .formatted(start, load));
  }

  private static List<String> bench(Path... reports) {
    StringWriter text = new StringWriter();
    String[] line = new String[1 + reports.length];
    line[0] = "bench";
    for (int i = 0; i < reports.length; i++) {
      line[i + 1] = "--compare=" + reports[i];
    }
    assertThat(InProcess.marmot(new PrintWriter(text, true), List.of(line))).isZero();
    return text.toString().lines().toList();
  }

  @Test
  void twoReports_areShownBesideEachOther() throws IOException {
    assertThat(bench(report("old", 4000, 10_000), report("new", 3000.4, 25_000)))
        .containsExactly(
            "             before    now  unit    times",
            "first start    4000   3000  ms       0.75",
            "load          10000  25000  rows/s   2.50");
  }

  @Test
  void whatIsNewInAReport_isShownAlone() throws IOException {
    Path old = Files.writeString(directory.resolve("old"), "{\"measurements\": []}");

    assertThat(bench(old, report("new", 3000, 25.06)))
        .containsExactly(
            "             before   now  unit    times",
            "first start       -  3000  ms          -",
            "load              -  25.1  rows/s      -");
  }

  @ParameterizedTest
  @CsvSource({
    "--running --nodes=2, --nodes: not with --running",
    "--running restart, measures only delay and bulk",
    "--pane=localhost:1, --pane: only with --running"
  })
  void whatDoesNotFitTheCluster_isRefused(String options, String why) {
    StringWriter text = new StringWriter();
    assertThat(
            InProcess.marmot(
                new PrintWriter(text, true), List.of(("bench " + options).split(" ", -1))))
        .isEqualTo(2);
    assertThat(text.toString()).contains(why);
  }
}
