package dev.marmot.node.control.bench;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class StealTest {
  @Test
  void oneSecondInFour_isAQuarterOfACore() {
    Steal before = Steal.of("cpu  11 12 13 14 15 16 17 300 19 20", 0).orElseThrow();
    Steal after = Steal.of("cpu  91 92 93 94 95 96 97 400 99 90", 4_000_000_000L).orElseThrow();

    assertThat(after.since(before).value()).isEqualTo(25);
    assertThat(Steal.of("cpu  11 12 13 14", 0)).as("a system that does not count it").isEmpty();
  }
}
