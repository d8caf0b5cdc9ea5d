package dev.marmot.node.replication.origin;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class OriginOptionsTest {
  @ParameterizedTest
  @CsvSource({"0, 0", "8, 0", "9, 25", "12, 100", "256, 1000"})
  void backoff_beyondTwoWindows_growsUpToASecond(int inFlight, long millis) {
    assertThat(OriginOptions.DEFAULT.backoffMillis(inFlight)).isEqualTo(millis);
  }
}
