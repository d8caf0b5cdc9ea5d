package dev.marmot.node.simulation.schema;

import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.sqlite.file.bookkeeping.SchemaPace;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.sqlite.Collation;
import org.sqlite.Function;

/**
 * Three in-process nodes beside a plain SQLite file on which the same statements run. The
 * applications have the collation {@code backwards} and the function {@code twice}; Marmot has not.
 * Confined to the test's thread.
 */
final class PlainFileTrial implements AutoCloseable {
  private static final int CALM_ROUNDS = 200;

  private final Random random = new Random(1);
  private final SharedLogs logs = new SharedLogs();
  private final List<MigratingNode> nodes = new ArrayList<>();
  private final Path place;
  private long now;

  /** Node 2 converts tables in steps, the others at once. */
  PlainFileTrial(Path place) throws SQLException {
    this.place = place;
    InstantSource clock = new MigrationsTrial.QuickClock();
    for (int id = 1; id <= 3; id++) {
      SchemaPace pace =
          new SchemaPace(Duration.ofMillis(25), id == 2 ? Duration.ZERO : Duration.ofHours(1));
      RandomApplication application =
          new RandomApplication(id, file("n" + id), random, false, line -> {});
      application.create();
      nodes.add(
          new MigratingNode(id, file("n" + id), logs, clock, pace, application).merging(true));
    }
    execute(file("plain"), "CREATE TABLE p(id INTEGER PRIMARY KEY, a, b TEXT DEFAULT 'b')");
    nodes.forEach(MigratingNode::start);
    rest();
  }

  private Path file(String name) {
    return place.resolve(name + ".db");
  }

  MigratingNode node(int id) {
    return nodes.get(id - 1);
  }

  /** Runs a script as one transaction on a node and on the plain file. */
  void write(int node, String script) throws SQLException {
    writeOnly(node, script);
    execute(file("plain"), script);
  }

  void writeOnly(int node, String script) throws SQLException {
    execute(file("n" + node), script);
  }

  /** The same, and waits until all nodes have it. */
  void step(int node, String script) throws SQLException {
    write(node, script);
    rest();
  }

  /** Replicates until the nodes that are up are quiet. */
  void rest() throws SQLException {
    List<MigratingNode> up = nodes.stream().filter(MigratingNode::isUp).toList();
    for (int round = 0; round < CALM_ROUNDS; round++) {
      now += 1_000;
      up.forEach(node -> node.send(now));
      logs.commitAll(random);
      for (MigratingNode node : up) {
        node.deliver(Integer.MAX_VALUE);
        for (int i = 0; i < 5; i++) {
          node.apply();
          node.settle();
        }
      }
      up.forEach(node -> node.recoverMirror(nodes));
      if (up.stream().allMatch(MigratingNode::isQuiet)
          && up.stream().noneMatch(node -> node.compare(up))) {
        return;
      }
    }
    throw new AssertionError("not quiet: " + nodes.stream().map(MigratingNode::describe).toList());
  }

  List<String> read(int node, String query) throws SQLException {
    return read(file("n" + node), query);
  }

  /** Every node answers as the plain file does. */
  void assertNodes(String... queries) throws SQLException {
    assertFiles(List.of("n1", "n2", "n3"), queries);
  }

  /** So do the feed's mirror and a point-in-time restore. Call once. */
  void assertCopies(String... queries) throws SQLException {
    new FeedCheck(place, logs).copy(file("mirror"), file("restored"), random);
    assertFiles(List.of("mirror", "restored"), queries);
  }

  private void assertFiles(List<String> names, String... queries) throws SQLException {
    for (String query : queries) {
      List<String> expected = read(file("plain"), query);
      for (String name : names) {
        assertThat(read(file(name), query)).as(name + ": " + query).isEqualTo(expected);
      }
    }
  }

  private static void execute(Path file, String script) throws SQLException {
    try (Connection connection = connect(file);
        Statement statement = connection.createStatement()) {
      statement.executeUpdate("PRAGMA synchronous=OFF; BEGIN IMMEDIATE;" + script + "; COMMIT");
    }
  }

  private static List<String> read(Path file, String query) throws SQLException {
    List<String> rows = new ArrayList<>();
    try (Connection connection = connect(file);
        Statement statement = connection.createStatement();
        ResultSet found = statement.executeQuery(query)) {
      while (found.next()) {
        List<String> row = new ArrayList<>();
        for (int i = 1; i <= found.getMetaData().getColumnCount(); i++) {
          row.add(found.getString(i));
        }
        rows.add(String.join("|", row));
      }
    }
    return rows;
  }

  private static Connection connect(Path file) throws SQLException {
    Connection connection = DriverManager.getConnection("jdbc:sqlite:" + file);
    Collation.create(connection, "backwards", new Backwards());
    Function.create(connection, "twice", new Twice(), 1, Function.FLAG_DETERMINISTIC);
    return connection;
  }

  private static final class Backwards extends Collation {
    @Override
    protected int xCompare(String one, String other) {
      return other.compareTo(one);
    }
  }

  private static final class Twice extends Function {
    @Override
    protected void xFunc() throws SQLException {
      result(value_text(0) + value_text(0));
    }
  }

  @Override
  public void close() throws SQLException {
    for (MigratingNode node : nodes) {
      node.close();
    }
  }
}
