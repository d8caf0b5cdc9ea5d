package dev.marmot.node.cluster.verify;

import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.sqlite.capture.watch.Commits;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class SearchPaceTest {
  @ParameterizedTest
  @CsvSource({
    "1, 5, 0, 86400, true, false",
    "1, 6, 1, 1, true, true",
    "1, 6, 0, 9, true, false",
    "1, 6, 0, 10, true, true",
    "1, 6, 0, 10, false, false",
    "3000, 6, 1, 149, true, false",
    "3000, 6, 1, 150, true, true",
    "3000, 6, 0, 599, true, false"
  })
  void search_followsCommitsAndTakesABoundedShare(
      long tookMillis, long all, long keyless, long pauseSeconds, boolean mirror, boolean due) {
    SearchPace pace =
        new SearchPace(Optional.of(new Commits(5, 0)), 0, Duration.ofMillis(tookMillis));

    assertThat(pace.isDue(new Commits(all, keyless), Duration.ofSeconds(pauseSeconds), mirror))
        .isEqualTo(due);
  }
}
