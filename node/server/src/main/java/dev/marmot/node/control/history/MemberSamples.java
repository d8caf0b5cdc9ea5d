package dev.marmot.node.control.history;

import dev.marmot.proto.v1.HistoryReply;
import dev.marmot.proto.v1.MemberStatus;
import dev.marmot.proto.v1.NodeSeries;
import dev.marmot.proto.v1.NodeSummary;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;

/** An hour of lag and row rates for each member. Thread-safe. */
final class MemberSamples {
  static final Duration KEPT = Duration.ofHours(1);

  private static final double NONE = -1;

  private final Deque<Sample> samples = new ArrayDeque<>();
  private final Map<Integer, NodeSummary> reports = new HashMap<>();

  private record Sample(long nanos, Map<Integer, Point> nodes) {}

  private record Point(
      double p50,
      double p99,
      double applied,
      double captured,
      double confirm,
      double bytes,
      double missing) {
    static final Point ABSENT = new Point(NONE, NONE, NONE, NONE, NONE, NONE, NONE);
  }

  /** Adds a sample at a time of {@link System#nanoTime}. */
  synchronized void add(long nanos, List<MemberStatus> members) {
    Map<Integer, Point> points = new HashMap<>();
    Map<Integer, NodeSummary> current = new HashMap<>();
    for (MemberStatus member : members) {
      if (member.getWitness()) {
        continue;
      }
      if (member.getReachable() && member.hasSummary()) {
        points.put(member.getNode(), point(member.getNode(), member.getSummary()));
        current.put(member.getNode(), member.getSummary());
      } else {
        points.put(member.getNode(), Point.ABSENT);
      }
    }
    reports.clear();
    reports.putAll(current);
    samples.addLast(new Sample(nanos, Map.copyOf(points)));
    while (nanos - samples.getFirst().nanos() > KEPT.toNanos()) {
      samples.removeFirst();
    }
  }

  /** Reports arrive at their own pace, so a rate is taken over the member's clock. */
  private Point point(int node, NodeSummary now) {
    NodeSummary before = reports.getOrDefault(node, now);
    long millis = uptimeMillis(now) - uptimeMillis(before);
    return new Point(
        lag(now.getDelayMedianMillis()),
        lag(now.getDelay99Millis()),
        rate(now.getAppliedRows() - before.getAppliedRows(), millis),
        rate(now.getCapturedRows() - before.getCapturedRows(), millis),
        lag(now.getProxy().getConfirmP99Millis()),
        rate(
            now.getDirectory().getCapturedBytes() - before.getDirectory().getCapturedBytes(),
            millis),
        (double) now.getDirectory().getMissingBytes());
  }

  private static long uptimeMillis(NodeSummary report) {
    return Math.max(report.getUptimeMillis(), report.getUptimeSeconds() * 1_000);
  }

  private static double lag(double millis) {
    return millis > 0 ? rounded(millis) : NONE;
  }

  /** A restart resets both counters. */
  private static double rate(long rows, long millis) {
    return rows < 0 || millis <= 0 ? NONE : rounded(rows * 1e3 / millis);
  }

  private static double rounded(double value) {
    return Math.rint(value * 100) / 100;
  }

  /** Dates the samples back from the present, so that they ascend even if the clock was set. */
  synchronized HistoryReply.Builder reply(long nowNanos, long nowMillis) {
    HistoryReply.Builder reply = HistoryReply.newBuilder();
    Set<Integer> nodes = new TreeSet<>();
    for (Sample sample : samples) {
      reply.addTimesMillis(nowMillis - TimeUnit.NANOSECONDS.toMillis(nowNanos - sample.nanos()));
      nodes.addAll(sample.nodes().keySet());
    }
    for (int node : nodes) {
      NodeSeries.Builder series = reply.addNodesBuilder().setNode(node);
      for (Sample sample : samples) {
        Point point = sample.nodes().getOrDefault(node, Point.ABSENT);
        series
            .addLagP50Millis(point.p50())
            .addLagP99Millis(point.p99())
            .addAppliedPerSecond(point.applied())
            .addCapturedPerSecond(point.captured())
            .addConfirmP99Millis(point.confirm())
            .addCapturedBytesPerSecond(point.bytes())
            .addMissingBytes(point.missing());
      }
    }
    return reply;
  }
}
