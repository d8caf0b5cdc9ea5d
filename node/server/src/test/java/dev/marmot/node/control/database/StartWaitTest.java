package dev.marmot.node.control.database;

import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.node.control.database.StartWait.Prospect;
import java.util.stream.LongStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class StartWaitTest {
  @ParameterizedTest
  @CsvSource({"NONE, 0, 6", "ELECTING, 3600, 31", "ELECTING, 10, 15", "CATCHING_UP, 3600, 3605"})
  void application_waitsForAsLongAsItsFileCanCatchUp(Prospect prospect, long lasts, long starts) {
    StartWait wait = new StartWait();

    long second =
        LongStream.iterate(0, it -> it + 1)
            .filter(it -> wait.isOver(it * 1_000, () -> it < lasts ? prospect : Prospect.NONE))
            .findFirst()
            .orElseThrow();

    assertThat(second).isEqualTo(starts);
    assertThat(wait.isOver((second + 1) * 1_000, () -> Prospect.CATCHING_UP)).isTrue();
  }
}
