package dev.marmot.sqlite.file.content;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;
import static org.awaitility.Awaitility.await;

import dev.marmot.sqlite.CaptureLimits;
import dev.marmot.sqlite.file.bookkeeping.StoreOptions;
import dev.marmot.sqlite.machine.store.SqliteReplicaStore;
import dev.marmot.sqlite.schema.TablePatterns;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What a file holds at the moment from which on its writes are changes. */
class InitialContentTest {
  private static final CaptureLimits ALL = new CaptureLimits(1_000_000, 1 << 30);
  private static final String UNLOGGED =
      "SELECT (SELECT count(*) FROM t) - (SELECT count(*) FROM __marmot_change_log)";

  @TempDir private Path directory;

  private Path file(String name, String... statements) throws SQLException {
    Path file = directory.resolve(name);
    run(file, statements);
    return file;
  }

  private static void run(Path file, String... statements) throws SQLException {
    try (Connection application = DriverManager.getConnection("jdbc:sqlite:" + file);
        Statement statement = application.createStatement()) {
      for (String sql : statements) {
        statement.execute(sql);
      }
    }
  }

  private static long number(Path file, String sql) throws SQLException {
    try (Connection application = DriverManager.getConnection("jdbc:sqlite:" + file);
        Statement statement = application.createStatement();
        ResultSet found = statement.executeQuery(sql)) {
      return found.getLong(1);
    }
  }

  private static SqliteReplicaStore open(Path file) {
    return SqliteReplicaStore.open(file, StoreOptions.defaults("n1"));
  }

  private static List<TableContent> take(Path file) {
    try (InitialContent content = new InitialContent(file, TablePatterns.NONE, table -> {})) {
      return content.tables();
    }
  }

  @Test
  void equalRows_areEqual_inAnyOrderOfRowsAndColumns() throws SQLException {
    Path one =
        file(
            "one.db",
            "CREATE TABLE T(k TEXT PRIMARY KEY, v, w)",
            "INSERT INTO t VALUES('a',1,2),('b',1.0,NULL)");
    Path two =
        file(
            "two.db",
            "CREATE TABLE t(w, v, k TEXT PRIMARY KEY)",
            "INSERT INTO t VALUES(NULL,1.0,'b'),(2,1,'a')");
    Path three =
        file(
            "three.db",
            "CREATE TABLE t(k TEXT PRIMARY KEY, v, w)",
            "INSERT INTO t VALUES('a',1,2),('b',1,NULL)");
    try (SqliteReplicaStore a = open(one);
        SqliteReplicaStore b = open(two);
        SqliteReplicaStore c = open(three)) {
      assertThat(take(one)).isEqualTo(take(two)).hasSize(1);
      assertThat(take(three).get(0).rows()).isEqualTo(2);
      assertThat(take(three)).as("1 is not 1.0").isNotEqualTo(take(two));
      assertThat(List.of(a.newestSeq(), b.newestSeq(), c.newestSeq())).containsOnly(0L);
    }
  }

  /** However long it takes until the rows are read: a busy application writes meanwhile. */
  @Test
  void whatIsWrittenSinceTheHooks_isNoContentButAChange() throws SQLException {
    Path file = file("app.db", "CREATE TABLE t(id INTEGER PRIMARY KEY)", "INSERT INTO t VALUES(1)");
    List<String> read = new ArrayList<>();
    try (InitialContent content = new InitialContent(file, TablePatterns.NONE, read::add);
        SqliteReplicaStore store =
            SqliteReplicaStore.open(file, StoreOptions.defaults("n1"), content::begin)) {
      run(file, "INSERT INTO t VALUES(2)", "CREATE TABLE u(id INTEGER PRIMARY KEY)");
      List<TableContent> tables = content.tables();
      assertThat(tables)
          .extracting(TableContent::table, TableContent::rows)
          .containsExactly(tuple("t", 1L));
      assertThat(read).containsExactly("table t, 1 of 1");
      assertThat(store.capture(0, ALL).orElseThrow().rows()).hasSize(1);
    }
  }

  @Test
  void whatWasLoggedBeforeABreak_belongsToTheContent_andIsNoChange() throws SQLException {
    Path file = file("app.db", "CREATE TABLE t(id INTEGER PRIMARY KEY)", "INSERT INTO t VALUES(1)");
    try (SqliteReplicaStore store = open(file)) {
      run(file, "INSERT INTO t VALUES(2)");
      assertThat(take(file).get(0).rows()).isEqualTo(2);
      assertThat(store.capture(0, ALL)).isEmpty();
      run(file, "INSERT INTO t VALUES(3)");
      assertThat(store.capture(0, ALL).orElseThrow().rows()).hasSize(1);
    }
  }

  /** Every row is in the content or in the change log, none in both. */
  @Test
  @Tag("ci")
  void whileTheApplicationWrites_nothingLiesBetweenContentAndChanges() throws Exception {
    Path file = file("app.db", "CREATE TABLE t(id INTEGER PRIMARY KEY, v)");
    open(file).close(); // an open store would refill the change log that each round empties
    AtomicBoolean stop = new AtomicBoolean();
    Future<?> writer = CompletableFuture.runAsync(() -> write(file, stop));
    try {
      long rows = 0;
      for (int round = 0; round < 20; round++) {
        long before = rows;
        // SQLite's lock is not fair: without this, the writer may not get it in any round.
        await()
            .atMost(Duration.ofMinutes(1))
            .pollInterval(Duration.ofMillis(1))
            .until(() -> number(file, "SELECT count(*) FROM t") > before);
        rows = take(file).get(0).rows();
        assertThat(rows).isGreaterThan(before).isEqualTo(number(file, UNLOGGED));
      }
    } finally {
      stop.set(true);
      writer.get();
    }
  }

  private static void write(Path file, AtomicBoolean stop) {
    try (Connection application = DriverManager.getConnection("jdbc:sqlite:" + file);
        Statement statement = application.createStatement()) {
      statement.execute("PRAGMA busy_timeout=10000");
      while (!stop.get()) {
        statement.execute("INSERT INTO t(v) VALUES(1)");
      }
    } catch (SQLException e) {
      throw new IllegalStateException(e);
    }
  }
}
