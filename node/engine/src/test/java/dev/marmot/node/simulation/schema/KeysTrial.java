package dev.marmot.node.simulation.schema;

import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.node.simulation.oracle.ApplicationClock;
import dev.marmot.sqlite.ProtocolRules;
import dev.marmot.sqlite.ProtocolRules.Rule;
import dev.marmot.sqlite.file.bookkeeping.SchemaPace;
import dev.marmot.sqlite.schema.TablePatterns;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalInt;
import java.util.Random;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Three nodes on SQLite files on which a {@link Shop} inserts, while Marmot runs, is killed, is
 * stopped, is cut off or waits for its first start. With odd seeds blocks are small, statements
 * overrun them and tables are rebuilt. Every row that is in its node's block must keep its key.
 * Confined to the test's thread.
 */
final class KeysTrial implements AutoCloseable {
  private static final int STEPS = 260;
  private static final int RESERVE = 4;
  private static final int MOST_ROWS = 20;
  private static final int CALM_ROUNDS = 400;

  private final Random random;
  private final Shop shop;
  private final boolean overruns;
  private final Map<String, Integer> events;
  private final SharedLogs logs = new SharedLogs();
  private final List<MigratingNode> nodes = new ArrayList<>();
  private final List<Connection> files = new ArrayList<>();
  private final Map<String, Integer> writers = new HashMap<>();
  private int cutOff = -1;
  private long now;

  KeysTrial(long seed, Path place, Set<Rule> leftOut, Map<String, Integer> events)
      throws SQLException {
    this.random = new Random(new SplittableRandom(seed).nextLong());
    this.shop = new Shop(random);
    this.overruns = seed % 2 != 0;
    this.events = events;
    int window = random.nextBoolean() ? 20 : ProtocolRules.ALL.windowKeys();
    ApplicationClock time = new ApplicationClock(1);
    InstantSource clock = new MigrationsTrial.QuickClock();
    for (int id = 1; id <= 3; id++) {
      Path file = place.resolve("n" + id + ".db");
      RandomApplication idle = new RandomApplication(id, file, random, false, line -> {});
      files.add(
          time.install(
              id, DriverManager.getConnection("jdbc:sqlite:" + file + "?synchronous=OFF")));
      shop.create(files.get(id - 1));
      nodes.add(
          new MigratingNode(
                  id,
                  file,
                  logs,
                  clock,
                  new SchemaPace(Duration.ofMillis(25), Duration.ofHours(1)),
                  idle)
              .withoutPowerLosses()
              .without(leftOut)
              .withKeyBlocks(
                  TablePatterns.of(List.of(Shop.LOCAL)),
                  window,
                  overruns ? OptionalInt.of(RESERVE) : OptionalInt.empty())
              .merging(true));
    }
  }

  MigratingNode node(int id) {
    return nodes.get(id - 1);
  }

  Connection file(int id) {
    return files.get(id - 1);
  }

  void run() throws SQLException {
    nodes.forEach(MigratingNode::start);
    for (int i = random.nextInt(6); i > 0; i--) {
      write(i % 3);
    }
    for (int i = 0; i < STEPS; i++) {
      now += 50;
      int at = random.nextInt(3);
      step(at, nodes.get(at));
      shop.check(files.get(at), false);
    }
    rest();
    judge();
  }

  private void step(int at, MigratingNode node) throws SQLException {
    int choice = random.nextInt(100);
    if (choice < 18) {
      count(node.isUp() ? "writes" : "writes without Marmot");
      write(at);
    } else if (!node.isUp()) {
      if (choice < 30) {
        node.start();
      }
    } else if (choice < 20) {
      node.killAt(random.nextInt(6));
    } else if (choice < 21) {
      node.kill();
    } else if (choice < 24) {
      cutOff = cutOff < 0 ? at : -1;
    } else if (choice < 26 && overruns && at == 0) {
      count("rebuilds");
      shop.rebuild(files.get(at));
      noteWriter(at);
      node.store().captureSchemaChange();
    } else if (at != cutOff) {
      replicate(node, choice);
    } else if (choice < 50) {
      node.send(now);
    }
  }

  private void write(int at) throws SQLException {
    shop.write(files.get(at), MOST_ROWS);
    noteWriter(at);
  }

  private void noteWriter(int at) {
    shop.told.keySet().forEach(name -> writers.putIfAbsent(name, at));
  }

  private void replicate(MigratingNode node, int choice) throws SQLException {
    if (choice < 34) {
      if (node.install(nodes.get(random.nextInt(3)))) {
        count("installs a snapshot");
      }
    } else if (choice < 62) {
      node.send(now);
      for (int i = random.nextInt(12); i > 0; i--) {
        logs.commitOne(random);
      }
    } else {
      node.deliver(1 + random.nextInt(8));
      for (int i = random.nextInt(4); i >= 0 && node.isUp(); i--) {
        node.apply();
      }
      if (choice > 85 && node.isUp()) {
        node.settle();
      } else if (node.isUp()) {
        node.store().reserveKeys(() -> {});
      }
    }
  }

  /** Has one node write, and get its rows ordered before any node applies them. */
  void alone(int id, String script) throws SQLException {
    Shop.execute(file(id), script);
    for (int i = 0; i < 3; i++) {
      now += 1_000;
      node(id).send(now);
      logs.commitAll(random);
    }
  }

  /** Replicates between some nodes that are up. */
  void rest(int... ids) {
    for (int round = 0; round < 12; round++) {
      for (int id : ids) {
        now += 1_000;
        node(id).send(now);
        logs.commitAll(random);
        node(id).catchUp();
      }
    }
  }

  /** Replicates until all nodes are up and quiet. */
  void rest() throws SQLException {
    for (int round = 0; round < CALM_ROUNDS; round++) {
      now += 1_000;
      for (MigratingNode node : nodes) {
        if (!node.isUp()) {
          node.start();
        }
        node.send(now);
        logs.commitAll(random);
        for (int i = 0; i < 5 && node.isUp(); i++) {
          node.deliver(Integer.MAX_VALUE);
          node.apply();
          if (node.isUp()) {
            node.settle();
          }
        }
        if (node.isUp()) {
          node.store().reserveKeys(() -> {});
        }
        shop.check(files.get(node.id - 1), false);
      }
      nodes.forEach(node -> node.recoverMirror(nodes));
      if (nodes.stream().allMatch(node -> node.isUp() && node.isQuiet())
          && nodes.stream().noneMatch(node -> node.compare(nodes))) {
        return;
      }
    }
    throw new AssertionError("not quiet: " + nodes.stream().map(MigratingNode::describe).toList());
  }

  private void judge() throws SQLException {
    Map<String, Long> keys = new TreeMap<>();
    Set<String> links = new TreeSet<>();
    for (Shop.Table table :
        shop.tables.stream().filter(it -> !it.name().equals(Shop.LOCAL)).toList()) {
      String all =
          "SELECT name,%s,* FROM %s ORDER BY 1,2"
              .formatted(table.numbered() ? "id" : "a", table.name());
      List<List<String>> rows = Shop.read(files.get(0), all);
      for (Connection file : files) {
        assertThat(Shop.read(file, all)).as("table %s", table.name()).isEqualTo(rows);
      }
      for (List<String> row : rows) {
        assertThat(
                table.numbered()
                    ? keys.put(row.get(0), Long.parseLong(row.get(1))) == null
                    : links.add(row.get(0)))
            .as("%s is there once", row)
            .isTrue();
      }
    }
    for (Connection file : files) {
      shop.check(file, true);
    }
    assertThat(keys.keySet()).isEqualTo(shop.told.keySet());
    shop.linked.removeAll(shop.unlinked);
    assertThat(shop.linked).allMatch(links::contains);
    shop.told.forEach(
        (name, told) -> {
          boolean kept = Objects.equals(keys.get(name), told.key());
          boolean overran = overruns && (told.key() - 1) / (3 * RESERVE) % 3 != writer(name);
          assertThat(kept || overran).as("%s keeps the key %d", name, told.key()).isTrue();
          count(kept ? "rows keep their key" : "rows are renumbered");
        });
  }

  private int writer(String row) {
    return Objects.requireNonNull(writers.get(row));
  }

  private void count(String event) {
    events.merge(event, 1, Integer::sum);
  }

  @Override
  public void close() throws SQLException {
    for (int i = 0; i < nodes.size(); i++) {
      nodes.get(i).close();
      files.get(i).close();
    }
  }
}
