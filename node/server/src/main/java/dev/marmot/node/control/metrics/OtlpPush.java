package dev.marmot.node.control.metrics;

import io.micrometer.core.instrument.Clock;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.registry.otlp.OtlpMeterRegistry;

/** Sends metrics by OTLP over HTTP, on a thread of its own. Stateless. */
final class OtlpPush {
  private OtlpPush() {}

  /**
   * Begins.
   *
   * @param look brings the metrics up to date
   */
  static MeterRegistry start(OtlpSettings settings, Runnable look) {
    return new OtlpMeterRegistry(settings, Clock.SYSTEM) {
      private volatile boolean closing;

      // A collector that is away must not hold up the end of a node.
      @Override
      public void close() {
        closing = true;
        super.close();
      }

      @Override
      protected void publish() {
        if (!closing) {
          look.run();
          super.publish();
        }
      }
    };
  }
}
