package dev.marmot.sqlite.mirror;

import dev.marmot.sqlite.RowEvent;
import dev.marmot.sqlite.apply.DecisionLog;
import java.util.Arrays;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/**
 * Finds the events of a table by a value, which the stored history has no index for. It reads them
 * once and keeps eight bytes of each, since a lagging origin can have missed millions. Confined to
 * one change set.
 */
final class EventIndex {
  private final DecisionLog log;
  private final Function<RowEvent, Optional<?>> valueOf;

  /** Sorted; each has the hash of a value above the distance of its event from the first id. */
  private final long[] events;

  private long firstId = -1;

  /**
   * @param valueOf empty for an event that is never looked for
   */
  EventIndex(DecisionLog log, String table, long after, Function<RowEvent, Optional<?>> valueOf) {
    this.log = log;
    this.valueOf = valueOf;
    LongStream.Builder found = LongStream.builder();
    var unused =
        log.anyOfTable(
            table,
            after,
            event -> {
              firstId = firstId < 0 ? event.id() : firstId;
              valueOf.apply(event).ifPresent(it -> found.add(high(it) | (event.id() - firstId)));
              return false;
            });
    events = found.build().toArray();
    Arrays.sort(events);
  }

  private static long high(Object value) {
    return (long) value.hashCode() << Integer.SIZE;
  }

  /** Oldest first; each is read when it is reached. */
  Stream<RowEvent> of(Object value) {
    long high = high(value);
    int at = Arrays.binarySearch(events, high);
    return IntStream.range(at < 0 ? -at - 1 : at, events.length)
        .takeWhile(i -> events[i] >> Integer.SIZE == high >> Integer.SIZE)
        .mapToObj(i -> log.event(firstId + (events[i] - high)))
        .filter(event -> valueOf.apply(event).filter(value::equals).isPresent());
  }
}
