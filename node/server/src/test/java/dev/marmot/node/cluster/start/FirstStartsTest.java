package dev.marmot.node.cluster.start;

import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.node.cluster.start.FirstStarts.Event;
import dev.marmot.node.cluster.start.FirstStarts.Mistake;
import java.util.Map;
import java.util.Optional;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.EnumSource.Mode;

/** First starts in random schedules; each mistake of the code around the decisions is found. */
@Tag("ci")
final class FirstStartsTest {
  private static final int SCHEDULES = 20_000;

  private static Optional<String> wrong(Mistake mistake, Map<Event, Integer> events) {
    return LongStream.range(0, SCHEDULES)
        .mapToObj(seed -> FirstStarts.run(seed, mistake, events))
        .flatMap(Optional::stream)
        .findFirst();
  }

  @Test
  void schedules_random_nobodyVotesWithAmnesia_andNoRowIsLost() {
    Map<Event, Integer> events = FirstStarts.noEvents();

    assertThat(wrong(Mistake.NONE, events)).isEmpty();
    assertThat(events).containsOnlyKeys(Event.values());
  }

  @ParameterizedTest
  @EnumSource(mode = Mode.EXCLUDE, names = "NONE")
  void mistake_isFound(Mistake mistake) {
    assertThat(wrong(mistake, FirstStarts.noEvents())).isPresent();
  }
}
