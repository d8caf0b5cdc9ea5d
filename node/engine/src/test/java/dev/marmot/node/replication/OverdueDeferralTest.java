package dev.marmot.node.replication;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Test;

final class OverdueDeferralTest {
  private long millis;
  private final OverdueDeferral overdue =
      new OverdueDeferral(() -> TimeUnit.MILLISECONDS.toNanos(millis));

  private boolean waitsAt(long now, long position) {
    millis = now;
    return overdue.patienceFor(position).getAsBoolean();
  }

  @Test
  void deferral_afterASecond_keepsTheLockForALimitedTime() {
    assertThat(waitsAt(0, 7)).isFalse();
    assertThat(waitsAt(999, 7)).isFalse();
    millis = 1_000;
    BooleanSupplier patient = overdue.patienceFor(7);
    millis = 1_399;
    assertThat(patient.getAsBoolean()).isTrue();
    millis = 1_400;
    assertThat(patient.getAsBoolean()).isFalse();
  }

  @Test
  void wait_thatHasNotHelped_isRepeatedAfterTwiceTheTime() {
    assertThat(waitsAt(0, 7)).isFalse();
    assertThat(waitsAt(1_000, 7)).isTrue();
    assertThat(waitsAt(2_999, 7)).isFalse();
    assertThat(waitsAt(3_000, 7)).isTrue();
    assertThat(waitsAt(7_000, 8)).as("another row begins anew").isFalse();
    assertThat(waitsAt(8_000, 8)).isTrue();
  }
}
