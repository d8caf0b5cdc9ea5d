package dev.marmot.sqlite.machine.store;

import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.sqlite.CaptureLimits;
import dev.marmot.sqlite.CapturedChanges;
import dev.marmot.sqlite.RowImage;
import java.sql.SQLException;
import org.junit.jupiter.api.Test;

/** Changes that are too many for one change set. */
final class CutCaptureTest extends WithReplicas {
  @Test
  void betweenAnOldRowAndANewOneOfTheSameKey_saysThatTheOldOneIsGone() throws SQLException {
    Replica a = open(1, "CREATE TABLE t(v)", "CREATE TABLE u(k TEXT PRIMARY KEY, v)");
    Replica b = open(2, "CREATE TABLE t(v)", "CREATE TABLE u(k TEXT PRIMARY KEY, v)");
    a.run("INSERT INTO t VALUES('first'),('old')");
    a.publish(b);
    a.run(
        "DELETE FROM t WHERE v='old'",
        "INSERT INTO u VALUES('large', zeroblob(200))",
        "INSERT INTO t VALUES('new')");
    long before = a.store.state().newestOwnSeq();

    CapturedChanges part = a.store.capture(before, new CaptureLimits(10, 100)).orElseThrow();
    CapturedChanges rest = a.store.capture(part.maxSeq(), Replica.ALL).orElseThrow();

    assertThat(part.complete()).isFalse();
    assertThat(part.rows()).extracting(RowImage::table).containsExactly("u", "t");
    assertThat(part.rows()).extracting(RowImage::tombstone).containsExactly(false, true);
    assertThat(rest.rows()).extracting(RowImage::movable).containsExactly(true);
    assertThat(rest.rows().get(0).key()).isEqualTo(part.rows().get(1).key());
  }
}
