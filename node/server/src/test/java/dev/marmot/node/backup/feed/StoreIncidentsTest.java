package dev.marmot.node.backup.feed;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.time.Instant;
import org.junit.jupiter.api.Test;

final class StoreIncidentsTest {
  private Duration elapsed = Duration.ZERO;
  private final StoreIncidents incidents = new StoreIncidents(() -> elapsed.toNanos());

  @Test
  void damage_isShownForADay() {
    incidents.damaged("a chunk is missing");

    elapsed = Duration.ofHours(23);
    assertThat(incidents.warnings()).singleElement().asString().contains("a chunk is missing");
    elapsed = Duration.ofHours(25);
    assertThat(incidents.warnings()).isEmpty();
  }

  @Test
  void clockThatJumps_isReported_andTimeThatPassesIsNot() {
    incidents.checkClock(Instant.EPOCH);
    elapsed = Duration.ofDays(30);
    incidents.checkClock(Instant.EPOCH.plus(elapsed));
    assertThat(incidents.warnings()).isEmpty();

    incidents.checkClock(Instant.EPOCH);

    assertThat(incidents.warnings()).singleElement().asString().contains("by -720 hours");
  }
}
