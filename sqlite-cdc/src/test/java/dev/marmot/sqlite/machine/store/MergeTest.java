package dev.marmot.sqlite.machine.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.apply.merge.MergeSource;
import dev.marmot.sqlite.apply.snapshot.SqliteSnapshot;
import dev.marmot.sqlite.apply.snapshot.StagedReplica;
import dev.marmot.sqlite.file.bookkeeping.StoreOptions;
import dev.marmot.sqlite.file.db.PageCopy;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The merge of a new cluster's files, on real files. Node 1 is the target. */
class MergeTest {
  private static final String SHOP =
      """
      CREATE TABLE customer(id INTEGER PRIMARY KEY, name TEXT, email TEXT UNIQUE);
      CREATE TABLE orders(id INTEGER PRIMARY KEY, customer INTEGER REFERENCES customer, note);
      CREATE TABLE line(ord REFERENCES Orders(ID), n INTEGER, what, PRIMARY KEY(ord,n)) WITHOUT ROWID;
      """;

  @TempDir Path directory;
  private final Map<Integer, SqliteReplicaStore> stores = new TreeMap<>();

  @AfterEach
  void close() {
    stores.values().forEach(SqliteReplicaStore::close);
    stores.clear();
  }

  private Connection connect(int node) throws SQLException {
    return DriverManager.getConnection(
        "jdbc:sqlite:" + directory.resolve(node + ".db") + "?synchronous=OFF");
  }

  private void write(int node, String sql) throws SQLException {
    try (Connection connection = connect(node);
        Statement statement = connection.createStatement()) {
      statement.executeUpdate("BEGIN;" + sql + ";COMMIT");
    }
  }

  /** Writes the file, and then starts Marmot on it for the first time. */
  private void start(int node, String sql) throws SQLException {
    write(node, sql);
    stores.put(
        node,
        SqliteReplicaStore.open(
            directory.resolve(node + ".db"), StoreOptions.defaults("n" + node)));
  }

  private SqliteReplicaStore store(int node) {
    return Objects.requireNonNull(stores.get(node));
  }

  private void merge(String... equalTables) {
    List<MergeSource> sources = new ArrayList<>();
    for (int node = 2; node <= stores.size(); node++) {
      Path copy = directory.resolve(node + ".copy");
      store(node).merging().copyTo(copy);
      sources.add(new MergeSource(node, copy, Set.of(equalTables)));
    }
    assertThat(store(1).merging().merge(1, sources, "agreed", "yes")).hasSameSizeAs(sources);
  }

  private List<String> rows(String query) throws SQLException {
    List<String> found = new ArrayList<>();
    try (Connection connection = connect(1);
        Statement statement = connection.createStatement();
        ResultSet rows = statement.executeQuery(query)) {
      while (rows.next()) {
        found.add(rows.getString(1));
      }
    }
    return found;
  }

  private List<String> conflicts() {
    List<String> found = new ArrayList<>();
    store(1)
        .kept()
        .conflicts(
            0,
            entry -> {
              RowImage row = entry.conflict().losing();
              return found.add(
                  "n%d %s %s %s"
                      .formatted(
                          entry.conflict().losingOrigin(),
                          entry.conflict().reason(),
                          row.table(),
                          Stream.concat(row.key().stream(), row.values().stream())
                              .map(MergeTest::text)
                              .collect(Collectors.joining(","))));
            });
    return found;
  }

  private static String text(SqliteValue value) {
    if (value instanceof SqliteValue.Text text) {
      return new String(text.bytes(), StandardCharsets.UTF_8);
    }
    return value instanceof SqliteValue.Int number ? Long.toString(number.value()) : "-";
  }

  @Test
  void otherRowUnderOneKey_isLoggedWithAllBelowIt_alsoThroughAnEqualChild() throws SQLException {
    start(
        1,
        SHOP
            + "INSERT INTO customer VALUES(1,'ann','a@x'); INSERT INTO orders VALUES(1,1,'new'); INSERT INTO line VALUES(1,1,'tea')");
    start(
        2,
        SHOP
            + "INSERT INTO customer VALUES(1,'bob','b@x'),(2,'cy','c@x'); INSERT INTO orders VALUES(1,1,'new'),(2,1,'bob'),(3,2,'cy');"
            + "INSERT INTO line VALUES(1,2,'rum'),('2',1,'gin'),(3,1,'ale')");
    merge();
    assertThat(
            rows(
                "SELECT name||what FROM customer c JOIN orders o ON o.customer=c.id JOIN line ON ord=o.id"))
        .containsExactlyInAnyOrder("anntea", "cyale");
    assertThat(conflicts())
        .containsExactlyInAnyOrder(
            "n2 INSERTED_TWICE customer 1,bob,b@x",
            "n2 ORPHANED orders 2,1,bob",
            "n2 ORPHANED line 1,2,rum",
            "n2 ORPHANED line 2,1,gin");
    assertThat(store(1).meta("agreed")).contains("yes");
    assertThat(store(1).newestSeq()).as("the merged rows are no changes").isZero();
  }

  @Test
  void editedRow_keepsItsChildren_unlessACounterMayHaveNamedIt() throws SQLException {
    String schema =
        SHOP
            + "CREATE TABLE doc(k TEXT PRIMARY KEY, v); CREATE TABLE page(k TEXT PRIMARY KEY, doc REFERENCES doc);";
    start(
        1,
        schema
            + "INSERT INTO customer VALUES(1,'ann','a@x'); INSERT INTO doc VALUES('tea',1),('INV-7',1)");
    start(
        2,
        schema
            + "INSERT INTO customer VALUES(1,'anne','a@x'); INSERT INTO orders VALUES(5,1,'x'); INSERT INTO doc VALUES('tea',2),('INV-7',2); INSERT INTO page VALUES('p','tea'),('q','INV-7')");
    merge();
    assertThat(rows("SELECT id FROM orders UNION ALL SELECT k FROM page"))
        .containsExactly("5", "p");
    assertThat(conflicts())
        .containsExactlyInAnyOrder(
            "n2 OVERWRITTEN customer 1,anne,a@x",
            "n2 OVERWRITTEN doc tea,2",
            "n2 INSERTED_TWICE doc INV-7,2",
            "n2 ORPHANED page q,INV-7");
  }

  @Test
  void takenUniqueValue_andDanglingReference_giveNoChildAnotherParent() throws SQLException {
    String schema =
        SHOP + "CREATE TABLE mail(k TEXT PRIMARY KEY, address REFERENCES customer(email));";
    start(1, schema + "INSERT INTO customer VALUES(1,'ann','a@x')");
    start(
        2,
        schema
            + "INSERT INTO customer VALUES(9,'al','a@x'); INSERT INTO mail VALUES('m','a@x'); INSERT INTO orders VALUES(1,1,'dangling'),(2,9,'al'),(3,NULL,'free')");
    merge();
    assertThat(rows("SELECT note FROM orders UNION ALL SELECT k FROM mail"))
        .containsExactly("free");
    assertThat(conflicts())
        .containsExactlyInAnyOrder(
            "n2 DISPLACED customer 9,al,a@x",
            "n2 ORPHANED mail m,a@x",
            "n2 ORPHANED orders 1,1,dangling",
            "n2 ORPHANED orders 2,9,al");
  }

  @Test
  void tableWithoutAKey_isAMultiset() throws SQLException {
    String schema = "CREATE TABLE log(v, u UNIQUE);";
    start(1, schema + "INSERT INTO log VALUES('a',NULL),('b',NULL),('c',1)");
    start(2, schema + "INSERT INTO log VALUES('b',NULL),('b',NULL),('d',1),('e',NULL)");
    start(3, schema + "INSERT INTO log VALUES('e',NULL),('a',NULL)");
    write(1, "INSERT INTO log VALUES('visit',NULL)");
    write(3, "INSERT INTO log VALUES('visit',NULL)");
    merge();
    assertThat(rows("SELECT v FROM log ORDER BY v"))
        .containsExactly("a", "b", "b", "c", "e", "visit", "visit");
    assertThat(conflicts()).containsExactly("n2 DISPLACED log 3,d,1");
  }

  @Test
  void snapshot_ofAFileThatIsBeingMerged_acceptsWrites() throws SQLException {
    start(1, SHOP);
    store(1).merging().copyTo(directory.resolve("1.copy"));
    String insert = "INSERT INTO customer(name) VALUES('new')";
    assertThatThrownBy(() -> write(1, insert)).hasMessageContaining("Marmot is merging");

    try (StagedReplica staged = store(1).stage()) {
      PageCopy.copy(((SqliteSnapshot) staged.seal()).path(), directory.resolve("2.db"));
    }

    assertThatCode(() -> write(2, insert)).doesNotThrowAnyException();
  }

  @Test
  void writesSinceTheFirstStart_count_whereTablesWereEqual() throws SQLException {
    for (int node = 1; node <= 3; node++) {
      start(
          node,
          SHOP
              + "INSERT INTO customer(id,name) VALUES(1,'a'),(2,'b'),(3,'c'),(4,'d'),(5,'e'),(6,'f'); INSERT INTO orders VALUES(1,4,'old')");
    }
    write(
        1,
        "UPDATE customer SET name='a1' WHERE id=1; DELETE FROM customer WHERE id=3; INSERT INTO orders VALUES(2,5,'n1')");
    write(
        2,
        "UPDATE customer SET name='b2' WHERE id=2; DELETE FROM customer WHERE id IN (4,5); DELETE FROM orders; INSERT INTO orders VALUES(3,1,'n2'),(4,3,'late')");
    write(3, "UPDATE customer SET name='b3' WHERE id=2; INSERT INTO orders VALUES(2,6,'n3')");
    merge("customer", "orders", "line");
    assertThat(rows("SELECT name FROM customer")).containsExactly("a1", "b2", "e", "f");
    assertThat(rows("SELECT note FROM orders")).containsExactly("n1", "n2");
    assertThat(conflicts())
        .containsExactlyInAnyOrder(
            "n2 ORPHANED orders 4,3,late",
            "n3 OVERWRITTEN customer 2,b3,-",
            "n3 INSERTED_TWICE orders 2,6,n3");
  }

  @Test
  void triggersDoNotFire_searchIndexesFollow_andColumnsGoByName() throws SQLException {
    String rest =
        """
        CREATE TABLE audit(v); CREATE TRIGGER a AFTER INSERT ON t BEGIN INSERT INTO audit VALUES(new.a); END;
        CREATE VIRTUAL TABLE f USING fts5(a, content=t, content_rowid=id); CREATE VIRTUAL TABLE notes USING fts5(v);
        CREATE TRIGGER i AFTER INSERT ON t BEGIN INSERT INTO f(rowid,a) VALUES(new.id,new.a); END;
        """;
    start(
        1,
        "CREATE TABLE t(id INTEGER PRIMARY KEY, a, b);" + rest + "INSERT INTO notes VALUES('one')");
    start(
        2,
        "CREATE TABLE t(id INTEGER PRIMARY KEY, b, a);"
            + rest
            + "INSERT INTO t(a,b) VALUES('tea','x'); INSERT INTO notes VALUES('two'),('three')");
    merge();
    assertThat(rows("SELECT a||b FROM t WHERE id IN (SELECT rowid FROM f('tea'))"))
        .containsExactly("teax");
    assertThat(rows("SELECT v FROM audit")).containsExactly("tea");
    assertThat(rows("SELECT v FROM notes('one OR three')")).containsExactly("one", "three");
    assertThat(conflicts()).containsExactly("n2 INSERTED_TWICE notes 1,two");
  }

  @Test
  void rowWithoutAPlace_failsTheMerge_andChangesNothing() throws SQLException {
    start(1, "CREATE TABLE a(k PRIMARY KEY); CREATE TABLE t(k PRIMARY KEY, v NOT NULL)");
    start(
        2,
        "CREATE TABLE a(k PRIMARY KEY); CREATE TABLE t(k PRIMARY KEY, v); INSERT INTO a VALUES(1); INSERT INTO t VALUES(1,NULL)");
    assertThatThrownBy(this::merge)
        .hasMessageContaining("table t of node 1 rejects a row of node 2");
    assertThat(rows("SELECT k FROM a")).isEmpty();
    assertThat(store(1).meta("agreed")).isEmpty();
    assertThatThrownBy(() -> write(2, "INSERT INTO a VALUES(2)"))
        .hasMessageContaining("Marmot is merging");
    store(2).merging().allowWrites();
    write(2, "UPDATE t SET v=1");
    merge();
    assertThat(rows("SELECT k FROM a")).containsExactly("1");
  }

  /** Each row names its parent by a token too, which the merge does not know to be a reference. */
  @Test
  @Tag("ci")
  void randomForests_loseNoRow_andChangeNoParent() throws SQLException, IOException {
    Path root = directory;
    for (int seed = 0; seed < 12; seed++) {
      close();
      directory = Files.createDirectory(root.resolve("seed" + seed));
      Random random = new Random(seed);
      List<String> tokens = new ArrayList<>();
      for (int node = 1; node <= 3; node++) {
        List<Integer> ids = random.ints(1, 60).distinct().limit(15).boxed().toList();
        StringBuilder sql =
            new StringBuilder(
                "CREATE TABLE t(id INTEGER PRIMARY KEY, up REFERENCES t, token, meant, u UNIQUE)");
        for (int id : ids) {
          int up = random.nextInt(3) == 0 ? id : ids.get(random.nextInt(ids.size()));
          tokens.add("r%d-%d".formatted(node, id));
          sql.append(
              ";INSERT INTO t VALUES(%2$d,%3$d,'r%1$d-%2$d','r%1$d-%3$d',%4$d)"
                  .formatted(node, id, up, id + node));
        }
        start(node, sql.toString());
      }
      merge();
      assertThat(
              rows(
                  "SELECT c.token FROM t c LEFT JOIN t p ON p.id=c.up WHERE p.token IS NOT c.meant"))
          .as("seed %d", seed)
          .isEmpty();
      List<String> kept = rows("SELECT token FROM t");
      conflicts().forEach(entry -> kept.add(entry.split(",", -1)[2]));
      assertThat(kept).as("seed %d", seed).containsExactlyInAnyOrderElementsOf(tokens);
    }
  }
}
