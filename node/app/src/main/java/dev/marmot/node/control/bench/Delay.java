package dev.marmot.node.control.bench;

import dev.marmot.node.control.local.LocalNode;
import dev.marmot.sqlite.control.sample.LoadTable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;

/**
 * Commits of one row at a steady rate, and when the last of the other nodes shows each. Stateless.
 */
final class Delay {
  private static final List<Integer> RATES = List.of(10, 100, 1000);

  /** Ten seconds: until then Java compiles what is used often. */
  private static final int WARM_UP = 3000;

  private static final int WARM_UP_RATE = 300;
  private static final int USUAL_RATE = 100;
  private static final int FULL_SECONDS = 3;
  private static final double NANOS = 1e6;

  private Delay() {}

  static List<Measurement> measure(Rig rig) throws IOException {
    List<Measurement> found = new ArrayList<>();
    double round = BareRound.millis(rig.folder().directory(), rig.options().nodes());
    var unused = delays(rig, WARM_UP_RATE, WARM_UP);
    for (int rate : RATES) {
      StepTimes origin = StepTimes.of(rig.cluster().nodes().get(0));
      StepTimes other = StepTimes.of(rig.cluster().nodes().get(1));
      double processor = Processes.meanNanos(rig);
      Map<Path, Double> threads = Processes.raftNanos(rig);
      long[] delays = delays(rig, rate, rate * rig.options().seconds());
      double raft = Processes.since(threads, Processes.raftNanos(rig)) / rig.options().nodes();
      processor = Processes.meanNanos(rig) - processor;
      found.addAll(figures("delay at " + rate + " commits/s", delays, round));
      if (rate == USUAL_RATE) {
        found.addAll(histogram(delays));
        found.addAll(way(rig, delays, origin, other));
        found.add(each("processor time of a node for each of them", processor, delays));
        if (!threads.isEmpty()) {
          found.add(each("  of it Raft and its connections", raft, delays));
        }
      }
    }
    int half = Math.max(1, fullRate(rig) / 2);
    long[] delays = delays(rig, half, half * rig.options().seconds());
    found.addAll(figures("delay at half of the full rate", delays, round));
    return found;
  }

  private static Measurement each(String what, double nanos, long[] commits) {
    return Measurement.of(what, nanos / commits.length / NANOS, Unit.MILLISECONDS);
  }

  private static List<Measurement> figures(String what, long[] delays, double round) {
    return List.of(
        millis(what + ", median", percentile(delays, 0.5), round),
        millis(what + ", 90 %", percentile(delays, 0.9), round),
        millis(what + ", 99 %", percentile(delays, 0.99), round),
        millis(what + ", longest", percentile(delays, 1), round));
  }

  /** Where the time of a commit goes, on average. */
  private static List<Measurement> way(
      Rig rig, long[] delays, StepTimes originBefore, StepTimes otherBefore) throws IOException {
    StepTimes origin = StepTimes.of(rig.cluster().nodes().get(0));
    StepTimes other = StepTimes.of(rig.cluster().nodes().get(1));
    double left = Arrays.stream(delays).average().orElseThrow() / NANOS;
    List<Measurement> steps = new ArrayList<>();
    for (String step : List.of("capture", "sync", "order")) {
      double took = origin.millisSince(originBefore, step);
      left -= took;
      steps.add(Measurement.of("  of it " + step, took, Unit.MILLISECONDS));
    }
    double apply = other.millisSince(otherBefore, "apply");
    steps.add(Measurement.of("  of it apply", apply, Unit.MILLISECONDS));
    steps.add(Measurement.of("  of it noticing and waiting", left - apply, Unit.MILLISECONDS));
    return steps;
  }

  /** Commits of one row in a second, as fast as one application can. */
  private static int fullRate(Rig rig) {
    try (LoadTable table = rig.open(1)) {
      long first = table.newest(1) + 1;
      long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(FULL_SECONDS);
      long next = first;
      while (System.nanoTime() < end) {
        table.insert(1, next++, 1);
      }
      for (LocalNode node : rig.cluster().nodes()) {
        try (LoadTable there = rig.open(node.id())) {
          var unused = Rig.await(there, 1, next - 1);
        }
      }
      return (int) ((next - first) / FULL_SECONDS);
    }
  }

  private static List<Measurement> histogram(long[] delays) {
    return Stream.of(2, 4, 8, 16, 32)
        .map(
            millis ->
                Measurement.of(
                    "  within " + millis + " ms",
                    100.0
                        * Arrays.stream(delays).filter(delay -> delay <= millis * NANOS).count()
                        / delays.length,
                    Unit.PERCENT))
        .toList();
  }

  private static Measurement millis(String what, long nanos, double round) {
    return Measurement.of(what, nanos / NANOS, Unit.MILLISECONDS, round);
  }

  static long percentile(long[] values, double part) {
    long[] sorted = values.clone();
    Arrays.sort(sorted);
    return sorted[Math.max(0, (int) Math.ceil(part * sorted.length) - 1)];
  }

  static long[] delays(Rig rig, int rate, int commits) {
    long[] committed = new long[commits];
    List<Together.Job<long[]>> jobs = new ArrayList<>();
    try (LoadTable origin = rig.open(1)) {
      long first = origin.newest(1) + 1;
      for (int node = 2; node <= rig.options().nodes(); node++) {
        int reader = node;
        jobs.add(() -> arrivals(rig, reader, first, commits));
      }
      jobs.add(() -> commit(origin, first, rate, committed));
      List<long[]> seen = Together.run(jobs);
      long[] delays = new long[commits];
      for (int i = 0; i < commits; i++) {
        for (long[] arrivals : seen.subList(0, seen.size() - 1)) {
          delays[i] = Math.max(delays[i], arrivals[i] - committed[i]);
        }
      }
      return delays;
    }
  }

  private static long[] commit(LoadTable origin, long first, int rate, long[] committed) {
    long begin = System.nanoTime();
    long interval = TimeUnit.SECONDS.toNanos(1) / rate;
    for (int i = 0; i < committed.length; i++) {
      for (long wait = 1; wait > 0; LockSupport.parkNanos(wait)) {
        wait = begin + i * interval - System.nanoTime();
      }
      origin.insert(1, first + i, 1);
      committed[i] = System.nanoTime();
    }
    return committed;
  }

  private static long[] arrivals(Rig rig, int node, long first, int commits) {
    try (LoadTable table = rig.open(node)) {
      return arrivals(table, 1, first, commits);
    }
  }

  /** When each of a writer's next rows is first seen. */
  static long[] arrivals(LoadTable table, int writer, long first, int commits) {
    long[] arrivals = new long[commits];
    for (int next = 0; next < commits; ) {
      long newest = Rig.await(table, writer, first + next);
      long now = System.nanoTime();
      while (next < commits && first + next <= newest) {
        arrivals[next++] = now;
      }
    }
    return arrivals;
  }
}
