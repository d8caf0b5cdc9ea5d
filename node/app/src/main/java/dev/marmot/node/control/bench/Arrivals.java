package dev.marmot.node.control.bench;

import dev.marmot.sqlite.control.sample.LoadTable;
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
  static long[] delays(Rig rig, int writers, int rate, int seconds) {
    int commits = rate * seconds / writers;
    long[] firsts =
        IntStream.rangeClosed(1, writers).mapToLong(writer -> next(rig, writer)).toArray();
    List<Together.Job<long[]>> jobs = new ArrayList<>();
    for (int node = 1; node <= writers; node++) {
      int writer = node;
      jobs.add(() -> write(rig, writer, firsts[writer - 1], commits, 1e9 * writers / rate));
      jobs.add(
          () -> {
            try (LoadTable table = rig.open(writer % rig.options().nodes() + 1)) {
              return Delay.arrivals(table, writer, firsts[writer - 1], commits);
            }
          });
    }
    List<long[]> times = Together.run(jobs);
    long[] delays = new long[writers * commits];
    for (int writer = 0; writer < writers; writer++) {
      awaitEverywhere(rig, writer + 1, firsts[writer] + commits - 1);
      for (int i = 0; i < commits; i++) {
        delays[writer * commits + i] = times.get(2 * writer + 1)[i] - times.get(2 * writer)[i];
      }
    }
    return delays;
  }

  /** The intervals are exponential, and the same in every run. */
  private static long[] write(Rig rig, int node, long first, int commits, double meanNanos) {
    SplittableRandom random = new SplittableRandom(node);
    long[] begun = new long[commits];
    try (LoadTable writer = rig.open(node)) {
      writer.stopSyncing();
      long due = System.nanoTime();
      for (int i = 0; i < commits; i++) {
        due += (long) (meanNanos * random.nextExponential());
        while (due - System.nanoTime() > 0) {
          LockSupport.parkNanos(due - System.nanoTime());
        }
        begun[i] = System.nanoTime();
        writer.insert(node, first + i, 1);
      }
    }
    return begun;
  }

  /** The number of a writer's next row. */
  static long next(Rig rig, int writer) {
    try (LoadTable table = rig.open(writer)) {
      return table.newest(writer) + 1;
    }
  }

  static void awaitEverywhere(Rig rig, int writer, long number) {
    for (int node = 1; node <= rig.options().nodes(); node++) {
      try (LoadTable table = rig.open(node)) {
        var unused = Rig.await(table, writer, number);
      }
    }
  }
}
