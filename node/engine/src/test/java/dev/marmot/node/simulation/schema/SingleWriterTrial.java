package dev.marmot.node.simulation.schema;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import dev.marmot.proto.v1.FeedPiece;
import dev.marmot.sqlite.file.bookkeeping.SchemaPace;
import dev.marmot.sqlite.file.bookkeeping.SchemaRule;
import dev.marmot.sqlite.mirror.storage.Replay;
import dev.marmot.sqlite.schema.TablePatterns;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;

/**
 * One application migrates and writes at random, on node 1 and on a plain SQLite file. Every
 * statement has the same outcome on both. Whenever the cluster is quiet, every node has the plain
 * file's schema and rows and an empty conflict log. So have the feed's consumer and a restore to
 * that position. In a quarter of the schedules a {@link Bystander} writes, too. Confined to the
 * test's thread.
 */
final class SingleWriterTrial {
  private static final int MIGRATIONS = 20;

  private final Random random;
  private final Set<SchemaRule> leftOut;
  private final SharedLogs logs = new SharedLogs();
  private final List<MigratingNode> nodes = new ArrayList<>();
  private final List<SqlFile> files = new ArrayList<>();
  private final List<String> trace = new ArrayList<>();

  /** What the plain file held at the positions at which the cluster was quiet. */
  private final NavigableMap<Long, Expected> expected = new TreeMap<>();

  private final Map<String, Integer> events;

  /** One of so many commits is followed by a pause. */
  private final int haste;

  private final boolean whole;

  private Optional<Bystander> bystander = Optional.empty();
  private Path firstPath = Path.of("");
  private boolean thirdIsAway;
  private boolean inTransaction;
  private long now;

  private record Expected(List<String> content, List<String> rows) {}

  /**
   * @param events counts what happened
   */
  SingleWriterTrial(long seed, Map<String, Integer> events, SchemaRule... leftOut) {
    this.random = new Random(new SplittableRandom(seed).nextLong());
    this.events = events;
    this.whole = seed % 2 == 0;
    this.haste = 1 + random.nextInt(4);
    this.leftOut = Set.of(leftOut);
  }

  /**
   * @param place an empty directory
   */
  void run(Path place) throws Exception {
    try (SqlFile plain = new SqlFile(place.resolve("plain.db"))) {
      start(place, plain);
      MigrationScripts scripts = new MigrationScripts(random, plain, files.get(0));
      for (int i = 0; i < MIGRATIONS; i++) {
        run(scripts.migration(), plain);
        events.merge("migrations", 1, Integer::sum);
        for (int writes = random.nextInt(3); writes > 0; writes--) {
          run(scripts.write(), plain);
        }
      }
      settle(plain);
      checkFeed(place);
    } catch (Exception | AssertionError e) {
      throw new AssertionError(e + "\n" + String.join("\n", trace), e);
    } finally {
      for (MigratingNode node : nodes) {
        node.close();
      }
      for (SqlFile file : files) {
        file.close();
      }
    }
  }

  private void start(Path place, SqlFile plain) throws Exception {
    MigrationScripts scripts = new MigrationScripts(random, plain, plain);
    for (String sql : scripts.create("p")) {
      trace.add(sql);
      plain.run(sql);
    }
    Files.copy(place.resolve("plain.db"), place.resolve("first.db"));
    Files.copy(place.resolve("plain.db"), place.resolve("consumer.db"));
    InstantSource clock = new MigrationsTrial.QuickClock();
    for (int id = 1; id <= 3; id++) {
      Path file = Files.copy(place.resolve("plain.db"), place.resolve("n" + id + ".db"));
      // Node 2 converts all but the smallest tables in steps.
      SchemaPace pace =
          new SchemaPace(
              Duration.ofMillis(25),
              id == 2 ? Duration.ofMillis(2) : Duration.ofHours(1),
              MigratingNode.MANY_ROWS,
              leftOut);
      nodes.add(
          new MigratingNode(
                  id,
                  file,
                  logs,
                  clock,
                  pace,
                  new RandomApplication(id, file, random, false, line -> {}))
              .withoutPowerLosses()
              .withKeyBlocks()
              .merging(true));
      if (whole) {
        nodes.get(id - 1).withWholeTransactions();
      }
      files.add(new SqlFile(file));
    }
    firstPath = place.resolve("n1.db");
    if (random.nextInt(4) == 0) {
      bystander = Optional.of(new Bystander(files.get(1)));
    }
    nodes.forEach(MigratingNode::start);
    settle(plain);
  }

  /** In one transaction, or in one for each statement. The first error ends the script. */
  private void run(List<String> script, SqlFile plain) throws Exception {
    boolean open =
        !script.contains(MigrationScripts.VACUUM)
            && random.nextInt(3) > 0
            && both("BEGIN IMMEDIATE", plain);
    for (String sql : script) {
      if (sql.equals(MigrationScripts.TOGETHER)) {
        open = open || both("BEGIN IMMEDIATE", plain);
      } else if (sql.equals(MigrationScripts.SETTLE)) {
        if (open) {
          both("COMMIT", plain);
        }
        settle(plain);
        open = open && both("BEGIN IMMEDIATE", plain);
      } else if (!both(sql, plain)) {
        events.merge("scripts that fail on both files", 1, Integer::sum);
        both("ROLLBACK", plain);
        return;
      } else if (!open && random.nextInt(3) == 0) {
        pause(plain);
      }
    }
    if (open) {
      both("COMMIT", plain);
    }
    pause(plain);
  }

  @CanIgnoreReturnValue
  private boolean both(String sql, SqlFile plain) throws SQLException {
    if (bystander.isPresent() && !inTransaction) {
      bystander.get().copyTo(plain, files.get(0), firstPath);
    }
    String outcome = plain.outcome(sql);
    trace.add(sql + " -- " + outcome);
    assertThat(files.get(0).outcome(sql)).as(sql).isEqualTo(outcome);
    inTransaction =
        sql.startsWith("BEGIN")
            || (inTransaction && !sql.equals("COMMIT") && !sql.equals("ROLLBACK"));
    if (bystander.isPresent() && !inTransaction) {
      bystander.get().forgetRemoved(files.get(0));
    }
    return !outcome.startsWith("error");
  }

  private void note(String event) {
    trace.add("-- " + event);
    events.merge(event, 1, Integer::sum);
  }

  private void pause(SqlFile plain) throws Exception {
    if (random.nextInt(haste) > 0) {
      return;
    }
    if (bystander.isPresent()) {
      note("another node inserts");
      trace.add("--   " + bystander.get().insert(random));
    }
    MigratingNode author = nodes.get(0);
    MigratingNode any = nodes.get(random.nextInt(nodes.size()));
    switch (random.nextInt(14)) {
      case 0, 1 -> settle(plain);
      case 2, 3, 4, 5 -> steps(1 + random.nextInt(20));
      case 6 -> {
        if (author.isUp()) {
          note("author stops");
          author.kill();
        }
      }
      case 7 -> {
        if (any.isUp()) {
          note("node " + any.id + " is killed at work");
          any.killAt(1 + random.nextInt(8));
          steps(20);
        }
      }
      case 8 -> {
        note("node 3 is away");
        thirdIsAway = true;
      }
      default -> {}
    }
  }

  private void steps(int count) throws SQLException {
    for (int i = 0; i < count; i++) {
      now += random.nextInt(200);
      MigratingNode node =
          nodes.get(random.nextBoolean() ? 0 : 1 + random.nextInt(thirdIsAway ? 1 : 2));
      int what = random.nextInt(5);
      trace.add(
          "--   node "
              + node.id
              + (node.isUp()
                  ? List.of(" sends", " sends", " applies", " applies", " settles").get(what)
                  : " starts"));
      if (!node.isUp()) {
        node.start();
      } else if (what < 2) {
        node.send(now);
        logs.commitAll(random);
      } else if (what < 4) {
        node.deliver(1 + random.nextInt(10));
        node.apply();
      } else {
        node.settle();
      }
    }
  }

  private void settle(SqlFile plain) throws Exception {
    note("quiet");
    if (thirdIsAway) {
      replicate(nodes.subList(0, 2));
      if (nodes.get(2).isUp()) {
        nodes.get(2).killAt(0);
      } else {
        nodes.get(2).start();
      }
      if (nodes.get(2).install(nodes.get(random.nextInt(2)))) {
        note("node 3 returns by snapshot");
      }
      thirdIsAway = false;
    }
    do {
      replicate(nodes);
    } while (nodes.get(0).compare(nodes));
    if (bystander.isPresent()) {
      bystander.get().copyTo(plain, files.get(0), firstPath);
      bystander.get().check(nodes);
    } else {
      nodes.forEach(
          node -> assertThat(node.conflicts()).as("conflicts on node " + node.id).isEmpty());
      assertThat(files.get(0).query("SELECT origin FROM __marmot_last WHERE origin > 1"))
          .as("followers that sent rows")
          .isEmpty();
    }
    List<String> content = plain.content();
    for (MigratingNode node : nodes) {
      assertSame(files.get(node.id - 1).content(), content, "node " + node.id);
      assertThat(node.held()).as("rejected rows on node " + node.id).allMatch(Bystander::isOwn);
      assertThat(node.application.leftovers()).as("left over on node " + node.id).isEmpty();
    }
    expected.put(
        Long.valueOf(nodes.get(0).application.position().get(0)),
        new Expected(content, plain.rows()));
  }

  private void replicate(List<MigratingNode> some) {
    for (int round = 0; round < 200; round++) {
      now += 1_000;
      for (MigratingNode node : some) {
        if (!node.isUp()) {
          node.start();
        }
        node.killAt(0);
        node.send(now);
      }
      logs.commitAll(random);
      some.forEach(MigratingNode::catchUp);
      if (some.stream().allMatch(MigratingNode::isQuiet)) {
        return;
      }
    }
    throw new AssertionError("not quiet: " + some.stream().map(MigratingNode::describe).toList());
  }

  private void checkFeed(Path place) throws Exception {
    Path restored = FeedCheck.snapshotOf(place.resolve("first.db"));
    Deque<FeedPiece> pieces =
        new ArrayDeque<>(
            new FeedCheck(place, logs)
                .follow(Files.copy(restored, place.resolve("mirror.db")), () -> false));
    try (Replay replay = new Replay(restored, TablePatterns.NONE);
        SqlFile restore = new SqlFile(restored);
        SqlFile consumer = new SqlFile(place.resolve("consumer.db"))) {
      for (Map.Entry<Long, Expected> state : expected.entrySet()) {
        consumer.run("BEGIN");
        while (!pieces.isEmpty() && pieces.getFirst().getPosition() <= state.getKey()) {
          replay.apply(pieces.getFirst());
          new FeedConsumer(consumer).apply(pieces.removeFirst());
        }
        consumer.run("COMMIT");
        assertSame(restore.content(), state.getValue().content(), "restore to " + state.getKey());
        assertSame(consumer.rows(), state.getValue().rows(), "consumer at " + state.getKey());
      }
    }
  }

  /** Names the first differences only. */
  private static void assertSame(List<String> found, List<String> plain, String what) {
    if (!found.equals(plain)) {
      throw new AssertionError(
          "%s has %d lines, the plain file %d; only there: %s; only in the plain file: %s"
              .formatted(
                  what,
                  found.size(),
                  plain.size(),
                  found.stream().filter(line -> !plain.contains(line)).limit(3).toList(),
                  plain.stream().filter(line -> !found.contains(line)).limit(3).toList()));
    }
  }
}
