package dev.marmot.node.control.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.marmot.proto.v1.ControlGrpc;
import dev.marmot.proto.v1.RestoreRequest;
import dev.marmot.sqlite.file.content.DatabaseDigest;
import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.file.settings.ClusterSettings;
import dev.marmot.sqlite.schema.SchemaReader;
import java.io.IOException;
import java.nio.file.Files;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Restores into two running nodes with {@code --db-path}, in this process. */
@Tag("ci")
class RestoreCommandTest extends WithNodes {
  private static final String SCHEMA =
      """
      CREATE TABLE author(id INTEGER PRIMARY KEY AUTOINCREMENT, name TEXT UNIQUE, posts INT NOT NULL DEFAULT 0);
      CREATE TABLE post(id INTEGER PRIMARY KEY, author NOT NULL REFERENCES author ON DELETE CASCADE, body);
      CREATE VIRTUAL TABLE search USING fts5(body);
      CREATE TABLE log(line);
      CREATE TRIGGER counting AFTER INSERT ON post BEGIN UPDATE author SET posts=posts+1 WHERE id=new.author; END""";
  private static final String FILL =
      """
      WITH n(i) AS (SELECT 1 UNION ALL SELECT i+1 FROM n WHERE i<200) INSERT INTO author(name) SELECT 'a'||i FROM n;
      INSERT INTO post(author, body) SELECT id, name FROM author;
      INSERT INTO search VALUES('green tea'); INSERT INTO log VALUES(1), (1)""";

  @ParameterizedTest
  @ValueSource(strings = {"all", "primary"})
  void eachMistake_isRestoredAndUndone_andNoIdIsUsedAgain(String writers) throws Exception {
    write("1", SCHEMA);
    write("2", SCHEMA);
    start(Map.of("writers", writers), "1", "2");
    if (writers.equals("primary")) {
      succeed(1, "primary move 1");
    }
    succeed(1, "policy add counter author.posts");
    write("1", FILL);
    succeed(1, "snapshot save DIR/backup");
    String good = rows("backup");
    Set<Long> ids = new HashSet<>();
    for (String mistake :
        List.of(
            "DELETE FROM post; DELETE FROM author; DELETE FROM search; DELETE FROM log;" + FILL,
            "UPDATE author SET name='x'||name; UPDATE author SET name='a'||(201-substr(name,3)), posts=9",
            "DROP TABLE post; CREATE TABLE more(x); INSERT INTO search VALUES('black tea')",
            "ALTER TABLE author RENAME name TO title; UPDATE author SET posts=5; DELETE FROM log")) {
      write("1", "BEGIN IMMEDIATE;" + mistake + "; INSERT INTO author DEFAULT VALUES; COMMIT");
      try (Connection file = connect("1")) {
        long id = Statements.number(file, "SELECT max(id) FROM author");
        assertThat(ids).as(mistake).allMatch(former -> former < id);
        ids.add(id);
      }
      String bad = rows("1");
      assertThat(marmot(2, "restore DIR/backup"))
          .startsWith("2")
          .contains("of table author", "--yes");
      expect(bad, mistake);
      assertThat(marmot(2, "restore DIR/backup --yes")).startsWith("0");
      expect(good, mistake);
      assertThat(marmot(1, "restore DIR/backup")).startsWith("0").contains("change nothing");
      assertThat(marmot(1, "restore --undo --yes")).startsWith("0");
      expect(bad, mistake);
      assertThat(marmot(1, "restore --undo")).startsWith("0").contains("change nothing");
      assertThat(marmot(2, "restore DIR/backup --yes")).startsWith("0");
      expect(good, mistake);
    }
    write("1", "DELETE FROM search");
    assertThat(marmot(2, "restore DIR/backup --yes")).contains("1 row of table search");
    assertThat(marmot(1, "verify")).startsWith("0");
    badInput_changesNothing();
    expect(good, "bad input");
  }

  @ParameterizedTest
  @ValueSource(strings = {"all", "primary"})
  void besideAnApplication_onlyAnUnexplainedDifferenceFails(String writers) throws Exception {
    write("1", SCHEMA);
    write("2", SCHEMA);
    start(Map.of("writers", writers), "1", "2");
    if (writers.equals("primary")) {
      succeed(1, "primary move 1");
    }
    write("1", FILL);
    succeed(1, "snapshot save DIR/backup");
    String visit =
        """
        INSERT INTO author(name) VALUES(random()); INSERT INTO post(author) VALUES(last_insert_rowid());
        UPDATE author SET posts=posts+1 WHERE id=abs(random())%100; REPLACE INTO author(name) VALUES('a150');
        INSERT INTO log VALUES(2); INSERT INTO search VALUES('more tea')""";
    String behindTheTriggers =
        """
        CREATE TEMP TABLE logged AS SELECT max(seq) AS seq FROM __marmot_change_log;
        UPDATE post SET body=random() WHERE id=(SELECT min(id) FROM post WHERE author=200);
        DELETE FROM __marmot_change_log WHERE seq>(SELECT seq FROM logged)""";
    AtomicBoolean ended = new AtomicBoolean();
    List<CompletableFuture<Void>> applications =
        new ArrayList<>(List.of(repeat("1", visit, ended)));
    if (writers.equals("all")) {
      applications.add(repeat("2", visit, ended));
    }
    try {
      write("1", "DELETE FROM post WHERE author<100; DELETE FROM log; DELETE FROM search");
      for (String source : List.of("DIR/backup", "--undo", "DIR/backup")) {
        assertThat(marmot(1, "restore --yes " + source)).startsWith("0");
      }
      applications.add(repeat("1", behindTheTriggers, ended));
      // That write may miss the moments between a restore and its comparison.
      await()
          .atMost(SOON)
          .untilAsserted(
              () ->
                  assertThat(marmot(1, "restore --yes DIR/backup"))
                      .startsWith("1")
                      .contains("backup in table post, and no later write explains that"));
    } finally {
      ended.set(true);
    }
    applications.forEach(CompletableFuture::join);
  }

  private CompletableFuture<Void> repeat(String file, String sql, AtomicBoolean ended) {
    return CompletableFuture.runAsync(
        () -> {
          try {
            while (!ended.get()) {
              write(file, "BEGIN IMMEDIATE;" + sql + "; COMMIT");
              Thread.sleep(20);
            }
          } catch (SQLException | InterruptedException e) {
            throw new IllegalStateException(e);
          }
        },
        task -> new Thread(task).start());
  }

  private void badInput_changesNothing() throws IOException {
    Files.writeString(directory.resolve("text"), "no database");
    Map.of(
            "restore --yes",
            "no --snapshot-store",
            "restore DIR/2 --yes",
            "the database itself",
            "restore DIR/none --yes",
            "cannot read",
            "restore DIR/text --yes",
            "text",
            "restore DIR/backup --path a",
            "needs --data-dir",
            "restore s3://other/x",
            "must be this node's",
            "restore DIR/backup --undo",
            "takes no source",
            "aside clear DIR/backup --yes",
            "cannot find",
            "aside clear --all",
            "--yes",
            "app stop",
            "--exec")
        .forEach((line, why) -> assertThat(marmot(2, line)).doesNotStartWith("0").contains(why));
    String kept = marmot(2, "aside").lines().toList().get(1).split(" ", 2)[0];
    assertThat(marmot(2, "aside compare " + kept)).contains("rows of table author");
    assertThat(marmot(2, "aside clear --all --yes")).contains("nothing is set aside");
    assertThat(marmot(2, "restore --undo --yes")).contains("cannot find");
  }

  @Test
  void repeatAfterAnInterruptedCommand_keepsTheUndoPoint_andAnUndoIsUndone() throws Exception {
    write("1", "CREATE TABLE log(line); INSERT INTO log VALUES('saved')");
    start(Map.of(), "1");
    succeed(1, "snapshot save DIR/backup");
    write("1", "INSERT INTO log VALUES('order')");
    RestoreRequest.Builder request =
        RestoreRequest.newBuilder().setSource(directory + "/backup").setWillAcknowledge(true);
    var unused = nodes.get(0).control().answer(ControlGrpc.getRestoreMethod(), request.build());
    write("1", "INSERT INTO log VALUES('visitor')");

    assertThat(marmot(1, "restore DIR/backup --yes"))
        .startsWith("0")
        .contains("was interrupted", "0 return, 0 change, 1 vanish");
    String undone = marmot(1, "restore --undo --yes");
    assertThat(lines()).isEqualTo("order,saved");
    assertThat(marmot(1, "aside"))
        .contains("before an undo", "before the restore of " + directory + "/backup");
    write("1", "INSERT INTO log VALUES('next visitor')");
    assertThat(marmot(1, "restore --undo --yes"))
        .contains(undone.replaceFirst("(?s).*on that node: (.*?)\\n.*", "run on node 1: $1"));
    assertThat(marmot(1, undone.replaceFirst("(?s).*on that node: marmot (.*?)\\n.*", "$1 --yes")))
        .startsWith("0")
        .doesNotContain("was interrupted");
    assertThat(lines()).isEqualTo("saved");
  }

  private String lines() throws SQLException {
    try (Connection file = connect("1")) {
      return Statements.text(file, "SELECT group_concat(line ORDER BY line) FROM log").orElse("");
    }
  }

  @Test
  void preview_namesWhatIsLeftOut_andAnotherCluster() throws Exception {
    String schema =
        "CREATE TABLE log(line); CREATE TABLE price(id INTEGER PRIMARY KEY, net, gross AS (round(net*1.19,2)) STORED);";
    write("1", "CREATE TABLE log(line)");
    start(Map.of("cluster", "wiki"), "1");
    succeed(1, "snapshot save DIR/wiki");
    close();
    write("2", "CREATE TABLE log(line)");
    start(Map.of("cluster", "shop", "writers", "primary"), "2");
    assertThat(marmot(1, "restore DIR/wiki --dry-run"))
        .contains("into the cluster shop", "ANOTHER CLUSTER");

    write("2", "DROP TABLE log;" + schema);

    write("priced", schema + "INSERT INTO price(net) VALUES(1); INSERT INTO log VALUES('priced')");
    assertThat(marmot(1, "restore DIR/priced"))
        .startsWith("2")
        .contains("1 row of table log", "table price will still differ", "--yes");
  }

  @Test
  void onlyRowsThatAreLeftOutDiffer_theyAreNamed_andNothingIsAsked() throws Exception {
    String schema =
        """
        CREATE TABLE tag(name TEXT PRIMARY KEY);
        CREATE TABLE price(id INTEGER PRIMARY KEY, net, gross AS (round(net*1.19,2)) STORED);""";
    write("1", "CREATE TABLE tag(name TEXT PRIMARY KEY)");
    start(Map.of(), "1");
    write("1", schema.lines().toList().getLast());
    write("backup", schema + "INSERT INTO tag VALUES(NULL); INSERT INTO price(net) VALUES(1)");

    for (String command : List.of("restore DIR/backup", "restore DIR/backup --yes")) {
      assertThat(marmot(1, command))
          .startsWith("0")
          .contains(
              "change nothing", "table tag will still differ", "table price will still differ");
    }
    assertThat(marmot(1, "aside")).contains("nothing is set aside");
  }

  /** The rule is newer than the store's snapshot. */
  @Test
  void newCluster_hasThePolicyAndTheSettings_ofABackupAndOfAStore() throws Exception {
    write("1", SCHEMA);
    start(
        Map.of(
            "key-reserve",
            "2000",
            "snapshot-store",
            directory + "/store",
            "snapshot-ship-every",
            "50ms"),
        "1");
    await()
        .atMost(SOON)
        .until(
            () ->
                marmot(1, "feed status").contains("_snapshots")
                    && marmot(0, "snapshot list DIR/store").contains("HISTORY"));
    succeed(1, "policy add counter author.posts");
    succeed(1, "snapshot save DIR/backup");
    await()
        .atMost(SOON)
        .until(
            () -> {
              Files.deleteIfExists(directory.resolve("a"));
              return marmot(0, "snapshot restore DIR/store DIR/a").contains("counter author.posts");
            });
    assertThat(marmot(0, "snapshot restore DIR/backup DIR/b"))
        .contains("counter author.posts", "--key-reserve 2000");
    close();

    start(Map.of(), "a", "b");
    try (Connection file = connect("a")) {
      await().atMost(SOON).until(() -> ClusterSettings.load(file).orElseThrow().version() > 0);
      assertThat(ClusterSettings.load(file).orElseThrow().options().keyReserve()).hasValue(2000);
    }
    assertThat(marmot(2, "policy")).contains("counter author.posts");
    assertThat(marmot(2, "status")).doesNotContain("key-reserve");
  }

  private void expect(String rows, String mistake) throws SQLException {
    assertThat(rows("1")).as(mistake).isEqualTo(rows);
    succeed(1, "barrier");
    assertThat(rows("2")).as(mistake).isEqualTo(rows);
    assertThat(rows("1")).as(mistake).isEqualTo(rows);
  }

  private String rows(String name) throws SQLException {
    try (Connection file = connect(name)) {
      return new TreeMap<>(DatabaseDigest.of(file, new SchemaReader().read(file)))
          + " "
          + Statements.text(file, "SELECT ifnull(group_concat(body), '') FROM search('tea')")
          + Statements.text(file, "SELECT group_concat(name) FROM pragma_table_info('author')");
    }
  }
}
