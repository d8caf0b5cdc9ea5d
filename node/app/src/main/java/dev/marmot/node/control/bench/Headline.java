package dev.marmot.node.control.bench;

import dev.marmot.sqlite.control.sample.LoadTable;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** Latency, bulk rate, memory and restart of one cluster, in that order. Stateless. */
final class Headline {
  private static final int COMMITS_A_SECOND = 100;
  private static final int WARM_UP_RATE = 300;
  private static final int WARM_UP_SECONDS = 10;
  private static final Duration REST = Duration.ofSeconds(45);

  private Headline() {}

  static List<Measurement> measure(Rig rig) throws IOException, InterruptedException {
    List<Measurement> found = new ArrayList<>(loads(rig));
    Thread.sleep(REST.toMillis()); // a node returns memory only after an idle time
    found.addAll(atRest(rig));
    return found;
  }

  private static List<Measurement> loads(Rig rig) {
    BenchOptions options = rig.options();
    int nodes = options.nodes();
    var unused =
        Arrivals.delays(rig, nodes, WARM_UP_RATE, Math.min(WARM_UP_SECONDS, options.seconds()));
    List<Measurement> found = new ArrayList<>();
    for (int writers : List.of(1, nodes)) {
      long[] delays = Arrivals.delays(rig, writers, COMMITS_A_SECOND, options.seconds());
      String what = "write to visible, " + (writers == 1 ? "one writer" : "all nodes write");
      found.add(
          Measurement.of(
              what + ", median", Delay.percentile(delays, 0.5) / 1e6, Unit.MILLISECONDS));
      found.add(
          Measurement.of(what + ", 99 %", Delay.percentile(delays, 0.99) / 1e6, Unit.MILLISECONDS));
    }
    found.add(
        Measurement.of(
            "transactions of " + Loads.USUAL + " until all have them",
            bulk(rig),
            Unit.ROWS_A_SECOND));
    return found;
  }

  private static double bulk(Rig rig) {
    BenchOptions options = rig.options();
    long first = Arrivals.next(rig, 1);
    int rows = options.rows();
    long begin = System.nanoTime();
    try (LoadTable writer = rig.open(1)) {
      writer.stopSyncing();
      for (int done = 0; done < rows; done += Loads.USUAL) {
        writer.insert(1, first + done, Math.min(Loads.USUAL, rows - done));
      }
    }
    Arrivals.awaitEverywhere(rig, 1, first + rows - 1);
    return Loads.perSecond(rows, System.nanoTime() - begin);
  }

  private static List<Measurement> atRest(Rig rig) throws IOException, InterruptedException {
    List<Measurement> found = new ArrayList<>();
    Processes.residentMebibytes(rig.last())
        .ifPresent(
            size ->
                found.add(
                    Measurement.of("memory of an idle node after that", size, Unit.MEBIBYTES)));
    found.add(
        Measurement.of(
            "that node is ready again after kill -9",
            rig.restartLast().toNanos() / 1e6,
            Unit.MILLISECONDS));
    return found;
  }
}
