package dev.marmot.node.backup.feed;

import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.proto.v1.SinkState;
import dev.marmot.proto.v1.SinkTurn;
import dev.marmot.proto.v1.TurnsRequest;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Who feeds a sink, and what nodes make of each other's books. */
final class TurnsTest {
  private final Turns turns = new Turns();

  /** Returns who has the sink; 0 for nobody. */
  private int ask(int node, long term, int second, boolean able, boolean feeding) {
    TurnsRequest.Builder request =
        TurnsRequest.newBuilder().setNode(node).addAllAble(able ? List.of("a") : List.of());
    if (feeding) {
      request.addFeeding(SinkTurn.newBuilder().setName("a").setNode(node));
    }
    return turns.deal(request.build(), term, 3, TimeUnit.SECONDS.toNanos(second)).stream()
        .mapToInt(SinkTurn::getNode)
        .sum();
  }

  @Test
  void sink_staysWithItsNode_untilThatIsSilentOrUnable() {
    assertThat(ask(1, 1, 0, true, false)).as("a new leader listens first").isZero();
    assertThat(ask(2, 1, 1, true, true)).isEqualTo(2);
    assertThat(ask(1, 1, 5, true, false)).isEqualTo(2);
    assertThat(ask(1, 1, 6, true, false)).isEqualTo(1);
    assertThat(ask(2, 1, 7, true, true)).as("who comes back has lost it").isEqualTo(1);
    assertThat(ask(1, 1, 7, false, true)).isZero();
    assertThat(ask(3, 1, 7, true, false)).isEqualTo(3);
    assertThat(ask(1, 3, 20, true, false)).as("another node has led meanwhile").isZero();
  }

  @Test
  void replay_countsMoreThanAnyPosition_andRecoveryByForceLosesAll(@TempDir Path directory)
      throws IOException {
    SinkBook book = new SinkBook(directory.resolve("sinks"), "cluster");
    SinkState.Builder sink = SinkState.newBuilder().setName("a");
    book.nameHistory();
    book.merge(sink.setPosition(9).build());
    book.merge(sink.setPosition(7).build());
    assertThat(book.get("a").getPosition()).isEqualTo(9);
    book.decide(sink.clone().setPosition(2));
    book.merge(sink.setPosition(11).build());
    book.save();
    assertThat(new SinkBook(directory.resolve("sinks"), "cluster").get("a").getPosition())
        .isEqualTo(2);
    SinkBook recovered = new SinkBook(directory.resolve("sinks"), "recovered");
    assertThat(recovered.get("a").getPosition()).isEqualTo(SinkBook.LOST);
    assertThat(recovered.history()).isEmpty();
  }

  @Test
  void repeatedRecovery_continuesAllEarlierHistories(@TempDir Path directory) throws IOException {
    List<String> earlier = new ArrayList<>();
    for (String cluster : List.of("first", "interrupted", "repeated")) {
      SinkBook book = new SinkBook(directory.resolve("sinks"), cluster);
      assertThat(book.states().getContinues()).isEqualTo(String.join(" ", earlier));
      book.nameHistory();
      book.save();
      earlier.add(book.history());
    }
  }
}
