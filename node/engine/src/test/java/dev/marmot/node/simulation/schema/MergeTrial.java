package dev.marmot.node.simulation.schema;

import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.node.replication.Donation;
import dev.marmot.sqlite.Conflict;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.SqliteValue;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * Three applications write the same rows while nodes are killed, take snapshots, change their
 * schema and are upgraded. After each round all files are equal, foreign keys hold, no increment
 * counts twice, no write is lost silently, and the rows are those of a {@link SerialOracle}.
 * Confined to the test's thread.
 */
final class MergeTrial {
  /** Of a schedule in a campaign. */
  static final int ROUNDS = 50;

  private final Random random;
  private final Map<String, Integer> events;
  private final List<String> trace = new ArrayList<>();
  private final boolean[] upgraded = new boolean[4];
  private final boolean faults;
  private final boolean migrates;

  private final Set<String> logged = new HashSet<>();
  private final long[] conflictsRead = new long[4];
  private final String[] shown = new String[4];
  private final MergingCluster cluster;
  private final SerialOracle oracle;
  private final ContendingApplications applications;
  private final boolean keyBlocks;
  private List<SerialOracle.Key> keys = List.of();
  private double deletes;
  private @Nullable Donation donation;
  private @Nullable MigratingNode donor;
  private int columns;

  MergeTrial(long seed, Path place, Map<String, Integer> events) throws SQLException {
    this.random = new Random(new SplittableRandom(seed).nextLong());
    this.events = events;
    this.faults = seed % 3 != 0;
    this.migrates = seed % 4 == 1;
    Arrays.fill(upgraded, seed % 5 != 2);
    String onDelete = List.of("CASCADE", "SET NULL", "NO ACTION").get(random.nextInt(3));
    String schema = ContendingApplications.schema(onDelete);
    keyBlocks = random.nextBoolean();
    cluster = new MergingCluster(place, schema, random, this::configure);
    cluster.skewClocks(new Random(seed));
    oracle = new SerialOracle(cluster.logs, onDelete, events, trace);

    applications = new ContendingApplications(random, oracle, trace);
  }

  private MigratingNode configure(MigratingNode node) {
    return (keyBlocks ? node.withKeyBlocks() : node)
        .withWholeTransactions()
        .withMerging("counter account.n; counter tag.n; counter child.n; follow tag", Set.of())
        .sendingAs(new FormerSender(() -> !upgraded[node.id]));
  }

  /** Closes the cluster at its end. */
  void run(int rounds) throws Exception {
    try (cluster) {
      for (int round = 0; round < rounds; round++) {
        round();
      }
      cluster.checkFeed(ContendingApplications.ALL_TABLES);
    } catch (Exception | AssertionError e) {
      throw new AssertionError(e + "\n" + String.join("\n", trace), e);
    } finally {
      endDonation();
    }
  }

  private void round() throws SQLException {
    trace.clear();
    Arrays.fill(shown, null);
    for (MigratingNode node : cluster.nodes) {
      show(node);
    }
    int steps = Integer.getInteger("steps", 30 << random.nextInt(4));
    List<String> tables =
        List.of(
                List.of("account"),
                List.of("tag"),
                List.of("tag", "child"),
                ContendingApplications.TABLES)
            .get(random.nextInt(4));
    int ids = 1 + random.nextInt(3);
    keys =
        tables.stream()
            .flatMap(
                table ->
                    LongStream.rangeClosed(1, ids).mapToObj(id -> new SerialOracle.Key(table, id)))
            .toList();
    deletes = List.of(0.0, 0.1, 0.25).get(random.nextInt(3));
    boolean mixed = !(upgraded[1] && upgraded[2] && upgraded[3]);
    for (int step = 0; step < steps; step++) {
      MigratingNode node = cluster.node(1 + random.nextInt(3));
      step(node);
      show(node);
    }
    events.merge("steps", steps, Integer::sum);
    endDonation();
    cluster.rest();
    for (MigratingNode node : cluster.nodes) {
      show(node);
    }
    judge(mixed);
  }

  /** With {@code -Dtrace=true}, the trace has each file's rows where they have changed. */
  private void show(MigratingNode node) throws SQLException {
    if (Boolean.getBoolean("trace")) {
      String rows = cluster.describe(node.id, ContendingApplications.ALL_TABLES);
      if (!rows.equals(shown[node.id])) {
        note(node, "has " + rows);
      }
      shown[node.id] = rows;
    }
  }

  private void step(MigratingNode node) throws SQLException {
    int choice = random.nextInt(200);
    if (choice < 8 && keys.stream().anyMatch(key -> key.table().equals("child"))) {
      applications.link(node.id, cluster.file(node.id));
    } else if (choice < 50) {
      for (int i = random.nextInt(3) / 2; i >= 0; i--) {
        applications.write(
            node.id, cluster.file(node.id), keys.get(random.nextInt(keys.size())), deletes);
      }
    } else if (choice < 85) {
      trace.add(cluster.logs.commitOne(random) ? "a proposal is committed" : "-");
    } else if (!node.isUp()) {
      note(node, "starts");
      node.start();
    } else if (choice < 125) {
      note(node, "sends");
      cluster.send(node.id);
    } else if (choice < 185) {
      node.deliver(1 + random.nextInt(3));
      node.step();
      note(node, "applies: " + node.describe());
    } else if (choice < 190) {
      note(node, "settles");
      node.settle();
    } else {
      rare(node, choice - 190);
    }
    if (donor != null && !donor.isUp()) {
      endDonation();
    }
  }

  private void rare(MigratingNode node, int choice) throws SQLException {
    if (choice < 5) {
      snapshot(node);
    } else if (choice == 5 && faults) {
      count(node, "kills");
      node.kill();
    } else if (choice == 6 && faults) {
      count(node, "kills within a step");
      node.killAt(1 + random.nextInt(8));
    } else if (choice == 7 && !upgraded[node.id]) {
      count(node, "upgrades");
      upgraded[node.id] = true;
    } else if (choice == 8 && migrates && random.nextInt(3) == 0) {
      migrate(node);
    }
  }

  private void migrate(MigratingNode node) throws SQLException {
    String table = ContendingApplications.TABLES.get(random.nextInt(3));
    List<List<String>> added =
        Shop.read(
            cluster.file(node.id),
            "SELECT name FROM pragma_table_info('" + table + "') WHERE name GLOB 'x*'");
    String sql =
        added.size() > 1 && node.id == 1
            ? "DROP COLUMN " + added.get(0).get(0)
            : "ADD COLUMN x" + ++columns + " INT DEFAULT " + columns;
    count(node, "schema changes");
    trace.add(table + " " + sql);
    Shop.execute(cluster.file(node.id), "ALTER TABLE " + table + " " + sql);
    node.store().captureSchemaChange();
  }

  /**
   * One node begins a snapshot; a later step completes it, if it can, and another node installs it.
   */
  private void snapshot(MigratingNode node) {
    if (donation == null && random.nextInt(4) == 0 && node.store().schema().pending().isEmpty()) {
      note(node, "begins a snapshot");
      donor = node;
      donation = node.donate();
    } else if (donation != null && node != donor && donation.step()) {
      count(node, "installs");
      node.install(donation.seal());
      endDonation();
    }
  }

  private void endDonation() {
    if (donation != null) {
      donation.close();
    }
    donation = null;
    donor = null;
  }

  private void note(MigratingNode node, String what) {
    trace.add("n" + node.id + " " + what);
  }

  private void count(MigratingNode node, String event) {
    note(node, event);
    events.merge(event, 1, Integer::sum);
  }

  private void judge(boolean mixed) throws SQLException {
    if (mixed) {
      // Whole rows leave orphans.
      Shop.execute(
          cluster.file(1),
          "UPDATE child SET tag=NULL WHERE tag NOT IN (SELECT id FROM tag); DELETE FROM link WHERE rowid IN (SELECT rowid FROM pragma_foreign_key_check('link'))");
      cluster.rest();
    }
    readConflicts();
    oracle.catchUp();
    var unused = cluster.converged(ContendingApplications.ALL_TABLES);
    Map<SerialOracle.Key, Map<String, Long>> rows = new HashMap<>();
    for (String table : ContendingApplications.TABLES) {
      rows.putAll(ContendingApplications.read(cluster.file(1), table, "1"));
    }
    assertThat(Shop.read(cluster.file(1), "PRAGMA foreign_key_check")).as("orphans").isEmpty();
    assertThat(rows.values())
        .as("no increment counts twice")
        .allMatch(
            row -> (ContendingApplications.of(row, "n") & ContendingApplications.DOUBLED) == 0)
        .as("no increment passes to another row")
        .allMatch(applications::hasOwnIncrements);
    Set<String> lost = new HashSet<>(applications.written);
    lost.removeAll(applications.superseded);
    lost.removeAll(logged);
    rows.values().forEach(row -> lost.removeAll(ContendingApplications.traces(row)));
    assertThat(lost).as("writes that are lost silently").isEmpty();
    compareWithOracle(rows);
    applications.written.clear();
    applications.superseded.clear();
    logged.clear();
    rows.values().forEach(row -> applications.written.addAll(ContendingApplications.traces(row)));
  }

  private void compareWithOracle(Map<SerialOracle.Key, Map<String, Long>> rows) {
    Set<SerialOracle.Key> all = new HashSet<>(keys);
    all.addAll(rows.keySet());
    for (SerialOracle.Key key : all) {
      boolean exempt = oracle.exempt.contains(key);
      events.merge(
          exempt ? "rows exempt from the oracle" : "rows compared with the oracle",
          1,
          Integer::sum);
      if (!exempt && oracle.onlyCounted.contains(key)) {
        assertThat(rows.getOrDefault(key, Map.of()).get("n"))
            .as("the counter of %s as on one server", key)
            .isEqualTo(oracle.rows().getOrDefault(key, Map.of()).get("n"));
      } else if (!exempt) {
        assertThat(rows.get(key)).as("%s as on one server", key).isEqualTo(oracle.rows().get(key));
      }
    }
    oracle.rested();

    oracle.rows().clear();
    rows.forEach((key, row) -> oracle.rows().put(key, new TreeMap<>(row)));
  }

  private void readConflicts() {
    for (MigratingNode node : cluster.nodes) {
      node.store()
          .kept()
          .conflicts(
              conflictsRead[node.id],
              entry -> {
                conflictsRead[node.id] = entry.id();
                note(
                    node,
                    "logs %s at %d: %s"
                        .formatted(
                            entry.conflict().reason(),
                            entry.conflict().position(),
                            SerialOracle.describe(entry.conflict().losing())));
                read(entry.conflict());
                return true;
              });
    }
  }

  private void read(Conflict conflict) {
    RowImage image = conflict.losing();
    events.merge("conflict entries " + conflict.reason(), 1, Integer::sum);
    if (ContendingApplications.TABLES.contains(image.table())) {
      oracle.logged(conflict);
    }
    if (conflict.reason() == Conflict.Reason.SCHEMA
        || image.tombstone()
        || image.values().isEmpty()) {
      return;
    }
    Map<String, Long> row = new HashMap<>();
    for (int i = 0; i < image.values().size(); i++) {
      if (image.values().get(i) instanceof SqliteValue.Int value) {
        row.put(image.shape().columns().get(i), value.value());
      }
    }
    logged.addAll(ContendingApplications.traces(row));
  }
}
