package dev.marmot.node.control.handler;

import dev.marmot.raft.JobThread;
import dev.marmot.raft.NodeId;
import dev.marmot.sqlite.file.keys.KeyLayout;
import dev.marmot.sqlite.file.keys.KeyOwner;
import dev.marmot.sqlite.machine.store.SqliteReplicaStore;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Warns before a table gets small key blocks, and before its keys outgrow a signed 32-bit integer.
 * Thread-safe.
 */
public final class KeyWatch implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(KeyWatch.class);
  private static final Duration EVERY = Duration.ofSeconds(10);
  private static final Duration LOG_AGAIN = Duration.ofDays(1);

  private final ScheduledExecutorService thread;
  private final KeyGrowth growth = new KeyGrowth();
  private final Map<String, Instant> logged = new HashMap<>();
  private final AtomicLong largest = new AtomicLong();
  private volatile List<String> warnings = List.of();

  public KeyWatch(NodeId self, MeterRegistry registry) {
    this.thread = JobThread.open(self + "-keys");
    Gauge.builder("marmot.largest.key", largest::get)
        .description("Largest key in sqlite_sequence")
        .register(registry);
  }

  /** Begins to read the file's sequences. */
  public void start(SqliteReplicaStore store) {
    Runnable round =
        () -> {
          if (store.doubt().isEmpty()) {
            update(Instant.now(), store.schema().sequences(), store.schema().shrinkingBlocks());
          }
        };
    JobThread.repeat(thread, "projecting key growth", Duration.ZERO, EVERY, round);
  }

  /**
   * Confined to one thread.
   *
   * @param shrinking tables whose keys will grow more slowly, in small blocks
   */
  void update(Instant now, Map<String, Long> keys, Set<String> shrinking) {
    largest.set(keys.values().stream().max(Long::compare).orElse(0L));
    logged.values().removeIf(time -> Duration.between(time, now).abs().compareTo(LOG_AGAIN) >= 0);
    Map<String, Long> lasting = new HashMap<>(keys);
    lasting.keySet().removeAll(shrinking);
    Map<String, String> found = new TreeMap<>();
    growth.project(now, lasting).forEach((table, date) -> found.put(table, warning(table, date)));
    shrinking.stream()
        .filter(table -> keys.getOrDefault(table, 0L) >= KeyLayout.SMALL_FROM / 2)
        .forEach(table -> found.put(table, shrinks(table)));
    found.forEach(
        (table, warning) -> {
          if (logged.putIfAbsent(table, now) == null) {
            log.atWarn().log(warning);
          }
        });
    warnings = List.copyOf(found.values());
  }

  private static String shrinks(String table) {
    return ("table %s: its keys are past half of %d, from where key blocks have room for statements of only %d rows"
            + " until one overruns them; if the application has 64-bit keys, start all nodes with --key-reserve %d")
        .formatted(table, KeyLayout.SMALL_FROM, KeyOwner.LEAST_RESERVE, KeyLayout.DEFAULT_RESERVE);
  }

  private static String warning(String table, Instant date) {
    return ("table %s: at their recent rate, its keys reach 2^31 on %s; make sure that the"
            + " application uses 64-bit integers for them, then set the table's seq in"
            + " sqlite_sequence to %s to clear this warning")
        .formatted(table, LocalDate.ofInstant(date, ZoneOffset.UTC), KeyGrowth.LIMIT);
  }

  /** One for each table that is past half of its large blocks, or a year from 2^31. */
  public List<String> warnings() {
    return warnings;
  }

  @Override
  public void close() {
    thread.shutdownNow();
  }
}
