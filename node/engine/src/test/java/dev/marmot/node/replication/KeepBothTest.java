package dev.marmot.node.replication;

import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.sqlite.CapturedChanges;
import dev.marmot.sqlite.Conflict;
import dev.marmot.sqlite.Conflict.Reason;
import dev.marmot.sqlite.LoggedConflict;
import dev.marmot.sqlite.file.bookkeeping.StoreOptions;
import dev.marmot.sqlite.file.keys.KeyOwner;
import dev.marmot.sqlite.file.settings.SharedOptions;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** In a table without key blocks, of two rows that got one INTEGER PRIMARY KEY, both stay. */
class KeepBothTest {
  private static final String[] SHOP = {
    "CREATE TABLE orders(id INTEGER PRIMARY KEY, customer TEXT, replaces INTEGER REFERENCES"
        + " orders)",
    "CREATE TABLE items(code TEXT PRIMARY KEY, order_id INTEGER REFERENCES orders(id), n)"
  };

  @TempDir Path directory;

  private Side open(int node, String... schema) throws SQLException {
    SharedOptions noBlocks = SharedOptions.of(Map.of("no-key-blocks", "*"));
    KeyOwner owner = new KeyOwner(node, Set.of(1, 2, 3), false, noBlocks);
    return Side.open(directory, node, StoreOptions.defaults("n" + node).withKeysOf(owner), schema);
  }

  private static void order(Side origin, CapturedChanges changes, List<Side> sides) {
    sides.forEach(side -> side.apply(origin, changes));
  }

  private static void assertSame(List<Side> sides, String query, String expected)
      throws SQLException {
    for (Side side : sides) {
      assertThat(side.query(query)).isEqualTo(expected);
      assertThat(side.query("PRAGMA foreign_key_check")).isEmpty();
      assertThat(side.query("PRAGMA integrity_check")).isEqualTo("ok");
    }
  }

  private static String text(LoggedConflict logged) {
    Conflict conflict = logged.conflict();
    return "%s %d now %d of n%d, taken by n%d"
        .formatted(
            conflict.reason(),
            conflict.losing().rowid().orElseThrow(),
            conflict.now().orElseThrow().rowid().orElseThrow(),
            conflict.losingOrigin(),
            conflict.winningOrigin());
  }

  @Test
  void keyThatACheckBounds_doesNotMove() throws SQLException {
    String single = "CREATE TABLE setup(id INTEGER PRIMARY KEY CHECK(id=1), v)";
    try (Side one = open(1, single);
        Side two = open(2, single)) {
      List<Side> both = List.of(one, two);
      one.run("INSERT INTO setup(v) VALUES('earlier')");
      two.run("INSERT INTO setup(v) VALUES('later')");
      CapturedChanges first = one.capture();
      CapturedChanges second = two.capture();
      order(one, first, both);
      order(two, second, both);

      assertSame(both, "SELECT id,v FROM setup", "1|earlier");
    }
  }

  @Test
  void insertedOnTwoNodes_bothStay_andTheConflictLogHasBothKeys() throws SQLException {
    try (Side one = open(1, SHOP);
        Side two = open(2, SHOP)) {
      List<Side> both = List.of(one, two);
      one.run("INSERT INTO orders(customer) VALUES('Ann')");
      two.run("INSERT INTO orders(customer) VALUES('Bob'),('Cy')");
      CapturedChanges first = one.capture();
      CapturedChanges second = two.capture();
      order(one, first, both);
      order(two, second, both);

      assertSame(both, "SELECT id,customer FROM orders ORDER BY id", "1|Ann 2|Cy 1000000000|Bob");
      for (Side side : both) {
        assertThat(side.conflicts().stream().map(KeepBothTest::text))
            .containsExactly("RENUMBERED 1 now 1000000000 of n2, taken by n1");
      }
      one.run("INSERT INTO orders(customer) VALUES('Di')");
      two.run("INSERT INTO orders(customer) VALUES('Eve')");
      CapturedChanges third = one.capture();
      CapturedChanges fourth = two.capture();
      order(one, third, both);
      order(two, fourth, both);
      assertSame(
          both,
          "SELECT id,customer FROM orders WHERE id>2 ORDER BY id",
          "999999999|Eve 1000000000|Bob 1000000001|Di");
    }
  }

  @Test
  void rowsThatReferenceIt_follow_whetherTheyAreSentOrNot() throws SQLException {
    try (Side one = open(1, SHOP);
        Side two = open(2, SHOP);
        Side three = open(3, SHOP)) {
      List<Side> all = List.of(one, two, three);
      two.run("PRAGMA foreign_keys=ON");
      one.run(
          "INSERT INTO orders(customer) VALUES('Ann')", "INSERT INTO items VALUES('a',1,'Ann')");
      two.run(
          "INSERT INTO orders(customer) VALUES('Bob')", "INSERT INTO items VALUES('b',1,'Bob')");
      CapturedChanges first = one.capture();
      CapturedChanges second = two.capture();
      two.run(
          "INSERT INTO items VALUES('c',1,'Bob')",
          "INSERT INTO orders(customer,replaces) VALUES('Bob',1)");
      CapturedChanges third = two.store.capture(second.maxSeq(), Side.ALL).orElseThrow();
      two.run("INSERT INTO items VALUES('d',1,'Bob')", "UPDATE items SET n='Bob' WHERE code='b'");
      order(one, first, all);
      order(two, second, all);
      String owners = "SELECT code,customer=n FROM items JOIN orders ON id=order_id ORDER BY code";
      assertThat(two.query(owners)).isEqualTo("a|1 b|1 c|1 d|1");
      assertThat(three.query(owners)).isEqualTo("a|1 b|1");
      order(two, third, all);
      order(two, two.capture(), all);

      assertSame(all, owners, "a|1 b|1 c|1 d|1");
      assertSame(all, "SELECT id,customer,replaces FROM orders WHERE id=2", "2|Bob|1000000000");
      assertThat(three.conflicts()).hasSize(1);
    }
  }

  @Test
  void keyThatTheApplicationGives_staysWithTheRowThatIsOrderedFirst() throws SQLException {
    try (Side one = open(1, SHOP);
        Side two = open(2, SHOP)) {
      List<Side> both = List.of(one, two);
      one.run("INSERT INTO orders(id,customer) VALUES(7,'Ann')");
      two.run("INSERT INTO orders(id,customer) VALUES(7,'Bob')");
      CapturedChanges first = one.capture();
      CapturedChanges second = two.capture();
      order(one, first, both);
      order(two, second, both);

      assertSame(both, "SELECT id,customer FROM orders", "7|Ann");
      assertThat(one.conflicts())
          .extracting(logged -> logged.conflict().reason())
          .containsExactly(Reason.INSERTED_TWICE);
    }
  }

  @Test
  void insertedAndDeletedAgain_leavesTheOtherRowAlone() throws SQLException {
    try (Side one = open(1, SHOP);
        Side two = open(2, SHOP)) {
      List<Side> both = List.of(one, two);
      one.run("INSERT INTO orders(customer) VALUES('Ann')");
      two.run("INSERT INTO orders(customer) VALUES('Bob')", "DELETE FROM orders");
      CapturedChanges first = one.capture();
      CapturedChanges second = two.capture();
      order(one, first, both);
      order(two, second, both);

      assertSame(both, "SELECT id,customer FROM orders", "1|Ann");
      assertThat(two.conflicts()).isEmpty();
    }
  }

  /** Nothing can have the new key, unless an application gave it to a row of its own. */
  @Test
  void newKeyThatIsTaken_theMovedRowIsInTheConflictLog() throws SQLException {
    try (Side one = open(1, SHOP);
        Side two = open(2, SHOP)) {
      List<Side> both = List.of(one, two);
      one.run("INSERT INTO orders(customer) VALUES('Ann')");
      two.run("INSERT INTO orders(customer) VALUES('Bob')");
      CapturedChanges first = one.capture();
      CapturedChanges second = two.capture();
      one.run("INSERT INTO orders(id,customer) VALUES(1000000000,'in the way')");
      order(one, first, both);
      order(one, one.capture(), both);
      order(two, second, both);

      assertSame(both, "SELECT id,customer FROM orders", "1|Ann 1000000000|in the way");
      for (Side side : both) {
        assertThat(side.conflicts())
            .extracting(logged -> logged.conflict().reason())
            .containsExactlyInAnyOrder(Reason.RENUMBERED, Reason.INSERTED_TWICE);
      }
    }
  }

  @Test
  void newKeyThatItsOwnOriginHasGiven_theRowThereIsInTheConflictLog() throws SQLException {
    try (Side one = open(1, SHOP);
        Side two = open(2, SHOP)) {
      List<Side> both = List.of(one, two);
      one.run("INSERT INTO orders(customer) VALUES('Ann')");
      two.run("INSERT INTO orders(customer) VALUES('Bob')");
      CapturedChanges first = one.capture();
      CapturedChanges second = two.capture();
      two.run("INSERT INTO orders(id,customer) VALUES(1000000000,'in the way')");
      order(one, first, both);
      order(two, second, both);
      order(two, two.capture(), both);

      assertSame(both, "SELECT id,customer FROM orders", "1|Ann 1000000000|Bob");
      assertThat(two.conflicts())
          .extracting(logged -> logged.conflict().reason())
          .containsExactlyInAnyOrder(Reason.RENUMBERED, Reason.INSERTED_TWICE);
    }
  }

  @Test
  void triggersOfTheApplication_doNotSeeIt_butSearchIndexesDo() throws SQLException {
    String[] schema = {
      SHOP[0],
      SHOP[1],
      "CREATE TABLE audit(what)",
      "CREATE TRIGGER ou AFTER UPDATE ON orders BEGIN INSERT INTO audit VALUES('order'); END",
      "CREATE TRIGGER iu AFTER UPDATE ON items BEGIN INSERT INTO audit VALUES('item'); END",
      "CREATE VIRTUAL TABLE f USING fts5(order_id, content='items')",
      "CREATE TRIGGER fi AFTER INSERT ON items BEGIN"
          + " INSERT INTO f(rowid,order_id) VALUES(NEW.rowid,NEW.order_id); END",
      "CREATE TRIGGER fd AFTER DELETE ON items BEGIN"
          + " INSERT INTO f(f,rowid,order_id) VALUES('delete',OLD.rowid,OLD.order_id); END"
    };
    try (Side one = open(1, schema);
        Side two = open(2, schema)) {
      List<Side> both = List.of(one, two);
      one.run("INSERT INTO orders(customer) VALUES('Ann')");
      two.run("INSERT INTO orders(customer) VALUES('Bob')", "INSERT INTO items VALUES('b',1,0)");
      CapturedChanges first = one.capture();
      CapturedChanges second = two.capture();
      two.run("INSERT INTO items VALUES('c',1,0)");
      order(one, first, both);
      order(two, second, both);
      order(two, two.capture(), both);

      assertSame(both, "SELECT count(*) FROM f WHERE f MATCH '1000000000'", "2");
      assertSame(both, "SELECT count(*) FROM audit", "0");
      for (Side side : both) {
        side.run("INSERT INTO f(f,rank) VALUES('integrity-check',1)");
      }
    }
  }

  @Test
  void movedInASnapshot_whatIsPendingFollows() throws SQLException {
    try (Side one = open(1, SHOP);
        Side two = open(2, SHOP)) {
      List<Side> both = List.of(one, two);
      one.run("INSERT INTO orders(customer) VALUES('Ann')");
      two.run("INSERT INTO orders(customer) VALUES('Bob')", "INSERT INTO items VALUES('b',1,0)");
      CapturedChanges first = one.capture();
      CapturedChanges second = two.capture();
      two.run("INSERT INTO items VALUES('c',1,0)", "UPDATE orders SET customer='Bo'");
      order(one, first, List.of(one));
      order(two, second, List.of(one));
      two.install(one);

      order(two, two.capture(), both);
      assertSame(both, "SELECT id,customer FROM orders", "1|Ann 1000000000|Bo");
      assertSame(both, "SELECT code,order_id FROM items", "b|1000000000 c|1000000000");
      assertThat(two.conflicts()).hasSize(1);
    }
  }

  /** While nodes are restarted one by one, the option of the node that inserts a row counts. */
  @Test
  void nodesWithDifferentOptions_agree() throws SQLException {
    try (Side one = open(1, SHOP);
        Side two = Side.open(directory, 2, SHOP);
        Side three = open(3, SHOP)) {
      List<Side> all = List.of(one, two, three);
      for (Side side : all) {
        side.run("INSERT INTO orders(customer) VALUES('of ' || (SELECT count(*) FROM orders))");
        side.run("INSERT INTO items VALUES(hex(randomblob(8)),1,0)");
      }
      CapturedChanges first = one.capture();
      CapturedChanges second = two.capture();
      CapturedChanges third = three.capture();
      order(one, first, all);
      order(two, second, all);
      order(three, third, all);

      assertSame(all, "SELECT id FROM orders ORDER BY id", "1 1000000000");
      assertSame(all, "SELECT order_id,count(*) FROM items GROUP BY 1", "1|2 1000000000|1");
      for (Side side : all) {
        assertThat(side.conflicts())
            .extracting(logged -> logged.conflict().reason())
            .containsExactly(Reason.EQUAL, Reason.RENUMBERED);
      }
    }
  }

  /** The key of such a row may be that of another row elsewhere. */
  @Test
  void keyInTheKeyOfAnotherRow_isNotChanged() throws SQLException {
    String[] schema = {
      "CREATE TABLE tags(id INTEGER PRIMARY KEY, name)",
      "CREATE TABLE tagged(tag REFERENCES tags, what TEXT, PRIMARY KEY(tag, what))"
    };
    try (Side one = open(1, schema);
        Side two = open(2, schema)) {
      List<Side> both = List.of(one, two);
      one.run("INSERT INTO tags(name) VALUES('new')");
      two.run("INSERT INTO tags(name) VALUES('old')", "INSERT INTO tagged VALUES(1,'hat')");
      CapturedChanges first = one.capture();
      CapturedChanges second = two.capture();
      order(one, first, both);
      order(two, second, both);

      assertSame(both, "SELECT name,what FROM tags LEFT JOIN tagged ON tag=id", "new|null");
      assertThat(one.conflicts())
          .extracting(logged -> logged.conflict().reason())
          .containsExactly(Reason.INSERTED_TWICE, Reason.ORPHANED);
    }
  }
}
