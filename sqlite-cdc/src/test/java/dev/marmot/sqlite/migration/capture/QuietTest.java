package dev.marmot.sqlite.migration.capture;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.marmot.sqlite.WriterTerm;
import dev.marmot.sqlite.file.bookkeeping.StoredTerm;
import dev.marmot.sqlite.file.db.WaitingClients;
import dev.marmot.sqlite.file.ddl.state.Header;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** How long a changed schema must stand still before it is captured. */
class QuietTest {
  @TempDir Path directory;
  private WatchedFile file;

  @BeforeEach
  void open() throws SQLException {
    file =
        new WatchedFile(
            directory,
            "CREATE TABLE users(id INTEGER PRIMARY KEY, name, mail, created)",
            "CREATE VIEW v AS SELECT name FROM users");
  }

  @AfterEach
  void close() throws SQLException {
    file.close();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          20   | DROP VIEW v
          20   | CREATE TRIGGER g INSTEAD OF DELETE ON V BEGIN SELECT 1; END
          500  | CREATE INDEX i ON users(name)
          500  | PRAGMA user_version=2
          500  | CREATE TABLE groups(id INTEGER PRIMARY KEY, title, created)
          500  | CREATE TABLE newsletter_template(a)
          500  | CREATE VIRTUAL TABLE search USING fts5(id, name, mail, created)
          2000 | CREATE TABLE users_backup(a)
          2000 | CREATE TABLE users_new(a)
          2000 | CREATE TABLE Users_TMP2(a)
          2000 | CREATE TABLE temporary_users(a)
          2000 | CREATE TABLE new__users(a)
          2000 | CREATE TABLE ausers(id INTEGER PRIMARY KEY, NAME, mail, created, age)
          2000 | DROP TABLE users
          """)
  void wait_dependsOnWhatChanged(long millis, String sql) throws SQLException {
    file.run(sql);
    assertThat(file.watch.settled()).isFalse();
    assertThat(file.looksSettledAfter(Duration.ofMillis(millis - 1))).isFalse();
    assertThat(file.looksSettledAfter(Duration.ofMillis(1))).isTrue();
  }

  @Test
  void viewThatNeverStandsStill_isCapturedAgainAndAgain() throws SQLException {
    int captured = 0;
    for (int i = 0; i < 63; i++) {
      file.run("DROP VIEW v", "CREATE VIEW v AS SELECT " + i);
      captured += file.looksSettledAfter(Duration.ofMillis(10)) ? 1 : 0;
    }
    assertThat(captured).isEqualTo(3);
  }

  @Test
  void migrationThatBeginsWithAView_isWaitedFor() throws SQLException {
    file.run("DROP VIEW v");
    assertThat(file.watch.settled()).isFalse();
    file.run("ALTER TABLE users ADD COLUMN age");
    assertThat(file.looksSettledAfter(Quiet.MOST_FOR_VIEWS)).isFalse();
    assertThat(file.looksSettledAfter(Quiet.MOST_FOR_VIEWS)).isFalse();
  }

  @Test
  void seriesOfMigrations_isNotInterrupted_evenByItsLongerPauses() throws SQLException {
    file.run("CREATE TABLE first(a)");
    assertThat(file.watch.settled()).isFalse();
    for (int i = 0; i < 100; i++) {
      file.run("CREATE TABLE t" + i + "(a)");
      assertThat(file.looksSettledAfter(Duration.ofMillis(300))).isFalse();
    }
    assertThat(file.looksSettledAfter(Duration.ofMillis(4_999))).isFalse();
    assertThat(file.looksSettledAfter(Duration.ofMillis(1))).isTrue();
  }

  @Test
  void scratchTableThatComesAndGoes_delaysRowsForTenSecondsAtMost() throws SQLException {
    int steps = 0;
    do {
      file.run("DROP TABLE IF EXISTS s" + steps++, "CREATE TABLE s" + steps + "(a)");
    } while (!file.looksSettledAfter(Duration.ofMillis(200)));
    assertThat(steps).isEqualTo(Quiet.MOST.toMillis() / 200 + 1);
  }

  @Test
  void waitingClient_endsTheWaitForASeries_butNotThatForARebuild() {
    Quiet series = Quiet.begin(new Header(0, 0, 0), Quiet.Extent.TABLES, 0, Instant.EPOCH);
    for (int second = 1; second <= 8; second++) {
      series =
          series.saw(
              new Header(second, 0, 0), Quiet.Extent.TABLES, second, Instant.ofEpochSecond(second));
    }
    Instant now = Instant.ofEpochSecond(9);
    Duration gap = Duration.ofMillis(500);
    Quiet rebuild = series.saw(series.header(), Quiet.Extent.UNFINISHED_REBUILD, 9, now);

    assertThat(series.over(now, gap, false)).isFalse();
    assertThat(series.over(now, gap, true)).isTrue();
    assertThat(rebuild.over(now.plus(gap), gap, true)).isFalse();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          true  | 2 | CREATE TABLE users2(id INTEGER PRIMARY KEY, name, mail, created)
          false | 0 | CREATE TABLE users2(id INTEGER PRIMARY KEY, name, mail, created)
          false | 2 | CREATE TABLE users_new(id INTEGER PRIMARY KEY, name, mail, created)
          """)
  void tableLikeAnother_isCapturedAtOnce_onlyIfClientsOfAPrimaryWait(
      boolean atOnce, int primary, String sql) throws SQLException {
    if (primary != 0) {
      StoredTerm.save(file.application, new WriterTerm(1, primary, false, Map.of()));
      file.whileStopped();
    }
    assertThat(file.watch.settled()).isTrue();
    file.run(sql);
    assertThat(file.watch.settled()).isFalse();
    assertThat(file.looksSettledAfter(Duration.ofMillis(100))).isFalse();

    WaitingClients clients = WaitingClients.of(file.path);
    clients.add();
    await().pollDelay(Quiet.VIEWS).until(() -> true);
    assertThat(file.watch.settled()).isEqualTo(atOnce);
    clients.remove(true);
  }

  @Test
  @Tag("ci")
  void clientsOfAPrimary_waitOnce_howeverManyTablesFollow() throws SQLException {
    StoredTerm.save(file.application, new WriterTerm(1, 2, false, Map.of()));
    file.whileStopped();
    WaitingClients clients = WaitingClients.of(file.path);
    clients.add();
    file.run("CREATE TABLE users_tmp1(a)");
    await().atMost(Duration.ofMinutes(1)).pollInSameThread().until(file.watch::settled);

    file.run("CREATE TABLE users_tmp2(a)");
    assertThat(file.watch.settled()).isTrue();

    clients.remove(true);
    file.run("CREATE TABLE users_tmp3(a)");
    assertThat(file.watch.settled()).isFalse();
  }
}
