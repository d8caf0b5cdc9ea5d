package dev.marmot.node.simulation.schema;

import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.raft.file.FileTrees;
import dev.marmot.sqlite.ChecksumMismatchException;
import dev.marmot.sqlite.LoggedConflict;
import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.file.bookkeeping.SchemaPace;
import dev.marmot.sqlite.file.bookkeeping.SchemaRule;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;

/**
 * Three applications write and migrate at random while rows and schema changes are on their way and
 * processes are killed. In the end all files have the same schema and the same rows, and no row is
 * gone that nobody deleted and no conflict log has. The feed tells the same. Confined to the test's
 * thread.
 */
final class MigrationsTrial {
  private static final int STEPS = 250;
  private static final int CALM_ROUNDS = 100;

  /** Lower seeds are written down in tests, and keep their schedules. */
  private static final long BACKFILLS_FROM = 1_000;

  private final Random random;
  private final SharedLogs logs = new SharedLogs();
  private final List<MigratingNode> nodes = new ArrayList<>();
  private final List<String> trace = new ArrayList<>();
  private final Map<Integer, String> places = new HashMap<>();
  private final boolean faults;
  private final boolean backfills;

  /** Otherwise it is a cluster from format 2 that has not switched. */
  private final boolean keyBlocks;

  private final Set<SchemaRule> leftOut;
  private int installs;
  private long now;

  MigrationsTrial(long seed, SchemaRule... leftOut) {
    this.leftOut = Set.of(leftOut);
    this.random = new Random(seed);
    this.backfills = seed >= BACKFILLS_FROM;
    this.keyBlocks = seed % 2 != 0;
    this.faults = random.nextInt(4) > 0;
  }

  /** What happened, for people. */
  String course() {
    return String.join("\n", trace);
  }

  /** How many snapshots were installed. */
  int installs() {
    return installs;
  }

  /**
   * Runs a schedule.
   *
   * @param place an empty directory
   */
  void run(Path place) throws Exception {
    run(
        place,
        () -> {
          for (int i = 0; i < STEPS; i++) {
            now += random.nextInt(200);
            MigratingNode node = nodes.get(random.nextInt(nodes.size()));
            step(node);
            note(node);
          }
        });
  }

  /** Runs a schedule that is written down; schema-rules.txt tells its words. */
  void play(Path place, List<String> lines) throws Exception {
    run(
        place,
        () -> {
          rest();
          play(lines);
        });
  }

  /** What meets a node in the middle of its work. */
  enum Blow {
    KILL,
    POWER_LOSS,
    FAILED_CALL
  }

  /**
   * Plays three schedules; during the second, a node is struck at a passage to or from its store.
   *
   * @return false when there were not as many passages
   */
  boolean strike(Path place, List<List<String>> schedules, int victim, Blow blow, int passage)
      throws Exception {
    boolean[] struck = {false};
    run(
        place,
        () -> {
          rest();
          play(schedules.get(0));
          MigratingNode node = nodes.get(victim - 1);
          node.application.synced(); // what the application has committed must arrive
          if (blow == Blow.FAILED_CALL) {
            node.failAt(passage);
          } else {
            node.killAt(passage);
          }
          play(schedules.get(1));
          struck[0] = node.wasStruck();
          if (blow == Blow.POWER_LOSS) {
            node.losePower();
          }
          rest();
          play(schedules.get(2));
        });
    return struck[0];
  }

  private void play(List<String> lines) throws Exception {
    for (String line : lines) {
      play(line);
    }
  }

  private void play(String line) throws Exception {
    if (line.equals("rest")) {
      rest();
      return;
    }
    String[] words = line.split(" ", 3);
    MigratingNode node = nodes.get(Integer.parseInt(words[0]) - 1);
    switch (words[1]) {
      case "runs" -> node.application.run(List.of(words[2].split("; ", -1)));
      case "bypasses" -> node.application.runWithoutTriggers(words[2]);
      case "looks" -> node.look();
      case "sends" -> {
        for (int i = 0; i < 20 && node.isUp(); i++) {
          now += 10;
          node.send(now);
          logs.commitAll(random);
        }
      }
      case "applies" -> {
        if (node.isUp()) {
          node.deliver(Integer.MAX_VALUE);
          node.apply();
        }
      }
      case "starts" -> node.start();
      case "stops" -> node.kill();
      case "loses" -> FileTrees.delete(node.mirrorDirectory());
      case "declares" -> node.changePolicy(words[2]);
      case "dies" -> node.killAt(Integer.parseInt(words[2]));
      case "reads" -> {
        String[] sides = words[2].split(" => ", -1);
        assertThat(String.join(" ", node.application.query(sides[0]))).as(line).isEqualTo(sides[1]);
      }
      default -> throw new IllegalArgumentException(line);
    }
  }

  private interface Course {
    void run() throws Exception;
  }

  private void run(Path place, Course course) throws Exception {
    InstantSource clock = new QuickClock();
    try {
      for (int id = 1; id <= 3; id++) {
        Path file = place.resolve("n" + id + ".db");
        SchemaPace pace =
            new SchemaPace(
                Duration.ofMillis(25),
                id == 2 ? Duration.ZERO : Duration.ofHours(1),
                MigratingNode.MANY_ROWS,
                leftOut);
        RandomApplication application =
            new RandomApplication(id, file, random, backfills, trace::add);
        application.create();
        MigratingNode node = new MigratingNode(id, file, logs, clock, pace, application);
        nodes.add((keyBlocks ? node.withKeyBlocks() : node).merging(true));
      }
      nodes.forEach(MigratingNode::start);
      course.run();
      rest();
      check();
      checkFeed(place);
    } finally {
      for (MigratingNode node : nodes) {
        node.close();
      }
    }
  }

  /** Where a node stands, in the trace, when it has come farther. */
  private void note(MigratingNode node) {
    String place = node.describe();
    if (!place.equals(places.put(node.id, place))) {
      trace.add("  " + place);
    }
  }

  private void step(MigratingNode node) throws Exception {
    int what = random.nextInt(30);
    if (what < 3) {
      node.application.write();
    } else if (what == 3 || (what < 6 && node.application.isMigrating())) {
      node.application.migrate();
    } else if (what < 9) {
      for (int i = 0; i < 3; i++) {
        logs.commitOne(random);
      }
    } else if (!node.isUp()) {
      if (random.nextInt(3) == 0) {
        node.application.rebuild(); // as in a deployment that stops everything
      }
      trace.add("n" + node.id + " starts");
      node.start();
    } else if (what == 9) {
      int fate = faults ? random.nextInt(4) : 3;
      if (fate == 0) {
        trace.add("n" + node.id + " loses its power");
        node.losePower();
      } else if (fate == 1) {
        trace.add("n" + node.id + " is killed");
        node.kill();
      }
    } else if (what == 10 && faults) {
      node.killAt(1 + random.nextInt(40));
    } else if (what < 15) {
      node.send(now);
    } else if (what < 18) {
      node.deliver(1 + random.nextInt(10));
    } else if (what < 23) {
      node.apply();
    } else if (what == 23) {
      node.settle();
    } else if (what == 24) {
      node.hold(!node.holds());
      trace.add("n" + node.id + (node.holds() ? " lets schema changes wait" : " goes on"));
    } else if (nodes.stream().anyMatch(node::install)) {
      installs++;
    }
  }

  /** No more faults and writes: within a bound everything is everywhere. */
  private void rest() throws Exception {
    for (MigratingNode node : nodes) {
      while (node.application.isMigrating()) {
        node.application.migrate();
      }
    }
    trace.add("calm");

    for (int round = 0; round < CALM_ROUNDS; round++) {
      now += 1_000;
      for (MigratingNode node : nodes) {
        if (!node.isUp()) {
          node.start();
        }
        node.killAt(0);
        node.hold(false);
        node.send(now);
      }
      logs.commitAll(random);
      for (MigratingNode node : nodes) {
        node.deliver(Integer.MAX_VALUE);
        for (int i = 0; i < 20; i++) {
          node.apply();
          node.settle();
        }
        note(node);
      }
      nodes.forEach(node -> node.recoverMirror(nodes));
      if (nodes.stream().allMatch(MigratingNode::isQuiet)
          && nodes.stream().noneMatch(node -> node.compare(nodes))) {
        return;
      }
    }
    throw new AssertionError("not quiet: " + nodes.stream().map(MigratingNode::describe).toList());
  }

  private void check() throws Exception {
    Set<Long> told = new HashSet<>();
    for (MigratingNode node : nodes) {
      for (LoggedConflict conflict : node.conflicts()) {
        if (conflict.conflict().losing().key().get(0) instanceof SqliteValue.Int key) {
          told.add(key.value());
        }
      }
      told.addAll(node.application.removed);
      assertThat(node.held()).as("held on node " + node.id).isEmpty();
      assertThat(node.application.leftovers()).as("left over on node " + node.id).isEmpty();
    }
    List<String> content = nodes.get(0).application.content();
    for (MigratingNode node : nodes) {
      assertThat(node.application.content()).as("node " + node.id).isEqualTo(content);
    }
    Set<Long> known = nodes.get(0).application.visible();
    known.addAll(told);
    for (MigratingNode node : nodes) {
      assertThat(known).as("rows of node " + node.id).containsAll(node.application.inserted);
    }
  }

  /** A node replaces a mirror that fails a checksum, so only this replay of the log shows that. */
  private void checkFeed(Path place) throws Exception {
    try {
      new FeedCheck(place, logs).check(nodes.get(0).application.content(), random);
    } catch (ChecksumMismatchException e) {
      throw new AssertionError("the mirror: " + e.getMessage(), e);
    }
  }

  /** So much time passes between two looks that nobody waits long for an application. */
  static final class QuickClock implements InstantSource {
    private Instant now = Instant.EPOCH;

    @Override
    public Instant instant() {
      now = now.plusMillis(200);
      return now;
    }
  }
}
