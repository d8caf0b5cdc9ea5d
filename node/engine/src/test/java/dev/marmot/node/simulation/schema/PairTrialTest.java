package dev.marmot.node.simulation.schema;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code -Dseed=} runs one schema again; the campaign is {@code scripts/simulate --pairs}. */
@Tag("ci")
final class PairTrialTest {
  @Test
  void concurrentStatements_endAsOnAPlainFileOrAsTheManualSays(@TempDir Path directory)
      throws Exception {
    Long one = Long.getLong("seed");
    Map<String, Integer> events = new TreeMap<>();
    for (long seed : one == null ? new long[] {1, 2, 3} : new long[] {one}) {
      new PairTrial(seed, Files.createTempDirectory(directory, "seed"), events)
          .run(one == null ? 20 : PairTrial.PAIRS);
    }
    assertThat(events).containsKeys("outcome SERIAL_ORDER", "outcome ONE_WRITE_UNDONE");
  }
}
