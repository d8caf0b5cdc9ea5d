package dev.marmot.node.backup.feed;

import dev.marmot.node.backup.store.Holdings;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Optional;
import java.util.function.LongSupplier;
import java.util.stream.Stream;

/**
 * What has harmed the backups lately. A new snapshot ends the fault within seconds, but not its
 * cause, so status shows it for a day. Thread-safe.
 */
final class StoreIncidents {
  private static final Duration SHOWN = Duration.ofDays(1);

  private final LongSupplier nanos;
  private Optional<Incident> damage = Optional.empty();
  private Optional<Incident> jump = Optional.empty();
  private Optional<Instant> clockOrigin = Optional.empty();

  private record Incident(String warning, long nanos) {}

  StoreIncidents(LongSupplier nanos) {
    this.nanos = nanos;
  }

  synchronized void damaged(String fault) {
    damage =
        incident(
            "the snapshot store was found damaged at %s: %s; Marmot stores a new snapshot, but earlier moments may not be restorable; check the store's disk and its expiry rules"
                .formatted(Instant.now().truncatedTo(ChronoUnit.SECONDS), fault));
  }

  /** Call regularly with the time of day. */
  synchronized void checkClock(Instant now) {
    Instant origin = now.minusNanos(nanos.getAsLong());
    Duration moved = Duration.between(clockOrigin.orElse(origin), origin);
    clockOrigin = Optional.of(origin);
    if (moved.abs().compareTo(Holdings.CLOCK_SLACK) > 0) {
      jump =
          incident(
              "the clock of this server has jumped by %,d hours, so backups may have wrong times; fix its time service, and choose among them with --at-position"
                  .formatted(moved.toHours()));
    }
  }

  private Optional<Incident> incident(String warning) {
    return Optional.of(new Incident(warning, nanos.getAsLong()));
  }

  synchronized Stream<String> warnings() {
    long now = nanos.getAsLong();
    return Stream.concat(damage.stream(), jump.stream())
        .filter(it -> now - it.nanos() < SHOWN.toNanos())
        .map(Incident::warning);
  }
}
