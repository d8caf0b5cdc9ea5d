package dev.marmot.node.control.database;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

final class SharedFlushTest {
  private final List<CompletableFuture<Long>> flushes = new ArrayList<>();
  private Optional<Integer> stamp = Optional.of(1);
  private long position;
  private final SharedFlush shared =
      new SharedFlush(
          () -> stamp,
          receipt -> {
            flushes.add(new CompletableFuture<>());
            return flushes.get(flushes.size() - 1);
          },
          () -> position);

  @Test
  void concurrentCallers_shareOneFlush_thatOutlivesTheFirst() {
    CompletableFuture<Long> first = shared.order(() -> true);
    CompletableFuture<Long> second = shared.order(() -> true);
    first.cancel(false);
    assertThat(second).isNotDone();

    flushes.get(0).complete(7L);
    assertThat(second).isCompletedWithValue(7L);
    assertThat(flushes).hasSize(1);
  }

  @Test
  void unchangedFile_isConfirmedAtOnce_atThePresentPosition() {
    var unused = shared.order(() -> true);
    flushes.get(0).complete(7L);
    position = 9;
    assertThat(shared.order(() -> true)).isCompletedWithValue(9L);
  }

  @Test
  void commitDuringAFlush_needsAnother() {
    var unused = shared.order(() -> true);
    stamp = Optional.of(2);
    flushes.get(0).complete(7L);
    assertThat(shared.order(() -> true)).isNotDone();
  }

  @Test
  void unknownState_isNeverShared() {
    stamp = Optional.empty();
    var unused = shared.order(() -> true);
    flushes.get(0).complete(7L);
    assertThat(shared.order(() -> true)).isNotDone();
  }

  @Test
  void rolledBackCaller_isNotConfirmedByAnothersFlush() {
    var unused = shared.order(() -> true);
    flushes.get(0).complete(7L);
    assertThat(shared.order(() -> false)).isNotDone();
    assertThat(flushes).hasSize(2);
  }

  @Test
  void failedFlush_isRepeatedForTheOthers() {
    var unused = shared.order(() -> true);
    CompletableFuture<Long> second = shared.order(() -> true);
    flushes.get(0).completeExceptionally(new IllegalStateException("rolled back"));
    assertThat(second).isNotDone();

    flushes.get(1).complete(8L);
    assertThat(second).isCompletedWithValue(8L);
  }
}
