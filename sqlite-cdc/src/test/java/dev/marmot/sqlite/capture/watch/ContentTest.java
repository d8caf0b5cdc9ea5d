package dev.marmot.sqlite.capture.watch;

import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.sqlite.capture.watch.Content.Judgement;
import dev.marmot.sqlite.capture.watch.Content.Marks;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The file said version 10 of the schema and position 5; version 12 and start 2 are committed. */
final class ContentTest {
  private static final Content BEFORE = new Content(10, Optional.of(new Marks(1, 5, "start 1")));
  private static final Content NOW = new Content(12, Optional.of(new Marks(1, 9, "start 2")));

  @ParameterizedTest
  @CsvSource({
    "10, 1, 5, start 1, 0, FOLLOWS",
    "10, 1, 8, start 2, 0, FOLLOWS",
    "12, 1, 9, start 2, 0, FOLLOWS",
    "9,  1, 5, start 1, 0, FOREIGN",
    "13, 1, 9, start 2, 0, FOREIGN",
    "10, 1, 4, start 1, 0, FOREIGN",
    "10, 2, 5, start 1, 0, FOREIGN",
    "10, 1, 5, start 0, 0, FOREIGN",
    // What a checkpoint brings is torn until it is through.
    "12, 2, 5, start 1, 0, UNCLEAR",
    "12, 2, 5, start 1, 100, FOREIGN",
  })
  void marks(long schema, long file, long position, String start, long quiet, Judgement is) {
    Content found = new Content(schema, Optional.of(new Marks(file, position, start)));
    assertThat(found.after(BEFORE, NOW, Duration.ofMillis(quiet))).isEqualTo(is);
  }

  @ParameterizedTest
  @CsvSource({"9, 0, FOREIGN", "10, 0, UNCLEAR", "12, 0, UNCLEAR", "12, 4000, UNCLEAR"})
  void withoutMarks(long schema, long quiet, Judgement is) {
    Content found = new Content(schema, Optional.empty());
    assertThat(found.after(BEFORE, NOW, Duration.ofMillis(quiet))).isEqualTo(is);
    assertThat(found.after(new Content(3, Optional.empty()), NOW, Duration.ofMillis(quiet)))
        .as("nothing was in the file itself yet")
        .isEqualTo(Judgement.FOLLOWS);
  }
}
