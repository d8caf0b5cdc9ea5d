package dev.marmot.node.control.cli;

import dev.marmot.node.control.api.PaneClient;
import dev.marmot.node.control.bench.Bench;
import dev.marmot.node.control.bench.BenchOptions;
import dev.marmot.node.control.bench.BenchReport;
import dev.marmot.node.control.bench.RunningBench;
import dev.marmot.node.control.bench.Scenario;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code marmot bench}. Confined to the main thread. */
@Command(
    description =
        "Benchmarks a temporary cluster on this machine. Each result is shown beside a"
            + " baseline without Marmot. Takes about eight minutes; keep the machine otherwise"
            + " idle.",
    mixinStandardHelpOptions = true)
final class BenchCommand implements Callable<Integer> {
  private static final int MOST_NODES = 5;
  private static final int MOST_SHARDS = 64;
  private static final Pattern SWEEP =
      Pattern.compile(
          "(nodes|shards|row-bytes|rows|tables|database-rows|tls)=([0-9]{1,8}(?:,[0-9]{1,8})*)");

  private final Environment environment;
  private int clusters;

  @Spec private CommandSpec spec = CommandSpec.create();

  @Parameters(
      paramLabel = "SCENARIO",
      description =
          "Scenarios to run: ${COMPLETION-CANDIDATES}. Default: all but directory, which needs 8 GiB of disk.")
  private List<Scenario> scenarios = new ArrayList<>();

  @Option(
      names = "--nodes",
      paramLabel = "N",
      defaultValue = "3",
      description = "Number of nodes, 2 to 5; default 3.")
  private int nodes;

  @Option(
      names = "--shards",
      paramLabel = "N",
      defaultValue = "4",
      description = "Number of shards, 1 to 64; default 4.")
  private int shards;

  @Option(
      names = "--row-bytes",
      converter = ValueConverters.Bytes.class,
      paramLabel = "N",
      defaultValue = "100",
      description = "Text bytes per row, 1 to 1000000; default 100.")
  private int rowBytes;

  @Option(
      names = "--rows",
      paramLabel = "N",
      defaultValue = "100000",
      description = "Rows per bulk load, and files of directory, 1000 to 10000000; default 100000.")
  private int rows;

  @Option(
      names = "--large-rows",
      paramLabel = "N",
      defaultValue = "300000",
      description = "Rows of the large transaction, 1000 to 10000000; default 300000.")
  private int largeRows;

  @Option(
      names = "--tables",
      paramLabel = "N",
      defaultValue = "1",
      description = "Number of tables, 1 to 1000; default 1.")
  private int tables;

  @Option(
      names = "--database-rows",
      paramLabel = "N",
      defaultValue = "0",
      description = "Initial rows per database, up to 10000000; default 0.")
  private int databaseRows;

  @Option(
      names = "--runs",
      paramLabel = "N",
      defaultValue = "1",
      description = "Number of runs, 1 to 25; default 1. Medians are reported.")
  private int runs;

  @Option(
      names = "--seconds",
      converter = ValueConverters.Seconds.class,
      paramLabel = "N",
      defaultValue = "10",
      description = "Duration of the latency measurement at each rate, 1 to 3600; default 10.")
  private int seconds;

  @Option(
      names = "--sweep",
      paramLabel = "OPTION=N,N,...",
      description =
          "Repeat for each value of nodes, shards, row-bytes, rows, tables, database-rows"
              + " or tls, such as shards=1,4,16 or tls=0,1.")
  private @Nullable String sweep;

  @Option(
      names = "--dir",
      paramLabel = "DIR",
      description = "Use and keep this new or empty directory. Its disk is measured.")
  private @Nullable Path directory;

  @Option(names = "--json", description = "Print JSON, which --compare can read.")
  private boolean json;

  @Option(
      names = "--compare",
      paramLabel = "FILE",
      description =
          "Compare with the --json output of an earlier run. Given twice, only compares the"
              + " two files.")
  private List<Path> earlier = new ArrayList<>();

  @Option(names = "--tls", description = "Use mutual TLS between nodes.")
  private boolean tls;

  @Option(
      names = "--running",
      description =
          "Measure latency and bulk throughput through a node running on this machine."
              + " Creates the table marmot_bench_0 in its database, fills it at full speed, and"
              + " drops it.")
  private boolean running;

  @Mixin private PaneOptions pane = new PaneOptions();

  BenchCommand(Environment environment) {
    this.environment = environment;
  }

  @Override
  public Integer call() throws Exception {
    checkRunning();
    checkSizes();
    within("--seconds", seconds, 1, 3600);
    within("--compare", earlier.size(), 0, 2);
    if (sweep != null) {
      return sweep(sweep);
    }
    List<BenchReport> reports = new ArrayList<>();
    for (Path file : earlier) {
      reports.add(BenchReport.read(file));
    }
    if (reports.size() < 2) {
      reports.add(measure());
    }
    BenchReport newest = reports.get(reports.size() - 1);
    environment.out().println(json ? newest.json() : BenchTable.render(reports));
    return ExitCode.OK.number();
  }

  private BenchReport measure() throws Exception {
    List<BenchReport> all = new ArrayList<>();
    for (int run = 0; run < runs; run++) {
      clusters++;
      if (running) {
        try (PaneClient node = pane.open(environment)) {
          all.add(new RunningBench(node, options(), environment.err()).run());
        }
      } else {
        all.add(new Bench(options(), environment.err()).run());
      }
    }
    return BenchReport.median(all);
  }

  private void checkRunning() {
    List<String> foreign =
        running
            ? List.of(
                "--nodes",
                "--shards",
                "--tables",
                "--database-rows",
                "--sweep",
                "--dir",
                "--tls",
                "--large-rows")
            : List.of("--pane");
    for (String option : foreign) {
      if (spec.commandLine().getParseResult().hasMatchedOption(option)) {
        throw new ParameterException(
            spec.commandLine(),
            option + (running ? ": not with --running" : ": only with --running"));
      }
    }
    if (running && !RunningBench.measures(scenarios)) {
      throw new ParameterException(
          spec.commandLine(), "--running: measures only delay and bulk (got " + scenarios + ")");
    }
  }

  private void checkSizes() {
    within("--nodes", nodes, 2, MOST_NODES);
    within("--shards", shards, 1, MOST_SHARDS);
    within("--row-bytes", rowBytes, 1, 1_000_000);
    within("--rows", rows, 1000, 10_000_000);
    within("--large-rows", largeRows, 1000, 10_000_000);
    within("--tables", tables, 1, 1000);
    within("--database-rows", databaseRows, 0, 10_000_000);
    within("--runs", runs, 1, 25);
  }

  private int sweep(String over) throws Exception {
    Matcher parts = SWEEP.matcher(over);
    if (!parts.matches()) {
      throw new ParameterException(
          spec.commandLine(),
          "--sweep: must be nodes, shards, row-bytes, rows, tables or database-rows with values,"
              + " as in shards=1,4,16 (got %s)".formatted(over));
    }
    List<String> values = List.of(parts.group(2).split(",", -1));
    List<BenchReport> reports = new ArrayList<>();
    for (String value : values) {
      set(parts.group(1), Integer.parseInt(value));
      checkSizes();
    }
    for (String value : values) {
      set(parts.group(1), Integer.parseInt(value));
      environment.err().println(parts.group(1) + " = " + value);
      reports.add(measure());
    }
    environment
        .out()
        .println(
            json ? BenchReport.json(reports) : BenchTable.sweep(parts.group(1), values, reports));
    return ExitCode.OK.number();
  }

  private void set(String option, int value) {
    switch (option) {
      case "nodes" -> nodes = value;
      case "shards" -> shards = value;
      case "row-bytes" -> rowBytes = value;
      case "tables" -> tables = value;
      case "database-rows" -> databaseRows = value;
      case "tls" -> tls = value != 0;
      default -> rows = value;
    }
  }

  private BenchOptions options() {
    return new BenchOptions(
        Optional.ofNullable(directory)
            .map(place -> runs == 1 && sweep == null ? place : place.resolve("cluster" + clusters)),
        scenarios.isEmpty()
            ? EnumSet.complementOf(EnumSet.of(Scenario.DIRECTORY))
            : EnumSet.copyOf(scenarios),
        nodes,
        shards,
        rowBytes,
        seconds,
        rows,
        largeRows,
        tables,
        databaseRows,
        tls,
        ThisProgram.command());
  }

  private void within(String option, int value, int least, int most) {
    if (value < least || value > most) {
      String given = option.equals("--compare") ? value + " times" : Integer.toString(value);
      throw new ParameterException(
          spec.commandLine(),
          "%s: must be %d to %d (got %s)".formatted(option, least, most, given));
    }
  }
}
