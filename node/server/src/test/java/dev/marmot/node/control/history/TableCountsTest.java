package dev.marmot.node.control.history;

import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.TableShape;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class TableCountsTest {
  private static final long SECOND = 1_000_000_000;

  private static List<RowImage> rows(String... tables) {
    return Stream.of(tables)
        .map(table -> new TableShape(table, true, List.of(), List.of()))
        .map(shape -> new RowImage(shape, List.of(), List.of(), true, false, 0))
        .toList();
  }

  @Test
  void rows_countByTableAndOrigin_forAMinute() {
    TableCounts counts = new TableCounts(1, 0);
    counts.count(1, rows("a", "a", "b", "a"));
    counts.count(2, rows("b", "b"));
    counts.count(3, rows());
    counts.advance(10 * SECOND);
    assertThat(counts.rates())
        .map(rate -> List.of(rate.getTable(), rate.getLocalPerSecond(), rate.getRemotePerSecond()))
        .containsExactly(List.of("a", 0.3, 0.0), List.of("b", 0.1, 0.2));
    counts.advance(60 * SECOND);
    assertThat(counts.rates().get(0).getLocalPerSecond()).isEqualTo(0.05);
    counts.advance(65 * SECOND);
    assertThat(counts.rates()).isEmpty();
  }
}
