package dev.marmot.node.simulation.oracle;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import dev.marmot.node.simulation.oracle.Finding.Kind;
import dev.marmot.sqlite.Conflict;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The oracle on constructed results. */
final class OracleTest {
  private static final String MOVE = "UPDATE project SET folder=2 WHERE token='project1'";
  private static final String DELETE = "DELETE FROM folder WHERE token='folder2'";

  private final AppConnection plain = create();
  private final AppConnection cluster = create();
  private final Round round = new Round(Contents.read(plain, table -> true));
  private final List<LoggedRow> conflicts = new ArrayList<>();

  @AfterEach
  void close() {
    plain.close();
    cluster.close();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      value = {
        "UPDATE account SET n=5 WHERE id=1 | WRONG_COUNTER",
        "UPDATE account SET c1=NULL | WRONG_VALUE",
        "UPDATE task SET project=2 WHERE id=1 | WRONG_VALUE",
        "DELETE FROM account WHERE id=2 | MISSING_ROW",
        "INSERT INTO account(token) VALUES('account2') | EXTRA_ROW",
        "UPDATE account SET id=9 WHERE id=1 | CHANGED_KEY",
        "CREATE INDEX stray ON account(n) | WRONG_SCHEMA",
        "DELETE FROM journal WHERE token='t2'; UPDATE account SET n=5 WHERE id=1 | LOST_COMMIT",
      })
  void differenceFromAPlainFile_isFound(String damage, Kind kind) {
    cluster.execute(
        commit(1, Workload.COUNTERS, "UPDATE account SET n=n+5, c1='v1' WHERE id=1").sql());
    cluster.execute(commit(2, Workload.COUNTERS, "UPDATE account SET n=n+7 WHERE id=1").sql());
    assertThat(findings()).isEmpty();

    cluster.execute(damage);

    assertThat(findings()).containsExactly(kind);
  }

  @ParameterizedTest
  @ValueSource(strings = {MOVE, DELETE})
  void pair_mayEndInEitherOrder_ifTheLossIsLogged(String winner) {
    commitPair();
    cluster.execute(winner);
    assertThat(findings()).contains(Kind.UNLOGGED_LOSS);

    log(Conflict.Reason.ORPHANED, "project", "project1");

    assertThat(findings()).isEmpty();
  }

  @Test
  void pair_mayNotRemoveAnOldRow_evenIfItIsLogged() {
    commitPair();
    cluster.execute(DELETE + "; DELETE FROM project WHERE token='project1'");
    log(Conflict.Reason.ORPHANED, "project", "project1");

    assertThat(findings()).contains(Kind.REMOVED_ROW);
  }

  @Test
  void wholeUpdate_needsACauseOnItsOwnNode() {
    commit(1, Workload.COUNTERS, "UPDATE account SET n=n");
    round.wholeUpdates.add(new Round.WholeUpdate(1, "account", "account1"));
    round.primary(2);
    assertThat(findings()).containsExactly(Kind.SENT_WHOLE);

    round.primary(1);

    assertThat(findings()).isEmpty();
  }

  @Test
  void rollback_mustBeLogged_andSparesConfirmedCommits() {
    Commit commit = commit(1, Workload.COUNTERS, "UPDATE account SET n=1");
    cluster.execute("DELETE FROM journal");
    round.fenced(1);
    assertThat(findings()).containsExactly(Kind.UNLOGGED_LOSS);

    log(Conflict.Reason.ROLLED_BACK, "journal", commit.token());
    assertThat(findings()).isEmpty();

    round.confirmed(commit);
    assertThat(findings()).containsExactly(Kind.LOST_COMMIT);
  }

  private void commitPair() {
    round.contending.add(commit(1, Workload.FOREIGN_KEYS, DELETE));
    round.contending.add(commit(2, Workload.FOREIGN_KEYS, MOVE));
  }

  @CanIgnoreReturnValue
  private Commit commit(int node, Workload workload, String sql) {
    Commit commit =
        new Commit(
            "t" + node,
            node,
            workload,
            Set.of(),
            sql,
            Set.of("account1"),
            Set.of(),
            Optional.empty());
    round.add(commit);
    cluster.execute(commit.journalEntry());
    return commit;
  }

  private void log(Conflict.Reason reason, String table, String token) {
    conflicts.add(new LoggedRow(reason, table, Map.of("token", token)));
  }

  private List<Kind> findings() {
    return new Oracle(round, plain, Contents.read(cluster, table -> true), conflicts)
        .findings().stream().map(Finding::kind).toList();
  }

  private static AppConnection create() {
    AppConnection file = new AppConnection(":memory:");
    Workload.create(file, EnumSet.allOf(Workload.class));
    return file;
  }
}
