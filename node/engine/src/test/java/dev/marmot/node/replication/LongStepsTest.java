package dev.marmot.node.replication;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;

class LongStepsTest {
  private static final Duration PATIENCE = Duration.ofMinutes(2);

  private static long at(int seconds) {
    return Duration.ofSeconds(seconds).toNanos();
  }

  @Test
  void conversionOfMinutes_countsWhileItLasts_andForThePatienceAfter_aRestDoesNot() {
    LongSteps steps = new LongSteps();
    steps.begin(at(0));
    steps.end(at(1));
    assertThat(steps.anyWithin(PATIENCE, at(50))).isFalse();

    steps.begin(at(100));
    assertThat(steps.anyWithin(PATIENCE, at(101))).isFalse();
    assertThat(steps.anyWithin(PATIENCE, at(220))).isTrue();
    steps.end(at(400));
    steps.begin(at(401));
    steps.end(at(402));
    assertThat(steps.anyWithin(PATIENCE, at(519))).isTrue();
    assertThat(steps.anyWithin(PATIENCE, at(520))).isFalse();
  }
}
