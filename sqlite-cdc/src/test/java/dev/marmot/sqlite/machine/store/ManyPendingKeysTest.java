package dev.marmot.sqlite.machine.store;

import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.apply.ApplyTransaction;
import java.sql.SQLException;
import java.util.List;
import org.junit.jupiter.api.Test;

/** More keys than are kept in memory. */
class ManyPendingKeysTest extends WithReplicas {
  private static final String ROWS =
      "WITH RECURSIVE n(i) AS (SELECT %d UNION ALL SELECT i+1 FROM n WHERE i<%d)"
          + " INSERT INTO t SELECT printf('%%0%dd', i) FROM n";

  @Test
  void keysStayPending_whileTheyMoveOutOfMemory_alsoWhenThatIsRolledBack() throws SQLException {
    Replica a = open(1, "CREATE TABLE t(k TEXT PRIMARY KEY)");
    a.run(ROWS.formatted(1, 2, 10));
    List<RowImage> first = a.capture().orElseThrow().rows();
    try (ApplyTransaction transaction = a.store.begin()) {
      transaction.commit();
    }
    // So few rows of the log are read in the transaction itself.
    a.run(ROWS.formatted(3, 47, 100_000));
    for (int round = 0; round < 2; round++) {
      try (ApplyTransaction transaction = a.store.begin()) {
        assertThat(transaction.row(first.get(0)).pending()).isPresent();
        transaction.row(first.get(0)).settle();
        assertThat(transaction.row(first.get(0)).pending()).isEmpty();
        assertThat(transaction.row(first.get(1)).pending()).isPresent();
      }
    }

    a.run(ROWS.formatted(48, 1_000, 10));
    try (ApplyTransaction transaction = a.store.begin()) {
      assertThat(transaction.row(first.get(0)).pending()).isPresent();
      transaction.settleUpTo(a.store.newestSeq());
      transaction.commit();
    }
    a.run("DELETE FROM t WHERE k=printf('%010d', 2)");
    try (ApplyTransaction transaction = a.store.begin()) {
      assertThat(transaction.row(first.get(0)).pending()).isEmpty();
      assertThat(transaction.row(first.get(1)).pending()).hasValue(a.store.newestSeq());
    }
  }

  /** A key that moves puts all keys into the table. No change set need name it afterwards. */
  @Test
  void movedKey_isSettledWithItsLogRow_whileNewerKeysArePending() throws SQLException {
    Replica a = open(1, "CREATE TABLE t(v)");
    a.run("INSERT INTO t VALUES('moves')");
    RowImage inserted = a.capture().orElseThrow().rows().get(0);
    long sent = a.store.newestSeq();
    a.run("INSERT INTO t VALUES('newer')");
    RowImage moved;
    try (ApplyTransaction transaction = a.store.begin()) {
      moved = transaction.under(inserted, 900);
      transaction.row(inserted).moveTo(moved, sent);
      assertThat(transaction.row(moved).pending()).hasValue(sent);
      transaction.trimChangeLog(sent);
      transaction.commit();
    }
    try (ApplyTransaction transaction = a.store.begin()) {
      assertThat(transaction.row(moved).pending()).isEmpty();
      assertThat(transaction.row(transaction.under(inserted, 2)).pending()).isPresent();
    }
  }
}
