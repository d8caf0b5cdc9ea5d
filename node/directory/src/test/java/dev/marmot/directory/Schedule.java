package dev.marmot.directory;

import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.proto.v1.DirectoryState;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * One seeded run of three nodes with a random application and random faults. The oracle is the list
 * of states that the application's own directory went through: each new primary must begin with one
 * of them, and not with one before the last confirmed.
 */
final class Schedule {
  private static final int STEPS = 1_200;

  private final TestCluster cluster;
  private final SqlProcess sqlite;
  private final Random chance;
  private final RandomApplication application;
  private final List<Confirmation> confirmations = new ArrayList<>();

  /** The texts written into standbys' directories, by node. */
  private final Map<Integer, Set<String>> planted = new HashMap<>();

  private Run run = new Run(new TreeMap<>());

  /** All states of all runs; each backup must be one. */
  private final Set<SortedMap<String, String>> states = new HashSet<>();

  private final Map<TestCluster.Node, OnlineBackup> backups = new HashMap<>();
  private final Set<Long> staged = new HashSet<>();
  private int restored;
  private TestCluster.@Nullable Node running;

  /** The time for which the application runs on one node. */
  private static final class Run {
    final List<SortedMap<String, String>> states = new ArrayList<>();
    int survivor = Integer.MAX_VALUE;

    /** Whether a standby has had all files since it began. */
    boolean copied;

    Run(SortedMap<String, String> first) {
      states.add(first);
    }
  }

  private record Confirmation(Run run, int state, CompletableFuture<Long> result) {}

  private Schedule(TestCluster cluster, SqlProcess sqlite) {
    this.cluster = cluster;
    this.sqlite = sqlite;
    this.chance = cluster.chance;
    this.application = new RandomApplication(sqlite, chance);
  }

  /** How many confirmations succeeded, and how many accepted cuts had staged blocks. */
  record Counts(long confirmed, long staged) {}

  /** With an even seed, the application also uploads, and every file counts as large. */
  static Counts play(long seed, Set<DirectoryRule> leftOut, Path folder, SqlProcess sqlite)
      throws IOException {
    try (TestCluster cluster = new TestCluster(folder, 3, new Random(seed))) {
      cluster.leftOut = leftOut;
      cluster.largeBytes = seed % 2 == 0 ? 1 : cluster.largeBytes;
      return new Schedule(cluster, sqlite).play();
    } finally {
      sqlite.close(folder);
      Listing.delete(folder);
    }
  }

  private Counts play() throws IOException {
    cluster.startWith(cluster.node(1));
    for (int step = 0; step < STEPS; step++) {
      step(cluster.node(1 + chance.nextInt(3)));
      supervise();
      states.add(run.states.get(run.states.size() - 1));
    }
    backups.values().forEach(OnlineBackup::close);
    assertThat(restored > 0 || !cluster.leftOut.isEmpty()).as("a backup was made").isTrue();
    stopApplication();
    cluster.startWith(finalPrimary());
    supervise();
    TestCluster.Node primary = Objects.requireNonNull(running);
    cluster.settle(primary);
    for (TestCluster.Node node : cluster.nodes) {
      assertThat(Listing.of(node.root, sqlite)).as("node %d", node.id).isEqualTo(run.states.get(0));
      List<String> kept = node.setAside();
      for (String text : planted.getOrDefault(node.id, Set.of())) {
        assertThat(kept.stream().anyMatch(file -> file.contains(text)))
            .as(text + " is set aside")
            .isTrue();
      }
    }
    List<Confirmation> confirmed =
        confirmations.stream()
            .filter(one -> one.result().isDone() && !one.result().isCompletedExceptionally())
            .toList();
    confirmed.forEach(
        one ->
            assertThat(one.run().survivor)
                .as("the state that survived")
                .isGreaterThanOrEqualTo(one.state()));
    return new Counts(confirmed.size(), staged.stream().filter(position -> position > 0).count());
  }

  private TestCluster.Node finalPrimary() throws IOException {
    for (TestCluster.Node node : cluster.nodes) {
      if (!node.isUp()) {
        node.start();
      }
    }
    cluster.rounds(50);
    if (cluster.nodes.stream().noneMatch(TestCluster.Node::isCandidate)) {
      assertThat(run.copied && planted.isEmpty()).as("needs the operator despite a copy").isFalse();
      for (TestCluster.Node node : cluster.nodes) {
        var unused = node.replica().keepOwnFiles();
      }
      cluster.rounds(50);
    }
    cluster.until(() -> cluster.nodes.stream().anyMatch(TestCluster.Node::isCandidate));
    return cluster.nodes.stream().filter(TestCluster.Node::isCandidate).findFirst().orElseThrow();
  }

  private void step(TestCluster.Node node) throws IOException {
    int what = chance.nextInt(200);
    cluster.pass(chance.nextInt(40));
    if (what < 30 && running != null) {
      if (cluster.largeBytes == 1 && chance.nextBoolean()) {
        application.upload(running.root);
      } else {
        application.step(running.root);
      }
      run.states.add(Listing.of(running.root, sqlite));
      if (chance.nextBoolean()) {
        confirmations.add(
            new Confirmation(run, run.states.size() - 1, running.replica().begin().get()));
      }
    } else if (what < 70) {
      if (!cluster.logs.proposals.isEmpty()) {
        cluster.logs.decide(chance.nextInt(cluster.logs.proposals.size()), chance, true);
      }
    } else if (!node.isUp()) {
      if (what < 80) {
        node.start();
      }
    } else if (what < 195) {
      IntStream.rangeClosed(0, MemoryLogs.SHARDS)
          .filter(log -> chance.nextInt(4) > 0)
          .forEach(node::catchUp);
      long stagings = cluster.stagings;
      DirectoryState before = node.view().state();
      var unused = node.replica().step();
      DirectoryState after = node.view().state();
      if (after.getTerm() == before.getTerm() && after.getCuts() > before.getCuts()) {
        assertThat(after.getWriter()).as("the author of a cut").isEqualTo(after.getPrimary());
      }
      staged.add(after.getLastStaged());
      backUp(node);
      if (cluster.stagings > stagings && chance.nextInt(30) == 0) {
        kill(cluster.node(1 + chance.nextInt(3)));
      }
    } else {
      fault(node, what);
    }
  }

  /** A backup follows all rules, so it would fail any mutation for the wrong reason. */
  private void backUp(TestCluster.Node node) throws IOException {
    Path file = node.home.resolve("backup");
    OnlineBackup backup = backups.get(node);
    if (backup == null) {
      if (cluster.leftOut.isEmpty()
          && node.isCandidate()
          && node.view().state().getCuts() > 0
          && chance.nextInt(30) == 0) {
        Files.deleteIfExists(file);
        backups.put(node, node.replica().backUp(file));
      }
      return;
    }
    try {
      if (backup.step().isEmpty()) {
        return;
      }
      Path copy = node.home.resolve("restored" + restored++);
      BackupTest.restore(file, copy);
      assertThat(states).as("the states, with that of a backup").contains(Listing.of(copy, sqlite));
    } catch (IOException e) {
      assertThat(e).hasMessageContaining("no longer hold the changes");
    }
    backup.close();
    backups.remove(node);
  }

  private void fault(TestCluster.Node node, int what) throws IOException {
    if (what < 198 && node.isCandidate()) {
      stopApplication();
      cluster.elect(node);
    } else if (what == 198) {
      kill(node);
    } else if (what == 199 && isStandbyOfThree(node)) {
      plant(node);
    }
  }

  private void kill(TestCluster.Node node) throws IOException {
    if (cluster.nodes.stream().allMatch(TestCluster.Node::isUp)) {
      if (node.equals(running)) {
        stopApplication();
      }
      Optional.ofNullable(backups.remove(node)).ifPresent(OnlineBackup::close);
      node.stop();
    }
  }

  /** Data survives the loss of a minority only, so the other two must have it. */
  private boolean isStandbyOfThree(TestCluster.Node node) {
    return running != null
        && !node.equals(running)
        && !node.view().serving()
        && node.view().position() == node.view().state().getPosition()
        && cluster.nodes.stream().allMatch(TestCluster.Node::isCandidate)
        && planted.keySet().stream().allMatch(id -> id == node.id);
  }

  private void plant(TestCluster.Node node) throws IOException {
    Path path = node.root.resolve(List.of("x", "y", "stray").get(chance.nextInt(3)));
    String text = "planted " + chance.nextLong();
    if (!Files.exists(path, LinkOption.NOFOLLOW_LINKS)
        || Files.isRegularFile(path, LinkOption.NOFOLLOW_LINKS)) {
      Files.writeString(path, text, StandardOpenOption.CREATE, StandardOpenOption.APPEND);
      planted.computeIfAbsent(node.id, id -> new HashSet<>()).add(text);
    }
  }

  /** Runs the application where the newest term's primary serves. */
  private void supervise() throws IOException {
    if (running != null && !running.isServing()) {
      assertThat(running.view().fault().orElse(""))
          .as("why the primary has ended")
          .contains("behind");
      stopApplication();
    }
    for (TestCluster.Node node : cluster.nodes) {
      if (running == null && node.isServing()) {
        SortedMap<String, String> found = Listing.of(node.root, sqlite);
        run.survivor = run.states.lastIndexOf(found);
        assertThat(run.survivor).as("%s among %s", found, run.states).isNotNegative();
        run = new Run(found);
        running = node;
        node.applicationRuns = true;
      }
      run.copied |=
          running != null
              && !node.equals(running)
              && node.isCandidate()
              && node.view().position() >= running.view().position();
    }
  }

  private void stopApplication() throws IOException {
    if (running != null) {
      application.stop(running.root, chance.nextBoolean());
      running.applicationRuns = false;
      running = null;
    }
  }
}
