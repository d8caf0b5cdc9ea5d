package dev.marmot.sqlite.machine.store;

import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.sqlite.Conflict;
import dev.marmot.sqlite.Conflict.Reason;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.apply.ApplyTransaction;
import dev.marmot.sqlite.apply.install.InstallTransaction;
import dev.marmot.sqlite.apply.snapshot.StagedReplica;
import dev.marmot.sqlite.upgrade.FileUpgrade;
import java.sql.SQLException;
import java.util.List;
import org.junit.jupiter.api.Test;

/** One conflict is one entry, whatever became of its table when a node logs it. */
final class ConflictIdentityTest extends WithReplicas {
  private static final String TABLE = "CREATE TABLE t(k TEXT PRIMARY KEY, v)";
  private static final String COUNT = "SELECT count(*) FROM __marmot_conflict";

  private static List<RowImage> twoRows(Replica replica) throws SQLException {
    replica.run("INSERT INTO t VALUES('a',1),('b',2)");
    return replica.capture().orElseThrow().rows();
  }

  private static void log(Replica replica, List<RowImage> rows) {
    try (ApplyTransaction tx = replica.store.begin()) {
      rows.forEach(row -> tx.conflict(new Conflict(row, 2, 3, 41, Reason.OVERWRITTEN)));
      tx.commit();
    }
  }

  private static void unite(Replica receiver, Replica donor) {
    try (StagedReplica staged = donor.store.stage();
        InstallTransaction tx = receiver.store.install(staged.seal())) {
      tx.uniteConflicts();
      tx.commit();
    }
  }

  @Test
  void entryLoggedBeforeAndAfterItsTableIsDropped_isOneEntry() throws SQLException {
    Replica a = open(1, TABLE);
    Replica b = open(2, "CREATE TABLE other(x)");
    List<RowImage> rows = twoRows(a);
    log(a, rows);
    log(b, rows);

    assertThat(a.store.kept().lackingConflicts(b.store.kept().conflictHeads(0, 9))).isEmpty();
    assertThat(b.store.kept().lackingConflicts(a.store.kept().conflictHeads(0, 9))).isEmpty();
    a.run("DROP TABLE t");
    log(a, rows);
    assertThat(a.query(COUNT)).isEqualTo("2");
    unite(a, b);
    assertThat(a.query(COUNT)).isEqualTo("2");
  }

  @Test
  void entryLoggedUnderAnotherNameOfItsTable_isOneEntry() throws SQLException {
    Replica a = open(1, TABLE);
    List<RowImage> rows = twoRows(a);
    log(a, rows);
    a.run("UPDATE __marmot_conflict SET tbl=iif(id=1,'earlier','was')");

    log(a, rows);

    assertThat(a.query(COUNT)).isEqualTo("2");
  }

  @Test
  void duplicatesOfAnEarlierRelease_areRemoved_byTheUpgrade() throws SQLException {
    Replica old = open(1, TABLE);
    Replica b = open(2, TABLE);
    log(b, twoRows(old).subList(0, 1));
    log(old, twoRows(open(3, TABLE)));
    old.run(
        "UPDATE __marmot_conflict SET k=iif(id=1,x'030000000161',x'030000000162')",
        "INSERT INTO __marmot_conflict SELECT id+2,time,tbl,iif(id=1,x'ff00000000000001',"
            + "x'0000000000000002'),losing_origin,winning_origin,position,reason,image"
            + " FROM __marmot_conflict");

    FileUpgrade.run(old.file);
    old.reopen();
    unite(b, old);

    assertThat(b.query(COUNT)).isEqualTo("2");
    assertThat(old.query("SELECT count(*),max(id) FROM __marmot_conflict")).isEqualTo("2|2");
    assertThat(b.store.kept().lackingConflicts(old.store.kept().conflictHeads(0, 9))).isEmpty();
  }
}
