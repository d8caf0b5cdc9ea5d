package dev.marmot.node.control.handler;

import dev.marmot.raft.JobThread;
import dev.marmot.raft.NodeId;
import dev.marmot.sqlite.store.SqliteReplicaStore;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Warns before the keys of a table outgrow a signed 32-bit integer. Thread-safe. */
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
            update(Instant.now(), store.schema().sequences());
          }
        };
    JobThread.repeat(thread, "projecting key growth", Duration.ZERO, EVERY, round);
  }

  /** Confined to one thread. */
  void update(Instant now, Map<String, Long> keys) {
    largest.set(keys.values().stream().max(Long::compare).orElse(0L));
    logged.values().removeIf(time -> Duration.between(time, now).abs().compareTo(LOG_AGAIN) >= 0);
    List<String> found = new ArrayList<>();
    growth
        .project(now, keys)
        .forEach(
            (table, date) -> {
              String warning = warning(table, date);
              found.add(warning);
              if (logged.putIfAbsent(table, now) == null) {
                log.atWarn().log(warning);
              }
            });
    warnings = List.copyOf(found);
  }

  private static String warning(String table, Instant date) {
    return ("table %s: at their recent rate, its keys reach 2^31 on %s; make sure that the"
            + " application uses 64-bit integers for them, then set the table's seq in"
            + " sqlite_sequence to %s to clear this warning")
        .formatted(table, LocalDate.ofInstant(date, ZoneOffset.UTC), KeyGrowth.LIMIT);
  }

  /** One for each table whose keys are projected to reach 2^31 within a year. */
  public List<String> warnings() {
    return warnings;
  }

  @Override
  public void close() {
    thread.shutdownNow();
  }
}
