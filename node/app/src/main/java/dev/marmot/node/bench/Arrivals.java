package dev.marmot.node.bench;

import dev.marmot.sqlite.sample.LoadTable;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;

/**
 * Commits of one row at random intervals, from the beginning of the write until the next node shows
 * it. Stateless.
 */
final class Arrivals {
  private Arrivals() {}

  /**
   * Returns nanoseconds.
   *
   * @param writers the nodes up to this one write
   * @param rate of all of them together, in commits a second
   */
  static long[] delays(Contender system, int nodes, int writers, int rate, int seconds) {
    int commits = rate * seconds / writers;
    long[] firsts =
        IntStream.rangeClosed(1, writers).mapToLong(writer -> next(system, writer)).toArray();
    List<Together.Job<long[]>> jobs = new ArrayList<>();
    for (int node = 1; node <= writers; node++) {
      int writer = node;
      jobs.add(() -> write(system, writer, firsts[writer - 1], commits, 1e9 * writers / rate));
      jobs.add(
          () -> {
            try (LoadTable table = system.reader(writer % nodes + 1)) {
              return Delay.arrivals(table, writer, firsts[writer - 1], commits);
            }
          });
    }
    List<long[]> times = Together.run(jobs);
    long[] delays = new long[writers * commits];
    for (int writer = 0; writer < writers; writer++) {
      awaitEverywhere(system, nodes, writer + 1, firsts[writer] + commits - 1);
      for (int i = 0; i < commits; i++) {
        delays[writer * commits + i] = times.get(2 * writer + 1)[i] - times.get(2 * writer)[i];
      }
    }
    return delays;
  }

  /** The intervals are exponential, and the same for every system. */
  private static long[] write(
      Contender system, int node, long first, int commits, double meanNanos) {
    SplittableRandom random = new SplittableRandom(node);
    long[] begun = new long[commits];
    try (Contender.Writer writer = system.writer(node)) {
      long due = System.nanoTime();
      for (int i = 0; i < commits; i++) {
        due += (long) (meanNanos * random.nextExponential());
        while (due - System.nanoTime() > 0) {
          LockSupport.parkNanos(due - System.nanoTime());
        }
        begun[i] = System.nanoTime();
        writer.insert(first + i, 1);
      }
    }
    return begun;
  }

  /** The number of a writer's next row. */
  static long next(Contender system, int writer) {
    try (LoadTable table = system.reader(writer)) {
      return table.newest(writer) + 1;
    }
  }

  static void awaitEverywhere(Contender system, int nodes, int writer, long number) {
    for (int node = 1; node <= nodes; node++) {
      try (LoadTable table = system.reader(node)) {
        var unused = Rig.await(table, writer, number);
      }
    }
  }
}
