package dev.marmot.node.replication.origin;

import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.sqlite.CaptureLimits;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class LargeTransactionsTest {
  private static final CaptureLimits WHOLE = new CaptureLimits(20_000, 1 << 20);

  private final LargeTransactions large = new LargeTransactions(WHOLE);

  /** Where each change set ends when each row of the log has a key of its own. */
  private List<Long> ends(long after, long newest) {
    List<Long> ends = new ArrayList<>();
    for (long at = after; at < newest; at = ends.get(ends.size() - 1)) {
      CaptureLimits limits = large.limits(at);
      long rows = Math.min(newest, limits.maxSeq()) - at;
      ends.add(at + (rows > limits.rows() ? limits.part() : rows));
    }
    return ends;
  }

  @Test
  void transactionThatFits_isWhole() {
    large.look(100, 1);
    large.look(20_100, 2);
    assertThat(ends(100, 20_100)).containsExactly(20_100L);
  }

  @Test
  void transactionThatDoesNotFit_comesInSmallParts_whatIsAroundItDoesNot() {
    large.look(100, 1);
    large.look(50_100, 2);
    large.look(60_100, 100);
    List<Long> ends = ends(0, 60_100);
    assertThat(ends).hasSize(52).startsWith(100L, 1_100L, 2_100L).endsWith(50_100L, 60_100L);
  }

  @Test
  void transactionThatChangedFewRowsOften_isWhole() {
    large.look(0, 1);
    large.look(1_000_000, 2);
    assertThat(large.limits(0)).isEqualTo(WHOLE.orElse(1_000).upTo(1_000_000));
  }

  @Test
  void backlogWhoseCommitsNobodySaw_isCutAsSeldomAsPossible() {
    large.look(50_000, 1);
    assertThat(ends(0, 50_000)).containsExactly(20_000L, 40_000L, 50_000L);
  }

  @Test
  void rowsThatManyTransactionsMayHaveWritten_areCutAsSeldomAsPossible() {
    large.look(0, 1);
    large.look(50_000, 100);
    assertThat(ends(0, 50_000)).containsExactly(20_000L, 40_000L, 50_000L);
  }

  @Test
  void looksWhileTheClockStands_countOnce() {
    large.look(0, 1);
    large.look(25_000, 1);
    large.look(50_000, 100);
    assertThat(ends(0, 50_000)).hasSize(3);
  }

  @Test
  void nothingLeftWithinTheLimits_goesOnBehindThem() {
    large.look(10, 1);
    large.look(50_000, 2);
    assertThat(large.forget()).isTrue();
    assertThat(large.limits(0)).isEqualTo(WHOLE);
    assertThat(large.forget()).isFalse();
  }
}
