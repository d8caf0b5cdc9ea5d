package dev.marmot.node.simulation.schema;

import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.node.replication.apply.Applier;
import dev.marmot.node.replication.order.EntryBuilder;
import dev.marmot.sqlite.ChangeSetId;
import dev.marmot.sqlite.Conflict;
import dev.marmot.sqlite.LoggedConflict;
import dev.marmot.sqlite.ProtocolRules.Rule;
import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.WriterTerm;
import dev.marmot.sqlite.file.bookkeeping.SchemaPace;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;

/**
 * Nodes 1 and 2 claim the primary role at any time, and their applications write whenever the file
 * lets them. Node 3 only follows, so that a donor is left. Each transaction appends a token to a
 * table, so a file's content names its history. Confined to the test's thread.
 *
 * <p>A file only ever shows a content that an application left in one file. The last one has every
 * confirmed token, under keys without gaps. What a rollback removes is in the conflict log.
 */
final class PrimaryTrial {
  /** From this seed on, some transactions travel in parts. */
  static final long WITH_LARGE_TRANSACTIONS = 100;

  private static final int STEPS = 250;

  private final Random random;
  private final boolean large;
  private final Set<Rule> leftOut;
  private final Map<String, Integer> events;
  private final SharedLogs logs = new SharedLogs();
  private final List<MigratingNode> nodes = new ArrayList<>();
  private final List<String> trace = new ArrayList<>();
  private final Set<List<String>> produced = new HashSet<>();
  private final Map<Long, Integer> primaries = new HashMap<>();
  private final List<Commit> unconfirmed = new ArrayList<>();
  private final Set<String> confirmed = new TreeSet<>();
  private int tokens;
  private long now;

  private record Commit(
      MigratingNode node, Applier process, String token, BooleanSupplier receipt) {}

  PrimaryTrial(long seed, Map<String, Integer> events, Set<Rule> leftOut) {
    this.random = new Random(new SplittableRandom(seed).nextLong());
    this.events = events;
    this.large = seed >= WITH_LARGE_TRANSACTIONS;
    this.leftOut = leftOut;
  }

  /**
   * @param place an empty directory
   */
  void run(Path place) throws SQLException {
    try {
      start(place);
      for (int i = 0; i < STEPS; i++) {
        step();
      }
      calm();
      assertThat(isBetweenParts(nodes.get(0))).as("a transaction is cut").isFalse();
      List<String> history = history(nodes.get(0));
      assertThat(history).as("history with all confirmed commits").containsAll(confirmed);
      assertThat(nodes.get(0).application.query("SELECT ifnull(max(id), 0) FROM history"))
          .as("last key")
          .containsExactly(String.valueOf(history.size()));
      for (MigratingNode node : nodes) {
        assertThat(node.application.content())
            .as("node " + node.id)
            .isEqualTo(nodes.get(0).application.content());
      }
    } catch (SQLException | RuntimeException | AssertionError e) {
      throw new AssertionError(e + "\n" + String.join("\n", trace), e);
    } finally {
      for (MigratingNode node : nodes) {
        node.close();
      }
    }
  }

  private void start(Path place) throws SQLException {
    InstantSource clock = new MigrationsTrial.QuickClock();
    SchemaPace pace =
        new SchemaPace(
            Duration.ofMillis(25), Duration.ofHours(1), MigratingNode.MANY_ROWS, Set.of());
    for (int id = 1; id <= 3; id++) {
      Path file = place.resolve("n" + id + ".db");
      RandomApplication application = new RandomApplication(id, file, random, true, trace::add);
      application.create();
      application.run(
          List.of(
              "CREATE TABLE history(id INTEGER PRIMARY KEY AUTOINCREMENT, token)",
              "CREATE TABLE bulk(id INTEGER PRIMARY KEY, token)"));
      application.prefix(() -> List.of("INSERT INTO history(token) VALUES('t" + tokens + "')"));
      nodes.add(
          new MigratingNode(id, file, logs, clock, pace, application)
              .without(leftOut)
              .merging(true));
    }
    produced.add(nodes.get(0).application.content());
    calm();
    claim(nodes.get(0));
    calm();
  }

  private void note(MigratingNode node, String event) {
    trace.add("-- n" + node.id + " " + event);
    events.merge(event, 1, Integer::sum);
  }

  /** A node that believes it is the primary has most of the turns. */
  private void step() throws SQLException {
    now += random.nextInt(200);
    MigratingNode any = nodes.get(random.nextInt(nodes.size()));
    MigratingNode node =
        random.nextBoolean() || isPrimary(any)
            ? any
            : nodes.stream().filter(this::isPrimary).findAny().orElse(any);
    int what = random.nextInt(40);
    if (what < 10) {
      if (isPrimary(node) || (node.id != 3 && random.nextInt(3) == 0)) {
        transact(node);
      }
    } else if (!node.isUp()) {
      note(node, "starts");
      node.start();
    } else if (what < 17) {
      note(node, "sends");
      node.send(now);
    } else if (what < 23) {
      note(node, "sees entries committed");
      for (int i = 0; i < 3; i++) {
        var unused = logs.commitOne(random);
      }
    } else if (what < 32) {
      note(node, "applies");
      node.deliver(1 + random.nextInt(10));
      for (int i = 0; i < 3 && node.isUp(); i++) {
        node.apply();
        check(node);
      }
    } else {
      disturb(what < 36 ? any : node, what - 32);
    }
    confirm();
  }

  private boolean isPrimary(MigratingNode node) {
    return node.isUp() && node.applier().state().writers().primary() == node.id;
  }

  private void disturb(MigratingNode node, int what) throws SQLException {
    if (!node.isUp()) {
      return;
    }
    switch (what) {
      case 0 -> claim(node.id == 3 ? nodes.get(random.nextInt(2)) : node);
      case 1, 2 -> install(node, nodes.get(random.nextInt(nodes.size())));
      case 3, 4, 5 -> gate(node);
      case 6 -> calm(nodes.stream().filter(other -> other != node).toList());
      default -> fault(node);
    }
  }

  private void fault(MigratingNode node) throws SQLException {
    switch (random.nextInt(4)) {
      case 0 -> {
        note(node, "is killed");
        node.kill();
      }
      case 1 -> {
        note(node, "loses power");
        node.losePower();
      }
      default -> {
        note(node, "will be killed at work");
        node.killAt(1 + random.nextInt(8));
      }
    }
  }

  private void claim(MigratingNode node) {
    if (node.isUp()) {
      note(node, "claims the next term");
      node.propose(EntryBuilder.term(node.applier().state().writers(), node.id, false));
    }
  }

  /** The trigger follows the term late, as it may in a real node. */
  private void gate(MigratingNode node) {
    boolean open = isPrimary(node) && !node.applier().fencing().isDue();
    note(node, open ? "opens its file" : "closes its file");
    node.store().refuseWrites(open ? Optional.empty() : Optional.of("standby"));
  }

  private void transact(MigratingNode node) throws SQLException {
    if (isBetweenParts(node)) {
      return;
    }
    check(node);
    tokens++;
    BooleanSupplier receipt = node.isUp() ? node.applier().fencing().receipt() : () -> false;
    if (isPrimary(node) && random.nextBoolean()) {
      gate(node);
    }
    if (node.application.isMigrating() || random.nextInt(6) == 0) {
      node.application.migrate();
    } else if (large && random.nextInt(6) == 0) {
      note(node, "writes a large transaction");
      node.application.run(
          List.of(
              "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 250) REPLACE INTO bulk SELECT i, "
                  + tokens
                  + " FROM n"));
    } else {
      node.application.write();
    }
    produced.add(node.application.content());
    if (node.isUp() && history(node).contains("t" + tokens)) {
      unconfirmed.add(new Commit(node, node.applier(), "t" + tokens, receipt));
    }
  }

  private static List<String> history(MigratingNode node) throws SQLException {
    return node.application.query("SELECT token FROM history ORDER BY id");
  }

  /** As a flush does: everything in the file is in the order log, and the receipt holds. */
  private void confirm() {
    unconfirmed.removeIf(
        commit -> !commit.node().isUp() || !commit.node().applier().equals(commit.process()));
    for (Commit commit : List.copyOf(unconfirmed)) {
      long sent = commit.process().state().lastOf(commit.node().id).maxSeq();
      if (commit.node().store().pendingChanges(sent) == 0) {
        unconfirmed.remove(commit);
        if (commit.receipt().getAsBoolean()) {
          confirmed.add(commit.token());
          note(commit.node(), "confirms a commit");
        }
      }
    }
  }

  private boolean isBetweenParts(MigratingNode node) throws SQLException {
    Set<ChangeSetId> continued = large ? logs.continued() : Set.of();
    return node
        .application
        .query("SELECT origin || ' ' || epoch || ' ' || number FROM __marmot_last")
        .stream()
        .map(row -> row.split(" ", -1))
        .anyMatch(
            id ->
                continued.contains(
                    new ChangeSetId(
                        Integer.parseInt(id[0]), Long.parseLong(id[1]), Long.parseLong(id[2]))));
  }

  private void check(MigratingNode node) throws SQLException {
    List<String> content = node.application.content();
    assertThat(produced.contains(content) || isBetweenParts(node))
        .as("one application produced what node %d has: %s", node.id, content)
        .isTrue();
    if (node.isUp()) {
      WriterTerm term = node.applier().state().writers();
      assertThat(primaries.computeIfAbsent(term.number(), number -> term.primary()))
          .as("primary of term " + term.number())
          .isEqualTo(term.primary());
    }
  }

  private void install(MigratingNode node, MigratingNode donor) throws SQLException {
    List<String> removed = history(node);
    boolean due = node.applier().fencing().isDue();
    if (!node.install(donor)) {
      return;
    }
    note(node, "installs a snapshot");
    check(node);
    removed.removeAll(history(node));
    if (!removed.isEmpty()) {
      note(node, due ? "rolls back" : "rolls back past its term");
      assertThat(
              node.conflicts().stream()
                  .map(LoggedConflict::conflict)
                  .filter(conflict -> conflict.reason() == Conflict.Reason.ROLLED_BACK)
                  .flatMap(conflict -> conflict.losing().values().stream()))
          .as("conflict log")
          .containsAll(
              removed.stream()
                  .map(token -> new SqliteValue.Text(token.getBytes(StandardCharsets.UTF_8)))
                  .toList());
      node.applier()
          .fencing()
          .last()
          .filter(last -> !last.commits().schemaChanges().isEmpty())
          .ifPresent(last -> note(node, "rolls back a migration"));
    }
  }

  private void calm() throws SQLException {
    for (int round = 0; round < 20; round++) {
      calm(nodes);
      if (nodes.stream().allMatch(node -> node.isQuiet() && !node.applier().fencing().isDue())) {
        return;
      }
    }
    throw new AssertionError("not quiet: " + nodes.stream().map(MigratingNode::describe).toList());
  }

  /** Some nodes work undisturbed for a while. */
  private void calm(List<MigratingNode> some) throws SQLException {
    for (int round = 0; round < 3; round++) {
      now += 1_000;
      for (MigratingNode node : some) {
        note(node, "works undisturbed");
        if (!node.isUp()) {
          node.start();
        }
        node.killAt(0);
        node.send(now);
        logs.commitAll(random);
        node.catchUp();
        check(node);
        for (MigratingNode donor : some) {
          if (node.applier().fencing().isDue()) {
            install(node, donor);
          }
        }
        confirm();
      }
    }
  }
}
