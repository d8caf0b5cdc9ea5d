package dev.marmot.node.replication.apply;

import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.node.replication.Side;
import dev.marmot.sqlite.CapturedChanges;
import dev.marmot.sqlite.Conflict;
import dev.marmot.sqlite.machine.HeldRetry.Retried;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The rules for held rows on real files: an index of node 2 refuses them until it is dropped. */
class HeldRetryTest {
  private static final String TABLE = "CREATE TABLE t(id INTEGER PRIMARY KEY, u TEXT UNIQUE, v)";

  /** Cannot be computed for a row whose value is no JSON. */
  private static final String INDEX = "CREATE UNIQUE INDEX only_here ON t(json_extract(v,'$.k'))";

  private static final String DROP = "DROP INDEX only_here";

  @TempDir private Path directory;

  private final List<Side> opened = new ArrayList<>();

  @AfterEach
  void close() throws SQLException {
    for (Side side : opened) {
      side.close();
    }
  }

  @Test
  void indexDropped_heldRowsAreStoredAndNothingIsHeld() throws SQLException {
    Side one = open(1, TABLE);
    Side two = open(2, TABLE, INDEX);
    one.run("INSERT INTO t VALUES(1,'a','x'),(2,'b','y')");
    one.publish(two);
    assertThat(two.store.kept().counts().held()).isEqualTo(2);
    assertThat(two.step()).as("nothing changed since").isFalse();

    two.run(DROP);
    assertThat(two.step()).isTrue();

    assertThat(two.query("SELECT id,u,quote(v) FROM t ORDER BY id")).isEqualTo("1|a|'x' 2|b|'y'");
    assertThat(two.store.kept().counts().held()).isZero();
    assertThat(two.capture().rows()).as("nothing is captured of it").isEmpty();
  }

  @Test
  void newerImage_endsTheHolding() throws SQLException {
    Side one = open(1, TABLE);
    Side two = open(2, TABLE, INDEX);
    one.run("INSERT INTO t VALUES(1,'a','x'),(2,'b','y')");
    one.publish(two);
    two.run(DROP);
    one.run("UPDATE t SET v=2 WHERE id=1", "DELETE FROM t WHERE id=2");
    one.publish(two);

    assertThat(two.store.kept().counts().held()).isZero();
    var unused = two.step();
    assertThat(two.query("SELECT id,u,v FROM t")).isEqualTo("1|a|2");
  }

  @Test
  void pendingKey_isNotOverwrittenByARetry_andItsLaterClaimIsAConflictEverywhere()
      throws SQLException {
    Side one = open(1, TABLE);
    Side two = open(2, TABLE, INDEX);
    one.run("INSERT INTO t VALUES(1,'a','theirs')");
    one.publish(two);
    two.run(DROP, "INSERT INTO t VALUES(1,'b','mine')");
    CapturedChanges before = two.capture();
    assertThat(before.rows().get(0).over()).as("captured before the retry").isTrue();

    assertThat(two.step()).isTrue();

    assertThat(two.query("SELECT v FROM t")).isEqualTo("mine");
    assertThat(two.store.kept().counts().held()).isZero();
    assertThat(two.conflicts()).as("nothing is decided yet").isEmpty();
    two.publish(one);
    for (Side side : List.of(one, two)) {
      assertThat(side.query("SELECT v FROM t")).isEqualTo("theirs");
      assertThat(side.conflicts())
          .singleElement()
          .satisfies(
              logged -> {
                assertThat(logged.conflict().losingOrigin()).isEqualTo(2);
                assertThat(logged.conflict().winningOrigin()).isEqualTo(1);
                assertThat(logged.conflict().reason()).isEqualTo(Conflict.Reason.INSERTED_TWICE);
              });
    }
  }

  @Test
  void rowThatWouldCollide_staysHeldUntilThereIsRoom() throws SQLException {
    Side one = open(1, TABLE);
    Side two = open(2, TABLE, INDEX);
    one.run("INSERT INTO t VALUES(1,'a','x')");
    one.publish(two);
    one.run("UPDATE t SET u='free' WHERE id=1", "INSERT INTO t VALUES(2,'a','{}')");
    CapturedChanges second = one.capture();
    // Only the second row arrives: as if the first had been refused for another reason.
    two.apply(one, second.withRows(second.rows().subList(1, 2)));

    two.run(DROP);
    two.publish(one);

    CompletableFuture<Retried> asked = two.requestRetry();
    assertThat(two.step()).isTrue();
    assertThat(asked).isCompletedWithValue(new Retried(0, 1));
    assertThat(two.query("SELECT id,u FROM t")).isEqualTo("2|a");
    assertThat(two.heldReasons()).singleElement().asString().contains("UNIQUE");

    two.run("UPDATE t SET u='moved' WHERE id=2");
    two.publish(one);
    CompletableFuture<Retried> again = two.requestRetry();
    two.step();
    assertThat(again).isCompletedWithValue(new Retried(1, 0));
    assertThat(two.query("SELECT id,u FROM t ORDER BY id")).isEqualTo("1|a 2|moved");
  }

  @Test
  void pendingCollider_defersTheHeldRow_untilItGivesUpItsValue() throws SQLException {
    Side one = open(1, TABLE);
    Side two = open(2, TABLE, INDEX);
    one.run("INSERT INTO t VALUES(1,'a','x')");
    one.publish(two);
    two.run(DROP, "INSERT INTO t VALUES(9,'a','mine')");

    assertThat(two.step()).isTrue();

    assertThat(two.query("SELECT id FROM t")).isEqualTo("9");
    assertThat(two.store.kept().counts().held()).isZero();
    assertThat(two.store.kept().counts().parked()).isEqualTo(1);
    two.run("UPDATE t SET u='b'");
    two.publish(one);
    assertThat(two.store.kept().counts().parked()).isZero();
    assertThat(one.query("SELECT id,v FROM t")).isEqualTo("1|x 9|mine");
    assertThat(two.query("SELECT id,v FROM t")).isEqualTo("1|x 9|mine");
    assertThat(two.conflicts()).isEmpty();
  }

  @Test
  void ofTwoHeldRowsThatExcludeEachOther_theLaterIsStored() throws SQLException {
    Side one = open(1, TABLE);
    Side two = open(2, TABLE, INDEX);
    one.run("INSERT INTO t VALUES(1,'a','x')");
    one.publish(two);
    one.run("DELETE FROM t WHERE id=1", "INSERT INTO t VALUES(2,'a','{}')");
    CapturedChanges second = one.capture();
    two.apply(
        one, second.withRows(second.rows().stream().filter(row -> !row.tombstone()).toList()));
    two.run(DROP);

    assertThat(two.step()).isTrue();

    assertThat(two.query("SELECT id FROM t")).isEqualTo("2");
    assertThat(two.store.kept().counts().held()).isEqualTo(1);
  }

  @Test
  void ownWriteThatOvertakes_endsTheHolding() throws SQLException {
    Side one = open(1, TABLE);
    Side two = open(2, TABLE, INDEX);
    one.run("INSERT INTO t VALUES(1,'a','{}')");
    one.publish(two);
    one.run("UPDATE t SET v='x'");
    one.publish(two);
    assertThat(two.store.kept().counts().held()).isEqualTo(1);
    two.run("UPDATE t SET v='[]'");
    two.publish(one);

    assertThat(two.store.kept().counts().held()).isZero();
    assertThat(one.query("SELECT v FROM t")).isEqualTo("[]");
    assertThat(two.query("SELECT v FROM t")).isEqualTo("[]");
    assertThat(one.conflicts()).as("the image that node 2 never showed lost").hasSize(1);
    assertThat(two.conflicts()).hasSize(1);
  }

  private Side open(int node, String... schema) throws SQLException {
    Side side = Side.open(directory, node, schema);
    opened.add(side);
    return side;
  }
}
