package dev.marmot.node.simulation.schema;

import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.node.replication.ChunkListener;
import dev.marmot.node.replication.order.ChunkIndex;
import dev.marmot.node.replication.order.EntryBuilder;
import dev.marmot.node.replication.order.EntryParser;
import dev.marmot.node.simulation.oracle.ApplicationClock;
import dev.marmot.proto.v1.FeedPiece;
import dev.marmot.raft.LogId;
import dev.marmot.raft.OrderedLogs;
import dev.marmot.sqlite.Conflict;
import dev.marmot.sqlite.LoggedConflict;
import dev.marmot.sqlite.ProtocolRules;
import dev.marmot.sqlite.file.bookkeeping.SchemaPace;
import dev.marmot.sqlite.mirror.storage.Replay;
import dev.marmot.sqlite.schema.TablePatterns;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.UnaryOperator;
import java.util.stream.LongStream;

/**
 * Three nodes on SQLite files whose tables merge, each with its application's connection. Confined
 * to the test's thread.
 */
final class MergingCluster implements AutoCloseable {
  private static final int CALM_ROUNDS = 100;

  /** The clocks begin on 2026-03-10. */
  private static final Duration BEGINNING = Duration.ofDays(20_522);

  final SharedLogs logs = new SharedLogs();
  final ApplicationClock time = new ApplicationClock(BEGINNING.toMillis());
  final List<MigratingNode> nodes = new ArrayList<>();
  private final List<Connection> files = new ArrayList<>();
  private final InstantSource ticks = new MigrationsTrial.QuickClock();
  private Duration offset = BEGINNING;
  private final InstantSource clock = () -> ticks.instant().plus(offset);
  private final Random random;
  private final Path place;
  private final String schema;
  private long now;

  /**
   * @param configure gives a node its options
   */
  MergingCluster(Path place, String schema, Random random, UnaryOperator<MigratingNode> configure)
      throws SQLException {
    this.random = random;
    this.place = place;
    this.schema = schema;
    SchemaPace pace = new SchemaPace(Duration.ofMillis(25), Duration.ofHours(1));
    for (int id = 1; id <= 3; id++) {
      Path file = place.resolve("n" + id + ".db");
      RandomApplication idle = new RandomApplication(id, file, random, false, line -> {});
      files.add(time.install(id, open(file)));
      Shop.execute(file(id), schema);
      nodes.add(
          configure.apply(
              new MigratingNode(id, file, logs, clock, pace, idle).withoutPowerLosses()));
    }
    nodes.forEach(MigratingNode::start);
    rest();
  }

  private static Connection open(Path file) throws SQLException {
    return DriverManager.getConnection("jdbc:sqlite:" + file + "?synchronous=OFF&foreign_keys=ON");
  }

  MigratingNode node(int id) {
    return nodes.get(id - 1);
  }

  Connection file(int id) {
    return files.get(id - 1);
  }

  /** The next writes come so long after all that the nodes have captured. */
  void pause(Duration duration) {
    offset = offset.plus(duration);
    time.advanceTo(clock.millis());
  }

  /** Each node's clock is right, a few commits off, or an hour. */
  void skewClocks(Random chance) {
    for (int id = 1; id <= 3; id++) {
      int most = List.of(0, 10, 3_600_000).get(chance.nextInt(3));
      time.skew(id, chance.nextInt(-most, most + 1));
    }
  }

  /** Captures and proposes. */
  void send(int id) {
    now += 200;
    node(id).send(now);
  }

  /** The same, until all of it is committed. */
  void order(int id) {
    for (int i = 0; i < 4; i++) {
      send(id);
      logs.commitAll(random);
    }
  }

  /** The same for all nodes, whose change sets share entries. */
  void orderPacked() {
    for (int i = 0; i < 4; i++) {
      nodes.forEach(node -> send(node.id));
      logs.commitPacked(random);
    }
  }

  /** The node stops, and its file returns to what it was when it was last synced. */
  void losePower(int id) throws SQLException {
    file(id).close();
    node(id).losePower();
    files.set(id - 1, time.install(id, open(place.resolve("n" + id + ".db"))));
  }

  /** Commits a term in which only this node writes. Nobody applies it yet. */
  void makePrimary(int id) {
    node(id).propose(EntryBuilder.term(node(id).applier().state().writers(), id, false));
    logs.commitAll(random);
  }

  /** Replicates until all nodes are up and quiet. */
  void rest() {
    logs.resume();
    for (int round = 0; round < CALM_ROUNDS; round++) {
      for (MigratingNode node : nodes) {
        if (!node.isUp()) {
          node.start();
        }
        node.killAt(0);
        order(node.id);
      }
      nodes.forEach(MigratingNode::catchUp);
      nodes.forEach(this::rollBack);
      nodes.forEach(node -> node.recoverMirror(nodes));
      if (nodes.stream().allMatch(MigratingNode::isQuiet)
          && nodes.stream().noneMatch(node -> node.compare(nodes))) {
        return;
      }
    }
    throw new AssertionError("not quiet: " + nodes.stream().map(MigratingNode::describe).toList());
  }

  /** A standby takes back its repairs with a snapshot of the primary. */
  private void rollBack(MigratingNode node) {
    if (node.applier().fencing().isDue()) {
      var unused = node.install(node(node.applier().state().writers().primary()));
    }
  }

  /**
   * All rows of these tables; they must be the same on all nodes, with nothing left beside them.
   */
  List<List<String>> converged(List<String> tables) throws SQLException {
    List<List<String>> first = rows(file(1), tables);
    for (MigratingNode node : nodes) {
      assertThat(rows(file(node.id), tables)).as("node %d", node.id).isEqualTo(first);

      for (String kept : List.of("hidden", "skipped", "parked", "held")) {
        assertThat(Shop.read(file(node.id), "SELECT tbl, hex(k) FROM __marmot_" + kept))
            .as("%s on node %d", kept, node.id)
            .isEmpty();
      }
    }
    // The files are equal, so one node will do.
    node(1 + Math.floorMod(node(1).committed(), nodes.size())).assertFileFollowsMirror();
    return first;
  }

  private static List<List<String>> rows(Connection file, List<String> tables) throws SQLException {
    List<List<String>> rows = new ArrayList<>();
    for (String table : tables) {
      rows.addAll(Shop.read(file, "SELECT '%1$s', * FROM %1$s ORDER BY 2, 3".formatted(table)));
    }
    return rows;
  }

  /** The conflict log that the nodes have after exchanging their entries. */
  List<Conflict> entries() {
    Map<List<Object>, Conflict> entries = new LinkedHashMap<>();
    nodes.stream()
        .flatMap(node -> node.conflicts().stream())
        .map(LoggedConflict::conflict)
        .forEach(it -> entries.putIfAbsent(identity(it), it));
    return List.copyOf(entries.values());
  }

  static List<Object> identity(Conflict entry) {
    return List.of(
        entry.position(), entry.losing().keyHash(), entry.reason(), entry.losingOrigin());
  }

  /**
   * The feed's mirror, and a restore from its pieces, have the merged rows.
   *
   * @return the restored file
   */
  Path checkFeed(List<String> tables) throws SQLException, IOException {

    Path first = place.resolve("first.db");
    try (Connection file = open(first)) {
      Shop.execute(file, schema);
    }
    node(1).firstPolicy().saveAsFirst(first);
    // A feed begins anew at a seed.
    Path restored =
        hasSeed() ? node(1).snapshot(place.resolve("seeded.db")) : FeedCheck.snapshotOf(first);
    Path mirror = Files.copy(restored, place.resolve("mirror.db"));

    try (Replay replay = new Replay(restored, TablePatterns.NONE)) {
      for (FeedPiece piece : new FeedCheck(place, logs).follow(mirror, () -> false)) {
        replay.apply(piece);
        if (piece.getLast()) {
          assertNoFurtherOrphan(restored, piece);
        }
      }
    }
    for (Path copy : List.of(mirror, restored)) {
      try (Connection file = open(copy)) {
        assertThat(rows(file, tables))
            .as("%s", copy.getFileName())
            .isEqualTo(rows(file(1), tables));
      }
    }
    return restored;
  }

  private void assertNoFurtherOrphan(Path consumer, FeedPiece piece) throws SQLException {
    String orphans = "SELECT DISTINCT [table], parent FROM pragma_foreign_key_check";
    try (Connection file = open(consumer)) {
      assertThat(Shop.read(file, orphans))
          .as("orphans in the feed at position %d", piece.getPosition())
          .isSubsetOf(Shop.read(file(1), orphans));
    }
  }

  /** The change sets of the order log after a position, a line each. */
  List<String> describeLog(long after) {
    List<String> lines = new ArrayList<>();
    new SerialOracle(logs, "", new HashMap<>(), lines).catchUp();
    return lines.stream()
        .filter(it -> Long.parseLong(it.substring(0, it.indexOf(':'))) > after)
        .toList();
  }

  boolean hasSeed() {
    SharedLogs.Copy log = logs.new Copy();
    log.deliver(
        Integer.MAX_VALUE,
        new ChunkListener(new ChunkIndex(node(1).store()::state, ProtocolRules.ALL)));
    return LongStream.rangeClosed(0, log.committed(LogId.ORDER))
        .anyMatch(
            index ->
                log.read(LogId.ORDER, index) instanceof OrderedLogs.Entry entry
                    && EntryParser.orderLogEntry(index, entry.bytes())
                        .orElseThrow()
                        .getItemsList()
                        .stream()
                        .anyMatch(item -> item.getRecord().getFence().hasSeed()));
  }

  @Override
  public void close() throws SQLException {
    for (MigratingNode node : nodes) {
      node.close();
      file(node.id).close();
    }
  }

  /** A file's rows, and how many it keeps beside them. */
  String describe(int id, List<String> tables) throws SQLException {
    return rows(file(id), tables)
        + " shadowed, skipped, deferred: "
        + Shop.read(
            file(id),
            "SELECT (SELECT count(*) FROM __marmot_hidden), (SELECT count(*) FROM __marmot_skipped), (SELECT count(*) FROM __marmot_parked)");
  }
}
