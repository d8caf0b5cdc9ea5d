package dev.marmot.node.failover.exec;

import java.time.Duration;
import java.util.HashSet;
import java.util.Set;
import java.util.function.Consumer;

/** The pauses of one run. The watchdog knows of each, and ends one that lasts. Thread-safe. */
final class Pauses {
  private static final Duration WAIT = Duration.ofSeconds(1);

  private final ProcessSet processes;
  private final Watchdog watchdog;
  private final Set<Object> holders = new HashSet<>();
  private long begunNanos;

  Pauses(ProcessSet processes, Watchdog watchdog) {
    this.processes = processes;
    this.watchdog = watchdog;
  }

  /**
   * Returns what ends the pause. Pauses that overlap are one, which ends with the last of them.
   *
   * @param ended gets its length
   */
  synchronized Runnable begin(Consumer<Duration> ended) {
    long now = System.nanoTime();
    if (holders.isEmpty()) {
      begunNanos = now;
    }
    processes.pause(now + WAIT.toNanos(), watchdog::pausing);
    Object holder = new Object();
    holders.add(holder);
    return () -> end(holder, ended);
  }

  private synchronized void end(Object holder, Consumer<Duration> ended) {
    if (holders.remove(holder) && holders.isEmpty()) {
      processes.resume();
      watchdog.resumed();
      ended.accept(Duration.ofNanos(System.nanoTime() - begunNanos));
    }
  }
}
