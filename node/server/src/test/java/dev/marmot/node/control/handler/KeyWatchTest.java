package dev.marmot.node.control.handler;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import dev.marmot.raft.NodeId;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.Instant;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.function.LongUnaryOperator;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/** The warning before 2^31, on a clock that the test moves. */
final class KeyWatchTest {
  private static final Instant START = Instant.parse("2030-01-01T00:00:00Z");
  private static final long HOUR = 3600;
  private static final long DAY = 24 * HOUR;

  private final MeterRegistry registry = new SimpleMeterRegistry();
  private final KeyWatch watch = new KeyWatch(new NodeId(1), registry);
  private Set<String> shrinking = Set.of();
  private long second;

  @AfterEach
  void close() {
    watch.close();
  }

  /** Reads every ten seconds until then; returns all warnings that stood meanwhile. */
  private Set<String> runUntil(long end, LongUnaryOperator keyAtSecond) {
    Set<String> seen = new HashSet<>();
    for (; second <= end; second += 10) {
      watch.update(
          START.plusSeconds(second),
          Map.of("orders", keyAtSecond.applyAsLong(second), "tags", 7L),
          shrinking);
      seen.addAll(watch.warnings());
    }
    return seen;
  }

  @Test
  void steadyRate_isWarnedOfWithItsDate() {
    // 2^31 keys at 100 a second take 248.6 days.
    assertThat(runUntil(HOUR, s -> 100 * s))
        .singleElement()
        .asString()
        .startsWith("table orders: at their recent rate, its keys reach 2^31 on 2030-09-06;");
    assertThat(registry.get("marmot.largest.key").gauge().value()).isEqualTo(100.0 * HOUR);
  }

  @Test
  void rateThatLastsOverAYear_isNotWarnedOf() {
    assertThat(runUntil(DAY, s -> 67 * s)).isEmpty();
  }

  @Test
  void slowTableNearTheLimit_isWarnedOf() {
    assertThat(runUntil(HOUR, s -> KeyGrowth.LIMIT - 100 * DAY - HOUR + s))
        .singleElement()
        .asString()
        .contains("2030-04-11");
  }

  @Test
  void largeBlocks_areNoRate_andAreWarnedOfAtHalfOfTheirKeys() {
    shrinking = Set.of("orders", "tags");

    assertThat(runUntil(HOUR, s -> 130_000 * s)).isEmpty();
    assertThat(runUntil(2 * HOUR, s -> 130_000 * s))
        .singleElement()
        .asString()
        .contains("table orders", "only 4 rows", "--key-reserve 1000");
  }

  @Test
  void jumps_areNoRate() {
    LongUnaryOperator key =
        s ->
            s
                + (s > 15 ? 50_000_000 : 0)
                + (s > 25 * 60 ? 1_000_000_000 : 0)
                + (s > DAY + HOUR ? 1_000_000_000 : 0);
    assertThat(runUntil(5 * DAY, key)).isEmpty();
  }

  @Test
  void importOfTwentyMinutes_isNoRate() {
    assertThat(runUntil(DAY, s -> 10_000 * Math.min(s, 20 * 60))).isEmpty();
  }

  @Test
  void nightlyBatches_areARate() {
    assertThat(runUntil(4 * DAY, s -> 10_000_000 * (s / DAY))).hasSize(1);
  }

  @Test
  void runawayTable_isWarnedOfWithinAMinute() {
    assertThat(runUntil(60, s -> 28_400 * s)).singleElement().asString().contains("2030-01-01");
  }

  @Test
  void warning_endsWithTheTraffic() {
    assertThat(runUntil(2 * HOUR, s -> 100 * Math.min(s, HOUR))).isNotEmpty();
    assertThat(watch.warnings()).isEmpty();
  }

  @Test
  void warning_endsWithTheStartValueThatItAdvises() {
    assertThat(runUntil(HOUR, s -> 100 * s)).singleElement().asString().contains("2147483648");
    assertThat(runUntil(2 * HOUR, s -> 2147483648L + 100 * (s - HOUR - 10))).isEmpty();
  }

  @Test
  void clockThatWasSetBack_doesNotStopTheProjection() {
    watch.update(START.plusSeconds(100 * DAY), Map.of("orders", 0L), shrinking);
    assertThat(runUntil(HOUR, s -> 100 * s)).hasSize(1);
  }

  @Test
  void log_hasTheWarningOnceADay() {
    Logger logger = (Logger) LoggerFactory.getLogger(KeyWatch.class);
    ListAppender<ILoggingEvent> events = new ListAppender<>();
    events.start();
    logger.setLevel(Level.WARN);
    logger.addAppender(events);
    try {
      Set<String> shown = runUntil(2 * DAY, s -> 100 * s);
      assertThat(events.list).hasSize(2).allMatch(line -> shown.contains(line.getMessage()));
    } finally {
      logger.detachAppender(events);
      logger.setLevel(null);
    }
  }
}
