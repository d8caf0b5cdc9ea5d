package dev.marmot.sqlite.file.db;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.marmot.sqlite.WriteYieldedException;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/** With a clock and locks that the test sets. */
class WriteTurnTest {
  private static final WalLocks READING = new WalLocks(Set.of(5L), Set.of(), 0, 0);
  private static final WalLocks WRITING = new WalLocks(Set.of(5L), Set.of(5L), 0, 0);
  private static final long STEP = 10;
  private static final long LIMIT = ApplicationTransactions.LIMIT.toMillis();

  private WalLocks locks = WalLocks.NONE;
  private long millis;
  private final ApplicationTransactions application =
      new ApplicationTransactions(() -> locks, () -> TimeUnit.MILLISECONDS.toNanos(millis));

  /** Whether the turn comes while the locks are held for so long. */
  private boolean comes(WriteTurn turn, WalLocks held, long duration) {
    locks = held;
    for (long end = millis + duration; millis < end; millis += STEP) {
      if (turn.hasCome()) {
        return true;
      }
    }
    return false;
  }

  @Test
  void idleApplication_isNotWaitedFor() {
    assertThat(application.turn(true).hasCome()).isTrue();
  }

  @Test
  void afterALongTransaction_aShortGapIsNoPause() {
    WriteTurn turn = application.turn(false);
    assertThat(comes(turn, READING, 800)).isFalse();
    assertThat(comes(turn, WalLocks.NONE, 200)).isFalse();
    assertThat(comes(turn, READING, 20)).isFalse();
    assertThat(comes(turn, WalLocks.NONE, 200)).isFalse();
    assertThat(comes(turn, WalLocks.NONE, 100)).isTrue();
  }

  @Test
  void withoutAnyPause_aGapWillDo() {
    WriteTurn turn = application.turn(false);
    assertThat(comes(turn, READING, 800)).isFalse();
    assertThat(comes(turn, WalLocks.NONE, STEP)).isFalse();
    assertThat(comes(turn, READING, 4_000)).isFalse();
    assertThat(comes(turn, WalLocks.NONE, STEP)).isTrue();
  }

  @Test
  void writer_isWaitedForOnlyDuringAMigration() {
    assertThat(comes(application.turn(false), WRITING, STEP)).isTrue();
    assertThat(comes(application.turn(true), WRITING, 2_000)).isFalse();
  }

  @Test
  void readerThatNeverEnds_isReported_andWaitedForOnce() {
    WriteTurn turn = application.turn(true);
    assertThat(comes(turn, READING, LIMIT - STEP)).isFalse();
    assertThat(application.warning().orElseThrow()).contains("waited 59 s", "[5]");
    assertThat(comes(turn, READING, 3 * STEP)).isTrue();
    assertThat(application.warning().orElseThrow()).contains("writes without waiting");

    millis += 2 * LIMIT;
    assertThat(application.turn(true).hasCome()).isTrue();
    assertThat(application.warning()).isEmpty();
    assertThat(comes(application.turn(true), WalLocks.NONE, STEP)).isTrue();
    assertThat(comes(application.turn(true), READING, 1_000)).as("its next one").isFalse();
  }

  @Test
  void overlappingReaders_delayAWriteOnlyUpToTheLimit() {
    WriteTurn turn = application.turn(true);
    for (long process = 1; millis < LIMIT; process++) {
      assertThat(comes(turn, new WalLocks(Set.of(process), Set.of(), 0, 0), 1_000)).isFalse();
    }
    assertThat(turn.hasCome()).isTrue();
    assertThat(comes(application.turn(true), READING, STEP)).as("the next write").isTrue();
  }

  @Test
  void readerThatOutlastsManyCommits_isNotWaitedFor() {
    for (int commits = 0; commits <= ApplicationTransactions.OUTDATING_COMMITS; commits++) {
      locks = new WalLocks(Set.of(5L), Set.of(), 0, commits);
      assertThat(application.anyReading())
          .isEqualTo(commits < ApplicationTransactions.OUTDATING_COMMITS);
    }
  }

  @Test
  void transactionThatBeginsDuringTheWrite_rollsItBack() throws SQLException {
    AtomicInteger readsLeft = new AtomicInteger();
    AtomicInteger attempts = new AtomicInteger();
    WriteTurn turn =
        new ApplicationTransactions(
                () -> readsLeft.getAndDecrement() > 0 ? READING : WalLocks.NONE, () -> 0)
            .turn(true);
    try (Connection file = DriverManager.getConnection("jdbc:sqlite::memory:")) {
      Statements.execute(file, "CREATE TABLE t(attempt)");
      var unused =
          turn.write(
              file,
              "write",
              () -> {
                Statements.execute(
                    file, "INSERT INTO t VALUES(" + attempts.incrementAndGet() + ")");
                readsLeft.set(attempts.get() == 1 ? 2 : 0);
                return true;
              });
      assertThat(Statements.text(file, "SELECT group_concat(attempt) FROM t")).hasValue("2");
    }
  }

  @Test
  void longWrite_isRolledBackOnlyOnce() {
    WriteTurn turn = application.turn(true);
    application.applyIn(turn);
    assertThat(turn.hasCome()).isTrue();
    locks = READING;
    millis += TimeUnit.NANOSECONDS.toMillis(WriteTurn.ROLLBACK_NANOS);
    assertThatThrownBy(application::confirmApply).isInstanceOf(WriteYieldedException.class);
    application.confirmApply();
  }
}
