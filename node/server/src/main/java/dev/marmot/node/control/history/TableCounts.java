package dev.marmot.node.control.history;

import dev.marmot.proto.v1.TableRate;
import dev.marmot.sqlite.RowImage;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** The rows that were replicated in each table in the last minute. Thread-safe. */
final class TableCounts {
  private static final Duration WINDOW = Duration.ofMinutes(1);

  private final int self;
  private final Deque<Interval> closed = new ArrayDeque<>();
  private Interval open;

  private record Interval(long beganNanos, Map<String, Long> local, Map<String, Long> remote) {
    Interval(long beganNanos) {
      this(beganNanos, new HashMap<>(), new HashMap<>());
    }
  }

  TableCounts(int self, long nanos) {
    this.self = self;
    this.open = new Interval(nanos);
  }

  synchronized void count(int origin, List<RowImage> rows) {
    Map<String, Long> counts = origin == self ? open.local() : open.remote();
    int first = 0;
    for (int i = 1; i <= rows.size(); i++) {
      String table = rows.get(first).table();
      if (i == rows.size() || !rows.get(i).table().equals(table)) {
        counts.merge(table, (long) (i - first), Long::sum);
        first = i;
      }
    }
  }

  /** Closes an interval, and forgets those that have left the window. */
  synchronized void advance(long nanos) {
    closed.addLast(open);
    open = new Interval(nanos);
    while (closed.size() > 1 && nanos - closed.getFirst().beganNanos() > WINDOW.toNanos()) {
      closed.removeFirst();
    }
  }

  synchronized List<TableRate> rates() {
    if (closed.isEmpty()) {
      return List.of();
    }
    double seconds = (open.beganNanos() - closed.getFirst().beganNanos()) / 1e9;
    Interval sum = new Interval(0);
    for (Interval interval : closed) {
      interval.local().forEach((table, rows) -> sum.local().merge(table, rows, Long::sum));
      interval.remote().forEach((table, rows) -> sum.remote().merge(table, rows, Long::sum));
    }
    return Stream.concat(sum.local().keySet().stream(), sum.remote().keySet().stream())
        .distinct()
        .sorted()
        .map(
            table ->
                TableRate.newBuilder()
                    .setTable(table)
                    .setLocalPerSecond(sum.local().getOrDefault(table, 0L) / seconds)
                    .setRemotePerSecond(sum.remote().getOrDefault(table, 0L) / seconds)
                    .build())
        .toList();
  }
}
