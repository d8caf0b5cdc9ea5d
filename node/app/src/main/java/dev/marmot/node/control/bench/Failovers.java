package dev.marmot.node.control.bench;

import dev.marmot.node.control.local.LocalNode;
import dev.marmot.node.control.local.ProxiedCluster;
import dev.marmot.node.control.local.SampleClient;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/** How long a client of a standby's proxy waits for a new primary. Confined to the main thread. */
final class Failovers {
  /** A majority must remain. */
  static final int FEWEST_NODES = 3;

  private static final int TRIALS = 5;
  private static final int WRITES_BEFORE = 100;

  /** Until then the proxy would send a request to the frozen node, instead of holding it. */
  private static final Duration NOTICED = Duration.ofMillis(200);

  private final Rig rig;
  private final ProxiedCluster cluster;

  Failovers(Rig rig, ProxiedCluster cluster) {
    this.rig = rig;
    this.cluster = cluster;
  }

  List<Measurement> measure() throws IOException, InterruptedException {
    long[] handovers = new long[TRIALS];
    long[] failures = new long[TRIALS];
    for (int trial = 0; trial < TRIALS; trial++) {
      handovers[trial] = handover(cluster.awaitPrimary().id());
    }
    for (int trial = 0; trial < TRIALS; trial++) {
      failures[trial] = failure(cluster.awaitPrimary());
    }
    return Stream.concat(
            figures("longest write during a handover", handovers),
            figures("first write after a silent failure", failures))
        .toList();
  }

  private static Stream<Measurement> figures(String what, long[] nanos) {
    return Stream.of(
        Measurement.of(what + ", p50", Delay.percentile(nanos, 0.5) / 1e6, Unit.MILLISECONDS),
        Measurement.of(
            what + ", worst of " + TRIALS, Delay.percentile(nanos, 1) / 1e6, Unit.MILLISECONDS));
  }

  private int after(int node) {
    return node % rig.cluster().nodes().size() + 1;
  }

  private long handover(int primary) throws IOException {
    try (SampleClient client = new SampleClient(cluster.proxy(after(after(primary))))) {
      long row = warmUp(client);
      long longest = 0;
      CompletableFuture<Void> moved =
          CompletableFuture.runAsync(() -> cluster.move(after(primary)));
      for (boolean last = false; !last; ) {
        last = moved.isDone();
        long begin = System.nanoTime();
        row = writeAfter(client, row);
        longest = Math.max(longest, System.nanoTime() - begin);
      }
      moved.join();
      return longest;
    }
  }

  private long failure(LocalNode primary) throws IOException, InterruptedException {
    try (SampleClient client = new SampleClient(cluster.proxy(after(primary.id())))) {
      long row = warmUp(client);
      long begin = System.nanoTime();
      primary.freeze(true);
      try {
        Thread.sleep(NOTICED.toMillis()); // the proxy does not tell when it has noticed
        var unused = writeAfter(client, row);
        return System.nanoTime() - begin;
      } finally {
        primary.freeze(false);
      }
    }
  }

  private static long warmUp(SampleClient client) throws IOException {
    long row = Long.parseLong(client.call("POST", "/").require());
    for (int i = 1; i < WRITES_BEFORE; i++) {
      row = writeAfter(client, row);
    }
    return row;
  }

  /**
   * The application numbers each row as the largest plus one, which exposes a lost or repeated
   * write.
   */
  private static long writeAfter(SampleClient client, long previous) throws IOException {
    long row = Long.parseLong(client.call("POST", "/").require());
    if (row != previous + 1) {
      throw new IllegalStateException(
          "cannot measure: row %d followed the acknowledged row %d, so a write was lost or repeated"
              .formatted(row, previous));
    }
    return row;
  }
}
