package dev.marmot.sqlite.migration.apply;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.file.ddl.FileSchema;
import dev.marmot.sqlite.file.ddl.MigratedTable;
import dev.marmot.sqlite.file.ddl.SchemaObject;
import dev.marmot.sqlite.file.ddl.SchemaObject.Kind;
import dev.marmot.sqlite.file.triggers.TestFile;
import dev.marmot.sqlite.migration.apply.SchemaRows.SchemaRow;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SchemaConversionTest {
  private static final String SHOP =
      """
      CREATE TABLE customer(id INTEGER PRIMARY KEY AUTOINCREMENT, name TEXT, age INT DEFAULT 5);;
      CREATE TABLE purchase(id INTEGER PRIMARY KEY,
        customer INT REFERENCES customer(id) ON DELETE CASCADE, item TEXT);;
      CREATE INDEX by_name ON customer(name);;
      CREATE VIEW names AS SELECT name FROM customer;;
      CREATE TABLE seen(n);;
      CREATE TRIGGER z AFTER INSERT ON customer BEGIN INSERT INTO seen VALUES('z'); END;;
      CREATE TRIGGER a AFTER INSERT ON customer BEGIN INSERT INTO seen VALUES('a'); END
      """;

  private static final String ROWS =
      "INSERT INTO customer(id,name) VALUES(1,'x'),(2,'y'),(9,'z');;DELETE FROM customer WHERE"
          + " id=9;;INSERT INTO purchase VALUES(1,1,'tea'),(2,2,'pot');;DELETE FROM seen";

  @TempDir private Path directory;

  private ConvertedFile shop() throws Exception {
    ConvertedFile file = new ConvertedFile(directory, SHOP);
    file.execute(ROWS);
    return file;
  }

  @Test
  void renamesAndNewColumns_writeNoRow_andFollowEverywhere() throws Exception {
    try (ConvertedFile file = shop()) {
      List<String> before = file.query("SELECT seq FROM __marmot_change_log");
      long pages = Long.parseLong(file.query("PRAGMA freelist_count").get(0));
      file.follow(
          "ALTER TABLE customer RENAME TO client;;ALTER TABLE client RENAME COLUMN name TO called;;"
              + "ALTER TABLE client ADD COLUMN city TEXT DEFAULT 'Rome'",
          "client",
          "customer",
          "client.called",
          "name");
      assertThat(file.query("SELECT id||called||age||city FROM client"))
          .containsExactly("1x5Rome", "2y5Rome");
      assertThat(file.query("SELECT * FROM names")).containsExactly("x", "y");
      assertThat(file.query("SELECT seq FROM __marmot_change_log")).isEqualTo(before);
      assertThat(file.query("PRAGMA freelist_count")).containsExactly("" + pages);
      file.execute("PRAGMA foreign_keys=ON;;INSERT INTO client(called) VALUES('n')");
      assertThat(file.query("SELECT max(id) FROM client")).containsExactly("10");
      assertThat(file.query("SELECT n FROM seen")).containsExactly("a", "z");
      file.execute("DELETE FROM client WHERE id=1");
      assertThat(file.query("SELECT item FROM purchase")).containsExactly("pot");
    }
  }

  @Test
  void rebuild_keepsRowsAndAllThatStandsOnTheTable() throws Exception {
    try (ConvertedFile file = shop()) {
      List<String> hooks = file.query("SELECT name FROM sqlite_schema WHERE name GLOB '*[0-9]_i'");
      file.follow(
          "DROP TRIGGER a;;DROP TRIGGER z;;DROP TABLE customer;;CREATE TABLE customer(age TEXT, id"
              + " INTEGER PRIMARY KEY AUTOINCREMENT, name TEXT NOT NULL,"
              + " CHECK(customer.name<>''));;CREATE INDEX by_name ON customer(name);;CREATE TRIGGER"
              + " z AFTER INSERT ON customer BEGIN INSERT INTO seen VALUES('z'); END;;CREATE"
              + " TRIGGER a AFTER INSERT ON customer BEGIN INSERT INTO seen VALUES('a'); END");
      assertThat(file.query("SELECT id||name||typeof(age) FROM customer"))
          .containsExactly("1xtext", "2ytext");
      assertThat(file.query("SELECT name FROM sqlite_schema WHERE name GLOB '*[0-9]_i'"))
          .containsExactlyInAnyOrderElementsOf(hooks);
      file.execute("PRAGMA foreign_keys=ON;;INSERT INTO customer(name) VALUES('n')");
      assertThat(file.query("SELECT max(id) FROM customer")).containsExactly("10");
      assertThat(file.query("SELECT n FROM seen")).containsExactly("a", "z");
      file.execute("DELETE FROM customer WHERE id=1");
      assertThat(file.query("SELECT item FROM purchase")).containsExactly("pot");
      // And once more, away from a text that calls a column by the table's name.
      file.follow("DROP TABLE customer;;CREATE TABLE customer(id INTEGER PRIMARY KEY, name TEXT)");
      assertThat(file.query("SELECT id||name FROM customer")).containsExactly("2y", "10n");
    }
  }

  /** SQLite fires the youngest trigger first. */
  @Test
  void triggers_comeAndGo_andFireInTheOrderOfTheirAuthor() throws Exception {
    try (ConvertedFile file = shop()) {
      file.follow(
          "DROP TRIGGER z;;CREATE TRIGGER z AFTER INSERT ON customer BEGIN INSERT INTO seen"
              + " VALUES('new z'); END");
      file.execute("INSERT INTO customer(name) VALUES('n')");
      assertThat(file.query("SELECT n FROM seen")).containsExactly("new z", "a");
      file.follow("DROP TRIGGER z");
      file.execute("DELETE FROM seen;;INSERT INTO customer(name) VALUES('m')");
      assertThat(file.query("SELECT n FROM seen")).containsExactly("a");
    }
  }

  /** Rows that were written before ALTER TABLE ADD COLUMN read its default from the text. */
  @Test
  void anotherDefault_doesNotChangeRows() throws Exception {
    try (ConvertedFile file =
        new ConvertedFile(directory, "CREATE TABLE t(id INTEGER PRIMARY KEY)")) {
      file.execute("INSERT INTO t VALUES(1)");
      file.follow("ALTER TABLE t ADD COLUMN b INT DEFAULT 5");
      file.follow("DROP TABLE t;;CREATE TABLE t(id INTEGER PRIMARY KEY, b INT DEFAULT 7)");
      file.execute("INSERT INTO t(id) VALUES(2)");
      assertThat(file.query("SELECT b FROM t")).containsExactly("5", "7");
    }
  }

  @Test
  void tables_exchangeTheirNames_whateverElseChanges() throws Exception {
    try (ConvertedFile file =
        new ConvertedFile(
            directory,
            "CREATE TABLE p(id INTEGER PRIMARY KEY, a UNIQUE);;CREATE TABLE q(id INTEGER PRIMARY"
                + " KEY, b);;CREATE TABLE r(k TEXT PRIMARY KEY, c)")) {
      file.execute(
          "INSERT INTO p VALUES(1,'p');;INSERT INTO q VALUES(1,'q');;INSERT INTO r VALUES('r',1)");
      file.follow(
          "ALTER TABLE p RENAME TO x;;ALTER TABLE q RENAME TO p;;ALTER TABLE x RENAME TO q",
          "p",
          "q",
          "q",
          "p");
      assertThat(file.query("SELECT b FROM p")).containsExactly("q");
      assertThat(file.query("SELECT a FROM q")).containsExactly("p");
      file.follow(
          "ALTER TABLE p RENAME TO x;;ALTER TABLE r RENAME TO p;;ALTER TABLE x RENAME TO r;;"
              + "ALTER TABLE p DROP COLUMN c",
          "p",
          "r",
          "r",
          "p");
      assertThat(file.query("SELECT b FROM r")).containsExactly("q");
      assertThat(file.query("SELECT k FROM p")).containsExactly("r");
    }
  }

  @Test
  void columnThatIsDroppedAndAddedAgain_isEmpty() throws Exception {
    try (ConvertedFile file = shop()) {
      file.follow(
          "ALTER TABLE customer DROP COLUMN age;;ALTER TABLE customer ADD COLUMN age INT DEFAULT 5",
          "",
          "customer.+age");
      file.execute("UPDATE customer SET age=6 WHERE id=1");
      file.follow(
          "ALTER TABLE customer DROP COLUMN age;;ALTER TABLE customer ADD COLUMN age INT DEFAULT 5",
          "",
          "customer.+age");
      assertThat(file.query("SELECT age FROM customer")).containsExactly("5", "5");
    }
  }

  @Test
  void unusualTables_areConverted() throws Exception {
    String many = IntStream.range(0, 500).mapToObj(i -> "c" + i).collect(Collectors.joining(","));
    try (ConvertedFile file =
        new ConvertedFile(
            directory,
            """
            CREATE TABLE "a ""b"" (c)"([x y] INT, "select" TEXT, PRIMARY KEY("select" COLLATE NOCASE));;
            CREATE TABLE w(k TEXT COLLATE NOCASE, n INT, v, PRIMARY KEY(k COLLATE BINARY, n)) WITHOUT ROWID;;
            CREATE TABLE s(id INTEGER PRIMARY KEY, t TEXT, g INT AS (length(t)) STORED) STRICT;;
            CREATE TABLE nokey(a, rowid);;
            CREATE TABLE many(id INTEGER PRIMARY KEY, %s)
            """
                .formatted(many))) {
      file.execute(
          """
          INSERT INTO "a ""b"" (c)" VALUES(1,'k');;
          INSERT INTO w VALUES('a',1,1),('A',1,2);;
          INSERT INTO s(id,t) VALUES(1,'four');;
          INSERT INTO nokey(oid,a,rowid) VALUES(77,'a',5);;
          INSERT INTO many(id,c0,c499) VALUES(1,'first','last')
          """);
      file.follow(
          """
          ALTER TABLE "a ""b"" (c)" RENAME COLUMN [x y] TO "order";;
          ALTER TABLE w DROP COLUMN v;;
          DROP TABLE s;;
          CREATE TABLE s(id INTEGER PRIMARY KEY, t ANY, g INT AS (length(t)+1) STORED) STRICT;;
          ALTER TABLE nokey DROP COLUMN a;;
          ALTER TABLE many DROP COLUMN c250
          """,
          "a \"b\" (c).order",
          "x y");
      assertThat(file.query("SELECT \"order\" FROM \"a \"\"b\"\" (c)\"")).containsExactly("1");
      assertThat(file.query("SELECT k FROM w")).containsExactly("A", "a");
      assertThat(file.query("SELECT t||g FROM s")).containsExactly("four5");
      assertThat(file.query("SELECT oid||rowid FROM nokey")).containsExactly("775");
      assertThat(file.query("SELECT c0||c499 FROM many")).containsExactly("firstlast");
      assertThat(file.removed).isEmpty();
    }
  }

  @Test
  void searchIndex_isFilledEverywhere() throws Exception {
    try (ConvertedFile file = shop()) {
      file.follow(
          "CREATE VIRTUAL TABLE f USING fts5(name, content='customer', content_rowid='id')");
      assertThat(file.query("SELECT rowid FROM f WHERE f MATCH 'y'")).containsExactly("2");
    }
  }

  /** As Django adds a column that may not be NULL: the value is in the rows and in no text. */
  @Test
  void valueForTheRowsThatAreThere_isTheSameEverywhere() throws Exception {
    try (ConvertedFile file =
        new ConvertedFile(
            directory,
            "CREATE TABLE t(id INTEGER PRIMARY KEY, a);;INSERT INTO t VALUES(1,2),(2,3)")) {
      file.execute("INSERT INTO t VALUES(3,4)");
      file.follow(
          "CREATE TABLE new__t(id INTEGER PRIMARY KEY, a, n INT NOT NULL, m DEFAULT 'm');;"
              + "INSERT INTO new__t SELECT id,a,9,'other' FROM t;;DROP TABLE t;;"
              + "ALTER TABLE new__t RENAME TO t");
      assertThat(file.query("SELECT a||n||m FROM t")).containsExactly("29m", "39m", "49m");
    }
  }

  /** CREATE TABLE refuses such a text, and so does every ALTER TABLE. */
  @Test
  void checkThatCallsAFunctionOfTheApplication_isNoObstacle() throws Exception {
    try (ConvertedFile file = shop()) {
      FileSchema first = file.schema();
      MigratedTable old = first.table("customer").orElseThrow();
      String end = ", CONSTRAINT \"c\" CHECK(mine(name, ')')), CHECK(age>9) ON CONFLICT FAIL)";
      String sql = old.sql().replace("name TEXT", "name TEXT CHECK (mine(name)) COLLATE NOCASE");
      for (String text : List.of(sql.substring(0, sql.length() - 1) + end, old.sql())) {
        Map<Long, MigratedTable> tables = new LinkedHashMap<>(first.tables());
        tables.put(
            old.id(), new MigratedTable(old.id(), old.name(), text, old.columns(), old.key()));
        file.convert(new FileSchema(tables, first.objects(), 0, 0, Set.of(), Set.of(), 0));
        assertThat(file.query("SELECT name FROM customer")).containsExactly("x", "y");
      }
    }
  }

  @Test
  void objectThatNeedsAMissingModule_isHeld_andEverythingElseGoesOn() throws Exception {
    try (ConvertedFile file = shop()) {
      file.author.change("ALTER TABLE customer ADD COLUMN more");
      FileSchema schema = file.author.schema();
      SchemaObject unknown =
          new SchemaObject(Kind.VIRTUAL_TABLE, "far", 0, "CREATE VIRTUAL TABLE far USING moon(a)");
      List<SchemaObject> objects = new ArrayList<>(schema.objects());
      objects.add(0, unknown);
      FileSchema with =
          new FileSchema(schema.tables(), objects, 0, 0, Set.of(), Set.of(), schema.version());
      assertThat(file.convert(with).get(unknown)).contains("no such module");
      assertThat(file.convert(schema)).isEmpty();
    }
  }

  @Test
  void columnThatMayNotBeNullAnyMore_isFilled() throws Exception {
    try (ConvertedFile file = shop()) {
      file.execute("UPDATE customer SET name=NULL WHERE id=1");
      file.follow(
          "DROP TABLE customer;;CREATE TABLE customer(id INTEGER PRIMARY KEY,"
              + " name TEXT NOT NULL DEFAULT 'nobody', age INT)");
      assertThat(file.query("SELECT name FROM customer")).containsExactly("nobody", "y");
      assertThat(file.removed).isEmpty();
    }
  }

  /** Nothing told the search index that the row is gone. */
  @Test
  void searchIndex_forgetsRowsWithoutRoom() throws Exception {
    try (ConvertedFile file = shop()) {
      file.follow(
          "CREATE VIRTUAL TABLE f USING fts5(name, content='customer', content_rowid='id')");
      file.execute(
          "INSERT INTO customer(id,name) VALUES(3,'x');;INSERT INTO f(f) VALUES('rebuild')");
      file.pending.add("3");
      file.follow("CREATE UNIQUE INDEX one_name ON customer(name)");
      assertThat(file.query("SELECT rowid FROM f WHERE f MATCH 'x'")).containsExactly("3");
    }
  }

  @Test
  void uniqueIndex_leavesTheRowWithTheGreatestClaim() throws Exception {
    try (ConvertedFile file = shop()) {
      file.execute("INSERT INTO customer(id,name) VALUES(3,'x'),(4,'x')");
      file.pending.add("3");
      file.follow("CREATE UNIQUE INDEX one_name ON customer(name)");
      assertThat(file.query("SELECT id FROM customer ORDER BY id")).containsExactly("2", "3");
      assertThat(file.removed)
          .containsExactlyInAnyOrder(
              "customer[id, name, age]=[1, x, 5]", "customer[id, name, age]=[4, x, 5]");
    }
  }

  @Test
  void rowsOfTypesThatAStrictTableRefuses_goAlone() throws Exception {
    try (ConvertedFile file = shop()) {
      file.execute("UPDATE customer SET age='old' WHERE id=1");
      file.follow(
          "DROP TABLE customer;;CREATE TABLE customer(id INTEGER PRIMARY KEY, name TEXT, age INT)"
              + " STRICT");
      assertThat(file.query("SELECT id FROM customer")).containsExactly("2");
      assertThat(file.removed).containsExactly("customer[id, name, age]=[1, x, old]");
    }
  }

  @Test
  void anotherKey_keepsTheRows() throws Exception {
    try (ConvertedFile file = shop()) {
      file.follow(
          "DROP TABLE customer;;CREATE TABLE customer(id INT, name TEXT PRIMARY KEY, age INT)"
              + " WITHOUT ROWID");
      assertThat(file.query("SELECT name||id FROM customer")).containsExactly("x1", "y2");
    }
  }

  /** Otherwise SQLite would choose keys, others on other nodes. */
  @Test
  void keyForRowsThatHadNone_isTheRowid() throws Exception {
    try (ConvertedFile file = new ConvertedFile(directory, "CREATE TABLE k(a, n)")) {
      file.execute("INSERT INTO k(rowid,a,n) VALUES(5,'x',NULL),(9,'y',2),(11,'z','no number')");
      file.follow("DROP TABLE k;;CREATE TABLE k(id INTEGER PRIMARY KEY, a, n)");
      assertThat(file.query("SELECT id||a FROM k")).containsExactly("5x", "9y", "11z");
      file.follow("DROP TABLE k;;CREATE TABLE k(a, n INTEGER PRIMARY KEY)");
      assertThat(file.query("SELECT n||a FROM k")).containsExactly("2y", "5x");
      assertThat(file.removed).containsExactly("k[id, a, n]=[11, z, no number]");
    }
  }

  /** Drizzle's table of migrations: no row of it ever has an id. */
  @Test
  void rowsWhoseSerialKeyIsNull_areKept() throws Exception {
    try (ConvertedFile file =
        new ConvertedFile(directory, "CREATE TABLE m(id SERIAL PRIMARY KEY, hash TEXT)")) {
      file.execute("INSERT INTO m(hash) VALUES('a'),('b')");
      assertThat(file.query("SELECT k0 FROM __marmot_change_log")).containsExactly("1", "2");
      file.follow("DROP TABLE m;;CREATE TABLE m(hash TEXT, id SERIAL PRIMARY KEY)");
      assertThat(file.query("SELECT rowid||hash FROM m")).containsExactly("1a", "2b");
    }
  }

  /** Another connection of the same SQLite, and another SQLite, in the middle of their work. */
  @Test
  @Tag("ci")
  void openConnections_goOn() throws Exception {
    try (ConvertedFile file = shop();
        Connection other = DriverManager.getConnection("jdbc:sqlite:" + file.path);
        PreparedStatement insert =
            other.prepareStatement("INSERT INTO customer(name,age) VALUES(?,1)");
        PreparedStatement read = other.prepareStatement("SELECT name FROM customer ORDER BY id")) {
      insert.setString(1, "before");
      insert.execute();
      try (ResultSet rows = read.executeQuery()) {
        assertThat(rows.next()).isTrue();
        file.follow("ALTER TABLE customer ADD COLUMN more");
        file.follow("ALTER TABLE purchase RENAME TO bought", "bought", "purchase");
        file.follow(
            "DROP TABLE customer;;CREATE TABLE customer(age INT, name TEXT, id INTEGER PRIMARY"
                + " KEY)");
        assertThat(rows.next()).isTrue();
        assertThat(rows.getString(1)).isEqualTo("y");
      }
      insert.setString(1, "after");
      insert.execute();
      assertThat(ConvertedFile.query(other, "SELECT name FROM customer WHERE age=1 ORDER BY id"))
          .containsExactly("before", "after");
      assertThat(
              TestFile.shell(
                  file.path, "INSERT INTO bought VALUES(7,1,'x'); PRAGMA integrity_check;"))
          .isEqualTo("ok");
    }
  }

  @Test
  void textThatSqliteDoesNotUnderstand_isAnError_andLeavesNoTrace() throws Exception {
    try (ConvertedFile file = shop()) {
      List<String> before = file.query("SELECT sql FROM sqlite_schema");
      SchemaRows schema = new SchemaRows(file.connection);
      SchemaRow row = schema.read().get(0);
      Statements.execute(file.connection, "BEGIN IMMEDIATE");
      assertThatThrownBy(
              () ->
                  schema.write(
                      List.of(
                          new SchemaRow(
                              row.place(),
                              row.type(),
                              row.name(),
                              row.table(),
                              "CREATE TABLE x("))))
          .isInstanceOf(SQLException.class);
      Statements.execute(file.connection, "ROLLBACK");
      assertThat(file.query("SELECT sql FROM sqlite_schema")).isEqualTo(before);
      assertThat(file.query("PRAGMA integrity_check")).containsExactly("ok");
    }
  }

  @Test
  void numbers_follow_andTheSameSchemaAgainChangesNothing() throws Exception {
    try (ConvertedFile file = shop()) {
      file.follow("PRAGMA user_version=12;;PRAGMA application_id=99");
      assertThat(file.query("PRAGMA user_version")).containsExactly("12");
      assertThat(file.query("PRAGMA application_id")).containsExactly("99");
      List<String> version = file.query("PRAGMA schema_version");
      FileSchema schema = file.author.schema();
      file.convert(schema);
      assertThat(file.query("PRAGMA schema_version")).isEqualTo(version);
    }
  }
}
