package dev.marmot.node.simulation.schema;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.marmot.sqlite.file.bookkeeping.SchemaRule;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Random migrations against a plain SQLite file. {@code -Dseed=} runs one again; the campaign is
 * {@code scripts/simulate --single-writer}.
 */
@Tag("slow")
final class SingleWriterTest {
  private static final int SCHEDULES = 6;

  @TempDir Path directory;

  @Test
  void nodesFeedAndRestore_equalThePlainFile() throws Exception {
    Long one = Long.getLong("seed");
    Map<String, Integer> events = new TreeMap<>();
    for (long seed :
        one == null ? LongStream.rangeClosed(1, SCHEDULES).toArray() : new long[] {one}) {
      new SingleWriterTrial(seed, events)
          .run(Files.createDirectory(directory.resolve("seed" + seed)));
    }
    if (one == null) {
      assertThat(events)
          .containsKeys(
              "author stops",
              "node 2 is killed at work",
              "node 3 returns by snapshot",
              "scripts that fail on both files");
    }
  }

  /** Followers delete what violates a new constraint before the migration's rows repair it. */
  @Test
  void plantedDeletions_areFound() {
    assertThatThrownBy(
            () -> {
              for (long seed = 1; seed <= SCHEDULES; seed++) {
                new SingleWriterTrial(seed, new TreeMap<>(), SchemaRule.SEEN_ROWS_WAIT)
                    .run(Files.createDirectory(directory.resolve("seed" + seed)));
              }
            })
        .isInstanceOf(AssertionError.class)
        .hasMessageMatching("(?s).*(the plain file|conflicts on node|followers that sent rows).*");
  }
}
