package dev.marmot.sqlite.apply;

import static org.assertj.core.api.Assertions.assertThat;

import java.sql.SQLException;
import java.util.HashMap;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;

class RecentKeysTest {
  private static final int KEYS = 12;

  private final RecentKeys keys = new RecentKeys();

  private static byte[] key(int number) {
    return new byte[] {(byte) (number / 2)};
  }

  @Test
  void randomTransactions_leaveWhatACopiedMapHas() throws SQLException {
    Random dice = new Random(15);
    Map<Integer, Long> committed = Map.of();
    Map<Integer, Long> now = new HashMap<>();
    for (long seq = 1; seq < 20_000; seq++) {
      int one = dice.nextInt(KEYS);
      switch (dice.nextInt(12)) {
        case 0 -> {
          keys.commit();
          committed = Map.copyOf(now);
        }
        case 1 -> {
          keys.rollBack();
          now = new HashMap<>(committed);
        }
        case 2 -> {
          keys.remove(one % 2, key(one));
          now.remove(one);
        }
        case 3 -> {
          long upTo = seq - dice.nextInt(20);
          keys.removeUpTo(upTo);
          now.values().removeIf(newest -> newest <= upTo);
        }
        case 4 -> {
          Map<Integer, Long> moved = new HashMap<>();
          keys.moveTo((table, key, newest) -> moved.put(2 * key[0] + (int) table, newest));
          assertThat(moved).isEqualTo(now);
          now.clear();
        }
        default -> {
          keys.put(one % 2, key(one), seq);
          now.put(one, seq);
        }
      }
      assertHas(now);
    }
  }

  private void assertHas(Map<Integer, Long> expected) {
    for (int one = 0; one < KEYS; one++) {
      assertThat(keys.newestSeq(one % 2, key(one)).orElse(0))
          .isEqualTo(expected.getOrDefault(one, 0L));
    }
  }

  @Test
  void largeKeys_fillIt_untilTheyAreGone() {
    byte[] large = new byte[1 << 20];
    for (int table = 0; table < 4; table++) {
      assertThat(keys.hasAtLeast(RecentKeys.MOST_BYTES)).isFalse();
      keys.put(table, large, 1);
      keys.put(table, large, 2);
    }
    keys.commit();
    assertThat(keys.hasAtLeast(RecentKeys.MOST_BYTES)).isTrue();
    keys.removeUpTo(2);
    assertThat(keys.hasAtLeast(RecentKeys.MOST_BYTES)).isFalse();
    keys.rollBack();
    assertThat(keys.hasAtLeast(RecentKeys.MOST_BYTES)).isTrue();
  }
}
