package dev.marmot.node.control.metrics;

import dev.marmot.proto.v1.SinkStatus;
import dev.marmot.proto.v1.SinksReply;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.MultiGauge;
import io.micrometer.core.instrument.Tags;
import java.util.function.ToDoubleFunction;

/** What {@code /metrics} says of the change feed. Thread-safe. */
final class FeedMeters {
  private final MultiGauge lag;
  private final MultiGauge failing;
  private volatile SinksReply feed = SinksReply.getDefaultInstance();

  FeedMeters(MeterRegistry registry) {
    Gauge.builder("marmot.feed.position", () -> feed.getNewest())
        .description("Newest position in this node's feed; -1 without one")
        .register(registry);
    Gauge.builder("marmot.feed.size.bytes", () -> feed.getBytes())
        .description("Size of the retained change feed")
        .register(registry);
    Gauge.builder("marmot.store.checked.timestamp.seconds", () -> feed.getCheckedMillis() / 1e3)
        .description("When this node last read the newest backup back without a fault; 0 for never")
        .register(registry);
    lag =
        MultiGauge.builder("marmot.sink.lag")
            .description("Positions not yet confirmed by a sink or the snapshot store")
            .register(registry);
    failing =
        MultiGauge.builder("marmot.sink.failing")
            .description("1 if delivery to a sink or the snapshot store fails")
            .register(registry);
  }

  void update(SinksReply now) {
    feed = now;
    show(lag, SinkStatus::getLag);
    show(failing, sink -> sink.getError().isEmpty() ? 0 : 1);
  }

  private void show(MultiGauge gauge, ToDoubleFunction<SinkStatus> value) {
    gauge.register(
        feed.getSinksList().stream()
            .map(
                sink ->
                    MultiGauge.Row.of(Tags.of("sink", sink.getName()), value.applyAsDouble(sink)))
            .toList(),
        true);
  }
}
