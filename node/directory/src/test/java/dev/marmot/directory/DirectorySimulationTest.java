package dev.marmot.directory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** {@code -Dfrom=SEED -Dcount=N} runs other schedules. */
@Tag("ci")
final class DirectorySimulationTest {
  @TempDir private Path folder;

  @Test
  void randomSchedules_loseNoConfirmedWrite() throws IOException {
    long from = Long.getLong("from", 1);
    long confirmed = 0;
    long staged = 0;
    try (SqlProcess sqlite = new SqlProcess(folder)) {
      for (long seed = from; seed < from + Long.getLong("count", 2); seed++) {
        try {
          Schedule.Counts counts = Schedule.play(seed, Set.of(), folder.resolve("cluster"), sqlite);
          confirmed += counts.confirmed();
          staged += counts.staged();
        } catch (AssertionError | RuntimeException e) {
          throw new AssertionError("seed " + seed, e);
        }
      }
    }
    assertThat(confirmed).isPositive();
    assertThat(staged).isPositive();
  }

  /**
   * Its application is small and never writes during a cut, so other tests leave out the rules for
   * that.
   */
  @Tag("slow")
  @ParameterizedTest
  @EnumSource(
      mode = EnumSource.Mode.EXCLUDE,
      names = {
        "PAUSE_TO_SETTLE",
        "REREAD_PENDING_COMMITS",
        "ACCOUNT_FOR_WRITES",
        "REUSED_FREE_PAGES",
        "COUNT_COMMITS",
        "COUNT_BY_ONE_INDEX",
        "PAGES_AFTER_THE_CONTENT",
        "ENCRYPTED_JOURNALS",
        "SEED_BEFORE_SERVING"
      })
  void withoutARule_aScheduleFails(DirectoryRule rule) throws IOException {
    try (SqlProcess sqlite = new SqlProcess(folder)) {
      assertThatThrownBy(
              () -> {
                for (long seed = 1; seed <= 200; seed++) {
                  Schedule.play(seed, Set.of(rule), folder.resolve("cluster"), sqlite);
                }
              })
          .isInstanceOf(AssertionError.class);
    }
  }
}
