package dev.marmot.node.simulation.schema;

import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.node.replication.origin.Origin;
import dev.marmot.sqlite.file.bookkeeping.SchemaPace;
import dev.marmot.sqlite.file.db.StatementCount;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import jdk.jfr.Recording;
import jdk.jfr.consumer.RecordingFile;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The counts of docs/internals/decisions.md#speed, with default options. */
@Tag("ci")
final class CommitCostTest {
  private static final int COMMITS = 16;

  private final Random random = new Random(1);
  private final SharedLogs logs = new SharedLogs();
  private final List<MigratingNode> nodes = new ArrayList<>();
  @TempDir private Path directory;
  private SqlFile application;
  private long now;

  private record Statements(long capture, long ownApply, long apply) {
    void assertAtMost(long maxCapture, long maxApply) {
      assertThat(capture).isBetween(1L, maxCapture);
      assertThat(ownApply).isZero();
      assertThat(apply).isBetween(1L, maxApply);
    }
  }

  @BeforeEach
  void start() throws Exception {
    Path first = directory.resolve("first.db");
    try (SqlFile file = new SqlFile(first)) {
      file.run("CREATE TABLE t(id INTEGER PRIMARY KEY, n INT, body TEXT)");
    }
    for (int id = 1; id <= 2; id++) {
      Path file = Files.copy(first, directory.resolve("n" + id + ".db"));
      MigratingNode node =
          new MigratingNode(
                  id,
                  file,
                  logs,
                  new MigrationsTrial.QuickClock(),
                  new SchemaPace(Duration.ZERO),
                  new RandomApplication(id, file, random, false, line -> {}))
              .withoutPowerLosses()
              .withKeyBlocks()
              .withWholeTransactions()
              .merging(true);
      nodes.add(node);
      node.start();
      node.send(now);
    }
    logs.commitAll(random);
    nodes.forEach(MigratingNode::catchUp);
    application = new SqlFile(directory.resolve("n1.db"));
    var unused = replicate("INSERT INTO t(n) VALUES(0)");
    nodes.forEach(CommitCostTest::followFile);
    nodes.get(0).send(now += 10);
  }

  @AfterEach
  void close() throws SQLException {
    application.close();
    for (MigratingNode node : nodes) {
      node.close();
    }
  }

  private Statements replicate(String sql) throws SQLException {
    long capture = 0;
    long ownApply = 0;
    long apply = 0;
    for (int i = 0; i < COMMITS; i++) {
      application.run(sql);
      capture += statements(() -> nodes.get(0).send(now += 10));
      logs.commitAll(random);
      nodes.forEach(node -> node.deliver(Integer.MAX_VALUE));
      ownApply += statements(nodes.get(0)::step);
      apply += statements(nodes.get(1)::step);
    }
    return new Statements(capture / COMMITS, ownApply / COMMITS, apply / COMMITS);
  }

  /** What the mirror's thread does once a second. */
  private static void followFile(MigratingNode node) {
    node.mirror().maintain(node.store()::sync);
  }

  private static long statements(Runnable step) {
    long before = StatementCount.ofThisThread();
    step.run();
    return StatementCount.ofThisThread() - before;
  }

  @Test
  void insert_staysBelowItsCeilingOfStatements() throws SQLException {
    replicate("INSERT INTO t(n) VALUES(0)").assertAtMost(42, 37);
    assertThat(statements(() -> followFile(nodes.get(1))) / COMMITS).isBetween(1L, 4L);
  }

  @Test
  void insert_hasAReceiverWriteSixPages() throws Exception {
    Path log = directory.resolve("n2.db-wal");
    long before = Files.size(log);

    var unused = replicate("INSERT INTO t(n) VALUES(0)");

    int frameBytes = 4096 + 24;
    assertThat((Files.size(log) - before) / frameBytes).isBetween((long) COMMITS, 6L * COMMITS);
  }

  @Test
  void update_staysBelowItsCeilingOfStatements() throws SQLException {
    replicate("UPDATE t SET n=n+1 WHERE id=(SELECT min(id) FROM t)").assertAtMost(41, 35);
  }

  @Test
  void triggerOfTheApplication_isNotDroppedForEachCommit() throws SQLException {
    application.run(
        "CREATE TRIGGER mark AFTER INSERT ON t BEGIN UPDATE t SET n=n+1 WHERE id=new.id; END");
    for (int i = 0; i < 2; i++) {
      var unused = replicate("INSERT INTO t(n) VALUES(100)");
    }
    List<String> compiled = new ArrayList<>();
    StatementCount.listen((_, sql) -> compiled.add(sql));
    try {
      var unused = replicate("INSERT INTO t(n) VALUES(200)");
    } finally {
      StatementCount.listen((_, _) -> {});
    }

    assertThat(compiled)
        .noneMatch(sql -> sql.contains("TRIGGER") || sql.contains("writable_schema"));
    try (SqlFile other = new SqlFile(directory.resolve("n2.db"))) {
      assertThat(other.query("SELECT count(*) FROM t WHERE n=201"))
          .containsExactly(String.valueOf(COMMITS));
    }
  }

  @Test
  void addedColumn_leavesMarmotsTriggersInPlace() throws SQLException {
    application.run(
        "CREATE TRIGGER mark AFTER INSERT ON t BEGIN UPDATE t SET n=n+1 WHERE id=new.id; END");
    var unused = replicate("INSERT INTO t(n) VALUES(100)");
    List<String> compiled = new ArrayList<>();
    StatementCount.listen((_, sql) -> compiled.add(sql));
    try {
      application.run("ALTER TABLE t ADD COLUMN extra TEXT CHECK(extra<>'')");
      unused = replicate("INSERT INTO t(n, extra) VALUES(200, 'new')");
    } finally {
      StatementCount.listen((_, _) -> {});
    }

    assertThat(compiled).noneMatch(sql -> sql.matches("(?is)(CREATE|DROP) TRIGGER.*__marmot_.*"));
    String all =
        "SELECT sql FROM sqlite_schema WHERE name IN ('t','mark') UNION ALL SELECT n||extra FROM t WHERE n>200";
    try (SqlFile other = new SqlFile(directory.resolve("n2.db"))) {
      assertThat(other.query(all)).hasSize(2 + COMMITS).isEqualTo(application.query(all));
    }
  }

  @Test
  void step_withoutACommit_runsNoStatement() throws SQLException {
    Origin origin = nodes.get(0).origin();
    assertThat(statements(() -> origin.step(now += 10, false))).isZero();
  }

  @Test
  void commit_behindAFullWindow_isCapturedWithoutAnotherNotice() throws SQLException {
    Origin origin = nodes.get(0).origin();
    for (int n = 1; n <= COMMITS; n++) {
      application.run("INSERT INTO t(n) VALUES(" + n + ")");
      origin.step(now += 10, true);
    }
    assertThat(origin.progress().inFlight()).isLessThan(COMMITS);
    logs.commitAll(random);
    nodes.forEach(MigratingNode::catchUp);

    origin.step(now += 10, false);

    assertThat(origin.progress().inFlight()).isPositive();
  }

  @Test
  void ownChangeSets_areWrittenWithoutAHistoryForTheBacklog() throws SQLException {
    MigratingNode origin = nodes.get(0);
    application.run("UPDATE t SET n=n+1");

    origin.applier().settleAll();

    assertThat(origin.store().policy().beforeImageBytes()).isZero();
    origin.send(now += 10);
    assertThat(origin.store().policy().beforeImageBytes()).isPositive();
    assertThat(origin.store().policy().fallbacks()).isZero();
  }

  @Test
  void commit_syncsTheOriginsLogOnce() throws Exception {
    Path events = directory.resolve("syncs.jfr");
    try (Recording syncs = new Recording()) {
      syncs.enable("jdk.FileForce").withoutThreshold();
      syncs.start();
      var unused = replicate("INSERT INTO t(n) VALUES(0)");
      syncs.stop();
      syncs.dump(events);
    }

    assertThat(RecordingFile.readAllEvents(events))
        .hasSize(COMMITS)
        .allSatisfy(event -> assertThat(event.getString("path")).endsWith("n1.db-wal"));
  }
}
