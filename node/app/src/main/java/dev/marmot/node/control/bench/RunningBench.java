package dev.marmot.node.control.bench;

import dev.marmot.node.control.api.PaneClient;
import dev.marmot.node.control.local.AtEnd;
import dev.marmot.proto.v1.StatusReply;
import dev.marmot.sqlite.control.sample.LoadTable;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;

/**
 * Measures a cluster that is in use, from the machine of one node. It writes into a table of its
 * own, which it drops afterwards. The other files are out of reach, so a barrier tells when they
 * have a row. Confined to the main thread.
 */
public final class RunningBench {
  private static final Duration ARRIVES_WITHIN = Duration.ofMinutes(5);
  private static final Set<Scenario> POSSIBLE = Set.of(Scenario.DELAY, Scenario.BULK);

  private final PaneClient node;
  private final BenchOptions options;
  private final PrintWriter progress;

  /**
   * @param progress told what is measured now
   */
  public RunningBench(PaneClient node, BenchOptions options, PrintWriter progress) {
    this.node = node;
    this.options = options;
    this.progress = progress;
  }

  /** Whether these need no cluster of their own. */
  public static boolean measures(List<Scenario> scenarios) {
    return POSSIBLE.containsAll(scenarios);
  }

  /**
   * Needs all nodes.
   *
   * @throws IllegalStateException when the file is not here, or a new table does not replicate
   */
  public BenchReport run() {
    barrier();
    StatusReply status = node.status();
    Path file = Path.of(status.getDatabase());
    require(
        Files.isWritable(file),
        file + " cannot be written here; run this on the node's machine, as its user");
    require(
        status.getSchema().getMode().equals("on"),
        "the node holds schema changes back; start it with --replicate-schema on");
    LoadTable.addTo(file);
    AtEnd end = new AtEnd(() -> LoadTable.removeFrom(file));
    List<Measurement> found = new ArrayList<>();
    try (LoadTable table = LoadTable.open(file, options.rowBytes())) {
      barrier();
      require(
          node.status().getSchema().getMade() > status.getSchema().getMade(),
          "a new table in " + file + " was not replicated; do not exclude marmot_bench_0");
      if (options.scenarios().contains(Scenario.DELAY)) {
        progress.println("measuring: " + Scenario.DELAY);
        found.addAll(delays("a barrier alone", () -> {}));
        found.addAll(
            delays("a commit and a barrier", () -> table.insert(1, table.newest(1) + 1, 1)));
      }
      if (options.scenarios().contains(Scenario.BULK)) {
        progress.println("measuring: " + Scenario.BULK);
        Loads.SIZES.forEach(size -> found.add(load(table, size)));
      }
    } finally {
      end.close();
    }
    barrier();
    return new BenchReport(
        BenchReport.of(options, found)
            .setting()
            .put("cluster", status.getCluster())
            .put("nodes", status.getMembersCount())
            .put("shards", status.getLogsCount() - 1),
        found);
  }

  private List<Measurement> delays(String what, Runnable write) {
    LongStream.Builder took = LongStream.builder();
    long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(options.seconds());
    do {
      long begin = System.nanoTime();
      write.run();
      barrier();
      took.add(System.nanoTime() - begin);
    } while (System.nanoTime() < end);
    long[] all = took.build().toArray();
    return List.of(
        Measurement.of(what + ", median", Delay.percentile(all, 0.5) / 1e6, Unit.MILLISECONDS),
        Measurement.of(what + ", 99 %", Delay.percentile(all, 0.99) / 1e6, Unit.MILLISECONDS));
  }

  private Measurement load(LoadTable table, int size) {
    int rows = Math.min(options.rows(), size * Loads.MOST_TRANSACTIONS);
    long begin = System.nanoTime();
    var unused = Loads.write(table, 1, size, rows);
    barrier();
    return Measurement.of(
        "load in transactions of " + size,
        Loads.perSecond(rows, System.nanoTime() - begin),
        Unit.ROWS_A_SECOND);
  }

  private void barrier() {
    var unused = node.barrier(ARRIVES_WITHIN);
  }

  private static void require(boolean holds, String otherwise) {
    if (!holds) {
      throw new IllegalStateException("cannot measure the running cluster: " + otherwise);
    }
  }
}
