package dev.marmot.node.replication.apply;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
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
    await().until(rhythm::isQuiet);

    assertThat(timed(rhythm::awaitPause)).isLessThan(LONG);
  }

  @Test
  void gather_soonAfterAPause_waits() {
    Rhythm rhythm = new Rhythm(commits::incrementAndGet, Duration.ofSeconds(1));
    rhythm.awaitPause();

    assertThat(timed(() -> assertThat(rhythm.gather()).isTrue())).isPositive();
    await().until(() -> !rhythm.gather());
  }

  @Test
  void gather_nobodyWrites_doesNotWait() {
    Rhythm rhythm = new Rhythm(commits::get, LONG);
    await().until(rhythm::isQuiet);
    rhythm.awaitPause();

    assertThat(rhythm.gather()).isFalse();
  }

  /** SQLite's busy handler looks after 1, 3, 8, 18, 33, 53, 78, 103, 128, 178 and 228 ms. */
  @Test
  void turn_isUntilWhoeverWaitsLooksAgain_orAsLongAsTheLockWasHeld() {
    Rhythm quiet = new Rhythm(commits::get, LONG);
    await().until(quiet::isQuiet);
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
  void isQuiet_afterACommit_notForAWhile() {
    Rhythm rhythm = new Rhythm(commits::get, LONG);
    await().until(rhythm::isQuiet);
    commits.incrementAndGet();

    assertThat(rhythm.isQuiet()).isFalse();
    await().until(rhythm::isQuiet);
  }

  private static Duration timed(Runnable work) {
    long begin = System.nanoTime();
    work.run();
    return Duration.ofNanos(System.nanoTime() - begin);
  }
}
