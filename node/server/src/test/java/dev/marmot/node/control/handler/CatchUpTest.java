package dev.marmot.node.control.handler;

import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.node.control.handler.CatchUp.Look;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class CatchUpTest {
  private static Look at(int second, long position, long newest) {
    return new Look(Duration.ofSeconds(second), position, newest, 200 * position);
  }

  @Test
  void nodeThatKeepsUpWithALoad_tellsNothing() {
    CatchUp seen = CatchUp.from(at(0, 0, 0));
    for (int second = 1; second < 10; second++) {
      seen = seen.next(at(second, 100L * second, 100L * second + 5));
      assertThat(seen.words()).isEmpty();
    }
  }

  @Test
  void nodeThatIsBehind_tellsHowFarItIs_untilItIsThere() {
    CatchUp seen = CatchUp.from(at(0, 7, 7)).next(at(1, 57, 900));
    assertThat(seen.words()).isEmpty();
    seen = seen.next(at(10, 507, 2007));
    assertThat(seen.words())
        .isEqualTo("500 of 2,000 entries of the order log, 100,000 rows; about 30 s more");
    assertThat(seen.next(at(40, 2007, 2007)).words()).isEmpty();
  }

  @Test
  void nodeThatStandsStill_promisesNoEnd() {
    assertThat(CatchUp.from(at(0, 7, 7)).next(at(5, 7, 9)).words())
        .isEqualTo("0 of 2 entries of the order log, 0 rows");
  }
}
