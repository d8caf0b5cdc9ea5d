package dev.marmot.sqlite.machine;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

/** Keys for rows that move are away from those that SQLite chooses. */
class FreeKeysTest {
  private static final long BILLION = 1_000_000_000;

  private static long next(long last, long taken) {
    return FreeKeys.next(OptionalLong.of(last), taken);
  }

  @Test
  void first_isARoundNumberFarAboveTheTable() {
    assertThat(FreeKeys.next(OptionalLong.empty(), 1)).isEqualTo(BILLION);
    assertThat(FreeKeys.next(OptionalLong.empty(), BILLION / 2)).isEqualTo(BILLION);
    assertThat(FreeKeys.next(OptionalLong.empty(), BILLION / 2 + 1)).isEqualTo(1L << 52);
    assertThat(FreeKeys.next(OptionalLong.empty(), 1L << 51)).isEqualTo(1L << 52);
    assertThat(FreeKeys.next(OptionalLong.empty(), 1L << 60)).isEqualTo(1L << 62);
  }

  @Test
  void others_goDown_whileSqliteGoesUp() {
    assertThat(next(BILLION, 2)).isEqualTo(BILLION - 1);
    assertThat(next(BILLION - 5, BILLION + 70)).isEqualTo(BILLION - 6);
    assertThat(next((1L << 52) - 5, 3)).isEqualTo((1L << 52) - 6);
  }

  @Test
  void whereSqliteChoosesAmongThem_orNoneIsLeft_aHigherRangeBegins() {
    assertThat(next(BILLION - 5, BILLION - 7)).isEqualTo(1L << 52);
    assertThat(next(BILLION / 2 + 1, 3)).isEqualTo(1L << 52);
  }

  @Test
  void whereSqliteChoosesAtRandom_anyIsAsGood() {
    assertThat(FreeKeys.next(OptionalLong.empty(), 1L << 62)).isEqualTo((1L << 62) - 1);
    assertThat(next((1L << 62) - 1, (1L << 62) - 2)).isEqualTo((1L << 62) - 2);
  }
}
