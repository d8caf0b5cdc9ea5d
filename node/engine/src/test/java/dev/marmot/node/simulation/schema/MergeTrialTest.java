package dev.marmot.node.simulation.schema;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Merging in random schedules. {@code -Dseed=} runs one again; the campaign is {@code
 * scripts/simulate --merging}.
 */
@Tag("slow")
final class MergeTrialTest {
  /** In the large ones a repair, or a parent that is inserted twice, removes contested rows. */
  private static final long[] SEEDS = {1, 2, 3, 4, 51023, 51240, 53019, 80294};

  @TempDir Path directory;

  /** Under the rule follow, an increment meets the row that has won the key of its own. */
  @Test
  void incrementOfALostClaim_isLogged() {
    assertThatCode(
            () ->
                new MergeTrial(1799390937313026L, directory, new TreeMap<>())
                    .run(MergeTrial.ROUNDS))
        .doesNotThrowAnyException();
  }

  @Test
  void concurrentWrites_giveTheRowsOfOneServer() throws IOException {
    Long one = Long.getLong("seed");
    Map<String, Integer> events = new TreeMap<>();
    for (long seed : one == null ? SEEDS : new long[] {one}) {
      Path place = Files.createTempDirectory(directory, "seed");
      assertThatCode(
              () -> new MergeTrial(seed, place, events).run(one == null ? 6 : MergeTrial.ROUNDS))
          .as("seed %d", seed)
          .doesNotThrowAnyException();
    }
    if (one == null) {
      assertThat(events)
          .containsKeys(
              "kills",
              "installs",
              "schema changes",
              "upgrades",
              "rows sent as PATCH",
              "rows compared with the oracle");
    }
  }
}
