package dev.marmot.node.replication;

import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.sqlite.CapturedChanges;
import dev.marmot.sqlite.LoggedConflict;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A node writes while it lags by more than the writer window: only real conflicts are logged. */
class LaggingNodeTest {
  private static final String TABLE = "CREATE TABLE t(id INTEGER PRIMARY KEY, v)";
  private static final int WINDOW = 3;

  @TempDir Path directory;
  private final List<Side> sides = new ArrayList<>();

  @AfterEach
  void close() throws SQLException {
    for (Side side : sides) {
      side.close();
    }
  }

  private Side open(int node, int windowKeys) throws SQLException, IOException {
    Side side = Side.open(Files.createTempDirectory(directory, "n"), node, TABLE);
    sides.add(side);
    side.limitWindow(windowKeys, Long.MAX_VALUE);
    return side;
  }

  private static List<String> lost(Side side) {
    return side.conflicts().stream()
        .map(LoggedConflict::conflict)
        .map(one -> one.losing().rowid().orElseThrow() + " " + one.reason() + " " + one.position())
        .toList();
  }

  /** Node 2 updates rows 1 to 3 unaware that node 1 updated row 2 and wrote much since. */
  private List<CapturedChanges> lag(Side one, Side two, String rule) throws SQLException {
    Side.declare(rule + " t", sides);
    one.run("INSERT INTO t VALUES(1,0),(2,0),(3,0)");
    one.publish(two);
    two.run("UPDATE t SET v='two'");
    List<CapturedChanges> missed = new ArrayList<>();
    for (String sql :
        List.of(
            "UPDATE t SET v='one' WHERE id=2",
            "INSERT INTO t VALUES(10,0),(11,0),(12,0)",
            "INSERT INTO t VALUES(13,0),(14,0),(15,0)")) {
      one.run(sql);
      missed.add(one.capture());
      one.apply(one, missed.get(missed.size() - 1));
    }
    return missed;
  }

  @ParameterizedTest
  @ValueSource(strings = {"merge", "overwrite"})
  void onlyTheRowThatBothWrote_isLogged_alsoAfterARestart(String rule) throws Exception {
    Side one = open(1, WINDOW);
    Side two = open(2, WINDOW);
    List<CapturedChanges> missed = lag(one, two, rule);
    CapturedChanges late = two.capture();
    one.limitWindow(WINDOW, Long.MAX_VALUE);

    missed.forEach(changes -> two.apply(one, changes));
    sides.forEach(side -> side.apply(two, late));

    assertThat(lost(one)).containsExactly("2 OVERWRITTEN 5").isEqualTo(lost(two));
  }

  @ParameterizedTest
  @ValueSource(strings = {"merge", "overwrite"})
  void nodeThatReturnsBySnapshot_causesOnlyTheRealConflict(String rule) throws Exception {
    Side one = open(1, WINDOW);
    Side two = open(2, WINDOW);
    assertThat(lag(one, two, rule)).isNotEmpty();

    two.install(one);
    two.publish(one);

    assertThat(lost(one)).containsExactly("2 OVERWRITTEN 5").isEqualTo(lost(two));
  }

  @ParameterizedTest
  @ValueSource(strings = {"merge", "overwrite"})
  void historyThatDoesNotReachTheBase_stillLogsOnlyTheRealConflict(String rule) throws Exception {
    Side one = open(1, WINDOW);
    Side two = open(2, WINDOW);
    assertThat(lag(one, two, rule)).isNotEmpty();
    one.limitWindow(WINDOW, WINDOW);
    for (int id = 20; id < 24; id++) {
      one.run("INSERT INTO t VALUES(%d,0)".formatted(id));
      one.apply(one, one.capture());
    }
    assertThat(one.query("SELECT window_start FROM __marmot_state")).isEqualTo("6");

    one.apply(two, two.capture());

    assertThat(lost(one)).containsExactly("2 OVERWRITTEN 9");
  }

  /** The oracle is a node whose window forgets nothing. */
  @ParameterizedTest
  @ValueSource(strings = {"merge", "overwrite"})
  void randomLags_logWhatAnUnlimitedWindowLogs(String rule) throws Exception {
    Random random = new Random(11);
    List<Side> writers = List.of(open(1, WINDOW), open(2, WINDOW), open(3, WINDOW));
    Side limited = open(4, WINDOW);
    Side unlimited = open(5, Integer.MAX_VALUE);
    Side.declare(rule + " t", sides);
    List<Ordered> order = new ArrayList<>();
    long[] sent = new long[writers.size()];
    for (Side writer : writers) { // opens its epoch
      writer.run("INSERT INTO t VALUES(%d,0)".formatted(100 + order.size()));
      Ordered first = new Ordered(writer, writer.capture());
      sent[order.size()] = first.changes().maxSeq();
      order.add(first);
      sides.forEach(first::applyTo);
    }
    for (int step = 0; step < 300; step++) {
      int node = random.nextInt(writers.size());
      Side writer = writers.get(node);
      if (random.nextInt(2 + 6 * node) == 0) {
        order
            .subList((int) writer.store.state().position(), order.size())
            .forEach(missed -> missed.applyTo(writer));
      }
      writer.run("REPLACE INTO t VALUES(%d,%d)".formatted(random.nextInt(40), step));
      CapturedChanges changes = writer.store.capture(sent[node], Side.ALL).orElseThrow();
      sent[node] = changes.maxSeq();
      Ordered next = new Ordered(writer, changes);
      order.add(next);
      next.applyTo(limited);
      next.applyTo(unlimited);
    }

    assertThat(lost(limited)).hasSizeGreaterThan(20).isEqualTo(lost(unlimited));
  }

  private record Ordered(Side origin, CapturedChanges changes) {
    void applyTo(Side side) {
      side.apply(origin, changes);
    }
  }
}
