package dev.marmot.raft.ratis;

import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

/** Counts the entries of the last minute, in steps of a second. Thread-safe. */
final class RecentEntries {
  private static final int SECONDS = 60;

  private final long[] seconds = new long[SECONDS];
  private final long[] counts = new long[SECONDS];

  synchronized void add(long nanos) {
    long second = TimeUnit.NANOSECONDS.toSeconds(nanos);
    int slot = Math.floorMod(second, SECONDS);
    counts[slot] = seconds[slot] == second ? counts[slot] + 1 : 1;
    seconds[slot] = second;
  }

  synchronized long count(long nanos) {
    long second = TimeUnit.NANOSECONDS.toSeconds(nanos);
    return IntStream.range(0, SECONDS)
        .filter(slot -> second - seconds[slot] < SECONDS)
        .mapToLong(slot -> counts[slot])
        .sum();
  }
}
