package dev.marmot.node.replication.apply;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.marmot.sqlite.OpenTransactions;
import dev.marmot.sqlite.WriteYieldedException;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

final class RhythmTest {
  private static final Duration LONG = Duration.ofMinutes(1);

  private final AtomicLong commits = new AtomicLong();

  @Test
  void awaitPause_othersWriteOften_untilTheNextCommit() {
    AtomicLong looks = new AtomicLong();
    Rhythm rhythm = new Rhythm(() -> looks.incrementAndGet() / 10, LONG);

    rhythm.awaitPause();

    assertThat(looks.get()).isEqualTo(10);
  }

  @Test
  void awaitPause_noCommitFollows_losesPatience() {
    Rhythm rhythm = new Rhythm(commits::get, Duration.ofMillis(20));
    commits.incrementAndGet();

    assertThat(timed(rhythm::awaitPause)).isBetween(Duration.ofMillis(20), LONG);
  }

  @Test
  void awaitPause_nobodyWrites_atOnce() {
    Rhythm rhythm = new Rhythm(commits::get, LONG);
    await().atMost(Duration.ofMinutes(1)).until(rhythm::isQuiet);

    assertThat(timed(rhythm::awaitPause)).isLessThan(LONG);
  }

  @Test
  void gather_soonAfterAPause_waits() {
    Rhythm rhythm = new Rhythm(commits::incrementAndGet, Duration.ofSeconds(1));
    rhythm.awaitPause();

    assertThat(timed(() -> assertThat(rhythm.gather()).isTrue())).isPositive();
    await().atMost(Duration.ofMinutes(1)).until(() -> !rhythm.gather());
  }

  @Test
  void gather_nobodyWrites_doesNotWait() {
    Rhythm rhythm = new Rhythm(commits::get, LONG);
    await().atMost(Duration.ofMinutes(1)).until(rhythm::isQuiet);
    rhythm.awaitPause();

    assertThat(rhythm.gather()).isFalse();
  }

  /** SQLite's busy handler looks after 1, 3, 8, 18, 33, 53, 78, 103, 128, 178 and 228 ms. */
  @Test
  void turn_isUntilWhoeverWaitsLooksAgain_orAsLongAsTheLockWasHeld() {
    Rhythm quiet = new Rhythm(commits::get, LONG);
    await().atMost(Duration.ofMinutes(1)).until(quiet::isQuiet);
    assertThat(millis(quiet, 3)).isEqualTo(3);
    assertThat(millis(quiet, 100)).isEqualTo(35);
    assertThat(millis(quiet, 150)).isEqualTo(60);
    assertThat(millis(quiet, 1000)).isEqualTo(110);

    commits.incrementAndGet();
    assertThat(millis(quiet, 1000)).isEqualTo(1000);
  }

  private static long millis(Rhythm rhythm, long held) {
    return TimeUnit.NANOSECONDS.toMillis(rhythm.turn(TimeUnit.MILLISECONDS.toNanos(held)));
  }

  @Test
  void awaitTurn_othersHaveTheLock_waitsForIt() {
    Rhythm rhythm = new Rhythm(commits::get, LONG);
    assertThat(rhythm.awaitTurn()).isFalse();
    rhythm.leave(LONG.toNanos());
    Thread.currentThread().interrupt();
    assertThat(rhythm.awaitTurn()).isTrue();
    assertThat(Thread.interrupted()).isTrue();
  }

  @Test
  @Tag("ci")
  void isQuiet_afterACommit_notForAWhile() {
    Rhythm rhythm = new Rhythm(commits::get, LONG);
    await().atMost(Duration.ofMinutes(1)).until(rhythm::isQuiet);
    commits.incrementAndGet();

    assertThat(rhythm.isQuiet()).isFalse();
    await().atMost(Duration.ofMinutes(1)).until(rhythm::isQuiet);
  }

  @Test
  void awaitPause_noTransactionIsOpen_waitsForNoCommit() {
    AtomicLong looks = new AtomicLong();
    Rhythm rhythm =
        new Rhythm(() -> Math.min(1, looks.getAndIncrement()), () -> OpenTransactions.NONE, LONG);

    rhythm.awaitPause();

    assertThat(looks).as("at the start, and once before the write").hasValue(2);
    assertThat(rhythm.gather()).isFalse();
  }

  @Test
  void awaitPause_aTransactionIsOpen_untilItEnds() {
    AtomicLong looks = new AtomicLong();
    Rhythm rhythm =
        new Rhythm(
            commits::incrementAndGet,
            () -> looks.incrementAndGet() < 10 ? OpenTransactions.SOME : OpenTransactions.NONE,
            LONG);

    rhythm.awaitPause();

    assertThat(looks).hasValue(10);
  }

  @Test
  void awaitPause_aReaderStays_isWaitedForOnce() {
    AtomicLong looks = new AtomicLong();
    Rhythm rhythm =
        new Rhythm(
            commits::incrementAndGet,
            () -> {
              looks.incrementAndGet();
              return OpenTransactions.SOME;
            },
            Duration.ofMillis(20));
    rhythm.awaitPause();
    looks.set(0);

    rhythm.awaitPause();

    assertThat(looks).hasValue(1);
  }

  @Test
  void confirmPause_aTransactionHasBegun_yields() {
    AtomicLong looks = new AtomicLong();
    Rhythm rhythm =
        new Rhythm(
            commits::incrementAndGet,
            () -> looks.incrementAndGet() == 1 ? OpenTransactions.NONE : OpenTransactions.SOME,
            LONG);

    await()
        .atMost(Duration.ofMinutes(1))
        .untilAsserted(
            () -> { // a slow write is not repeated
              looks.set(0);
              assertThatThrownBy(
                      () -> {
                        rhythm.awaitPause();
                        rhythm.confirmPause();
                      })
                  .isInstanceOf(WriteYieldedException.class);
            });
  }

  @Test
  void spacing_afterARest_allowsAFewTransactionsAtOnce() {
    Rhythm rhythm = new Rhythm(commits::get, LONG);
    await().atMost(Duration.ofMinutes(1)).pollDelay(Duration.ofMillis(200)).until(() -> true);

    assertThat(rhythm.spacing(TimeUnit.MILLISECONDS.toNanos(50))).isZero();
    assertThat(LongStream.range(0, 10).map(i -> rhythm.spacing(LONG.toNanos())).max())
        .hasValue(LONG.toNanos());
  }

  private static Duration timed(Runnable work) {
    long begin = System.nanoTime();
    work.run();
    return Duration.ofNanos(System.nanoTime() - begin);
  }
}
