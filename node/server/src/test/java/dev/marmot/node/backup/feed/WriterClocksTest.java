package dev.marmot.node.backup.feed;

import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.proto.v1.FeedPiece;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Node 1 stores what a node has written at the second 10,000 of the right clocks. */
final class WriterClocksTest {
  @ParameterizedTest
  @CsvSource({
    "0, 7200, 3, 17200",
    "0, -7200, 3, 2800",
    "0, 7200, 2, 10000",
    "-7200, -7200, 1, 17200",
    "-7200, -7200, 2, 10000"
  })
  void oneWrongClockOfThree_changesNoTime(long second, long third, int writer, long written) {
    WriterClocks clocks = new WriterClocks(() -> Map.of(2, second * 1000, 3, third * 1000));
    FeedPiece piece = FeedPiece.newBuilder().setOrigin(writer).setMillis(written * 1000).build();
    assertThat(clocks.correct(piece).getMillis()).isEqualTo(10_000_000);
  }
}
