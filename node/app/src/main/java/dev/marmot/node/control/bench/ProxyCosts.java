package dev.marmot.node.control.bench;

import dev.marmot.node.config.Address;
import dev.marmot.node.control.local.ProxiedCluster;
import dev.marmot.node.control.local.SampleClient;
import java.io.IOException;
import java.io.OutputStream;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.DoubleSummaryStatistics;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.LongStream;

/**
 * Requests through the proxies, beside the same requests straight to the application. Confined to
 * the main thread.
 */
final class ProxyCosts {
  private static final int PRIMARY = 1;
  private static final int STANDBY = 2;
  private static final int WRITES_A_SECOND = 100;
  private static final int READS_A_SECOND = 500;
  private static final int WARM_UP_WRITES = 500;
  private static final int WARM_UP_READS = 3000;
  private static final int UPLOAD_MEBIBYTES = 1024;
  private static final int MEBIBYTE = 1 << 20;
  private static final double NANOS = 1e6;

  private final Rig rig;
  private final ProxiedCluster cluster;
  private final Map<String, LongStream.Builder> samples = new HashMap<>();

  ProxyCosts(Rig rig, ProxiedCluster cluster) {
    this.rig = rig;
    this.cluster = cluster;
  }

  List<Measurement> measure() throws IOException {
    if (cluster.awaitPrimary().id() != PRIMARY) {
      cluster.move(PRIMARY);
    }
    Map<String, Address> servers =
        Map.of(
            "direct",
            cluster.application(PRIMARY),
            "primary",
            cluster.proxy(PRIMARY),
            "standby",
            cluster.proxy(STANDBY));
    for (Address server : servers.values()) {
      var unused = latencies(server, "POST", WARM_UP_WRITES, Integer.MAX_VALUE);
      var unusedReads = latencies(server, "GET", WARM_UP_READS, Integer.MAX_VALUE);
    }
    // In short turns, so that a change in the machine's speed affects all figures alike.
    for (int turn = 0; turn < rig.options().seconds(); turn++) {
      for (Map.Entry<String, Address> server : servers.entrySet()) {
        add(
            "write " + server.getKey(),
            latencies(server.getValue(), "POST", WRITES_A_SECOND / 2, WRITES_A_SECOND));
        add(
            "read " + server.getKey(),
            latencies(server.getValue(), "GET", READS_A_SECOND / 5, READS_A_SECOND));
      }
      add("replication", Delay.delays(rig, WRITES_A_SECOND, WRITES_A_SECOND / 2));
    }
    List<Measurement> found = figures();
    found.addAll(upload());
    return found;
  }

  private void add(String what, long[] nanos) {
    Arrays.stream(nanos).forEach(samples.computeIfAbsent(what, key -> LongStream.builder()));
  }

  private double p50(String what) {
    return Delay.percentile(Objects.requireNonNull(samples.remove(what)).build().toArray(), 0.5)
        / NANOS;
  }

  private List<Measurement> figures() {
    double replication = p50("replication");
    List<Measurement> found =
        new ArrayList<>(
            List.of(
                Measurement.of(
                    "replication latency with a primary, p50", replication, Unit.MILLISECONDS)));
    for (String request : List.of("read", "write")) {
      double direct = p50(request + " direct");
      for (String node : List.of("primary", "standby")) {
        double proxied = p50(request + " " + node);
        String what = request + " through the " + node + "'s proxy, p50";
        found.add(Measurement.of(what, proxied, Unit.MILLISECONDS, direct));
        found.add(
            Measurement.of(
                "  added to a " + request + " by the " + node,
                proxied - direct,
                Unit.MILLISECONDS));
        if (request.equals("write")) {
          found.add(
              Measurement.of(
                  "  added by the " + node + ", in replication latencies",
                  (proxied - direct) / replication,
                  Unit.TIMES));
        }
      }
    }
    return found;
  }

  private static long[] latencies(Address server, String method, int requests, int rate)
      throws IOException {
    long[] nanos = new long[requests];
    long interval = TimeUnit.SECONDS.toNanos(1) / rate;
    try (SampleClient client = new SampleClient(server)) {
      for (int i = 0; i < requests; i++) {
        long begin = System.nanoTime();
        var unused = client.call(method, "/").require();
        nanos[i] = System.nanoTime() - begin;
        LockSupport.parkNanos(interval - nanos[i]);
      }
    }
    return nanos;
  }

  private List<Measurement> upload() throws IOException {
    double direct = upload(cluster.application(PRIMARY), new DoubleSummaryStatistics());
    DoubleSummaryStatistics resident = new DoubleSummaryStatistics();
    sampleMemory(resident);
    double before = resident.getMax();
    List<Measurement> found = new ArrayList<>();
    found.add(
        Measurement.of(
            "1 GiB upload through the standby's proxy",
            upload(cluster.proxy(STANDBY), resident),
            Unit.MEBIBYTES_A_SECOND,
            direct));
    if (resident.getCount() > 0) {
      found.add(
          Measurement.of("  peak resident memory of a node", resident.getMax(), Unit.MEBIBYTES));
      found.add(
          Measurement.of(
              "  above the peak before the upload", resident.getMax() - before, Unit.MEBIBYTES));
    }
    return found;
  }

  /** Returns MiB/s. */
  private double upload(Address server, DoubleSummaryStatistics resident) throws IOException {
    byte[] block = new byte[MEBIBYTE];
    long size = (long) UPLOAD_MEBIBYTES * MEBIBYTE;
    long begin = System.nanoTime();
    try (SampleClient client = new SampleClient(server)) {
      OutputStream body = client.begin("PUT", "/", size);
      for (int i = 1; i <= UPLOAD_MEBIBYTES; i++) {
        body.write(block);
        if (i % 16 == 0) {
          sampleMemory(resident);
        }
      }
      long arrived = Long.parseLong(client.answer().require());
      if (arrived != size) {
        throw new IllegalStateException(
            "cannot measure: %d of %d bytes reached the application".formatted(arrived, size));
      }
    }
    return UPLOAD_MEBIBYTES / ((System.nanoTime() - begin) / 1e9);
  }

  private void sampleMemory(DoubleSummaryStatistics resident) throws IOException {
    Processes.residentMebibytes(cluster.node(PRIMARY)).ifPresent(resident);
    Processes.residentMebibytes(cluster.node(STANDBY)).ifPresent(resident);
  }
}
