package dev.marmot.node.bench;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;

/** The same loads on Marmot and, as the baseline, on another system. Stateless. */
final class Headline {
  private static final int COMMITS_A_SECOND = 100;
  private static final int WARM_UP_RATE = 300;
  private static final int WARM_UP_SECONDS = 10;
  private static final Duration REST = Duration.ofSeconds(45);

  private Headline() {}

  /** One cluster is idle while the other is under load. */
  static List<Measurement> measure(Rig rig, Optional<Contender> other)
      throws IOException, InterruptedException {
    BenchOptions options = rig.options();
    Contender marmot = new MarmotContender(rig);
    List<Measurement> theirs =
        new ArrayList<>(other.map(it -> loads(it, options)).orElse(List.of()));
    List<Measurement> ours = new ArrayList<>(loads(marmot, options));
    Thread.sleep(REST.toMillis()); // a node returns memory only after an idle time
    ours.addAll(atRest(marmot, options.nodes()));
    if (other.isEmpty()) {
      return ours;
    }
    theirs.addAll(atRest(other.get(), options.nodes()));
    return IntStream.range(0, ours.size())
        .mapToObj(
            i ->
                Measurement.of(
                    ours.get(i).what(),
                    ours.get(i).value(),
                    ours.get(i).unit(),
                    theirs.get(i).value()))
        .toList();
  }

  private static List<Measurement> loads(Contender system, BenchOptions options) {
    int nodes = options.nodes();
    var unused =
        Arrivals.delays(
            system, nodes, nodes, WARM_UP_RATE, Math.min(WARM_UP_SECONDS, options.seconds()));
    List<Measurement> found = new ArrayList<>();
    for (int writers : List.of(1, nodes)) {
      long[] delays = Arrivals.delays(system, nodes, writers, COMMITS_A_SECOND, options.seconds());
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
            bulk(system, options),
            Unit.ROWS_A_SECOND));
    return found;
  }

  private static double bulk(Contender system, BenchOptions options) {
    long first = Arrivals.next(system, 1);
    int rows = options.rows();
    long begin = System.nanoTime();
    try (Contender.Writer writer = system.writer(1)) {
      for (int done = 0; done < rows; done += Loads.USUAL) {
        writer.insert(first + done, Math.min(Loads.USUAL, rows - done));
      }
    }
    Arrivals.awaitEverywhere(system, options.nodes(), 1, first + rows - 1);
    return Loads.perSecond(rows, System.nanoTime() - begin);
  }

  private static List<Measurement> atRest(Contender system, int nodes)
      throws IOException, InterruptedException {
    List<Measurement> found = new ArrayList<>();
    Processes.residentMebibytes(system.pid(nodes))
        .ifPresent(
            size ->
                found.add(
                    Measurement.of("memory of an idle node after that", size, Unit.MEBIBYTES)));
    found.add(
        Measurement.of(
            "that node is ready again after kill -9",
            system.restart(nodes).toNanos() / 1e6,
            Unit.MILLISECONDS));
    return found;
  }
}
