package dev.marmot.node.backup.store;

import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.node.Node;
import dev.marmot.node.RunningNode;
import dev.marmot.node.backup.store.FaultyStore.Extent;
import dev.marmot.node.backup.store.FaultyStore.Fault;
import dev.marmot.node.backup.store.FaultyStore.Way;
import dev.marmot.node.backup.store.StoredFile.Sort;
import dev.marmot.node.config.LocalPorts;
import dev.marmot.node.config.NodeConfigLoader;
import dev.marmot.proto.v1.ControlGrpc;
import dev.marmot.proto.v1.SaveSnapshotRequest;
import dev.marmot.raft.file.FileTrees;
import dev.marmot.sqlite.file.db.Statements;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Each request of a pruning goes wrong in each way, in the store of a real node. The policy keeps
 * the first snapshot for its week, and every moment from the fourth on. The operator has deleted
 * the fourth, so these moments need the third. {@code -Dseed=N} draws other content and victims.
 */
@Tag("ci")
final class PruningFaultsTest {
  private static final long SEED = Long.getLong("seed", 1);
  private static final int SNAPSHOTS = 6;
  private static final int DELETED = 3;
  private static final KeepPolicy POLICY = KeepPolicy.parse("3d/1w");

  @TempDir Path directory;
  private final Random random = new Random(SEED);
  private final Map<String, byte[]> stored = new TreeMap<>();
  private final Map<String, byte[]> deleted = new TreeMap<>();
  private final Map<RestorePoint, String> staying = new HashMap<>();
  private Instant now = Instant.EPOCH;

  @ParameterizedTest
  @ValueSource(strings = {"db-path", "data-dir"})
  void everyBackupThatShouldStay_restores(String mode) throws Exception {
    backUp(mode);
    FaultyStore sound = new FaultyStore(stored, deleted, Fault.NONE);
    assertThat(prune(sound)).isEmpty();
    assertThat(sound.requests()).contains("remove");
    Set<String> needed = sound.files().keySet();
    assertThat(
            stored.keySet().stream()
                .filter(name -> !needed.contains(name))
                .map(name -> name.split("/", -1)[1]))
        .contains("snapshots", "changes", mode.equals("db-path") ? "parts" : "chunks");

    Set<Set<String>> restored = new HashSet<>();
    for (Fault fault : faults(sound.requests().size())) {
      FaultyStore store = new FaultyStore(stored, deleted, fault);
      String story = "seed %d, %s, %s".formatted(SEED, fault, prune(store));
      assertThat(store.files().keySet()).as(story).containsAll(needed);
      if (restored.add(Set.copyOf(store.files().keySet()))) {
        FaultyStore healed = new FaultyStore(store.files(), deleted, Fault.NONE);
        for (Map.Entry<RestorePoint, String> point : staying.entrySet()) {
          assertThat(restore(healed, point.getKey())).as(story).isEqualTo(point.getValue());
        }
        assertThat(prune(healed)).as(story).isEmpty();
        assertThat(healed.files().keySet()).as("the next pruning after " + story).isEqualTo(needed);
      }
    }
  }

  private List<Fault> faults(int requests) {
    List<String> names = List.copyOf(stored.keySet());
    List<Set<String>> victims = new ArrayList<>(List.of(Set.of(), stored.keySet()));
    names.stream().filter(name -> name.endsWith(".json")).map(Set::of).forEach(victims::add);
    for (String folder : List.of("/snapshots/", "/changes/", "/(parts|chunks)/")) {
      victims.add(
          names.stream()
              .filter(it -> it.matches(".*" + folder + ".*"))
              .collect(Collectors.toSet()));
    }
    victims.add(Set.copyOf(names.subList(random.nextInt(names.size()), names.size())));
    victims.add(names.stream().filter(name -> random.nextInt(4) == 0).collect(Collectors.toSet()));
    List<Fault> faults = new ArrayList<>();
    for (int request = 0; request < requests; request++) {
      for (Way way : Way.values()) {
        for (Extent extent : Extent.values()) {
          for (Set<String> hit : victims) {
            faults.add(new Fault(request, way, extent, hit));
          }
        }
      }
    }
    return faults;
  }

  /** Returns its error, if it has one. */
  private Optional<String> prune(ObjectStore store) {
    Archive archive = new Archive(store, Packing.PLAIN);
    try {
      new Pruning(archive, POLICY, history -> true).run(archive.holdings(), now);
      return Optional.empty();
    } catch (IOException e) {
      return Optional.of(e.toString());
    }
  }

  private void backUp(String mode) throws Exception {
    Path data = directory.resolve("data");
    Map<String, String> options =
        new HashMap<>(
            Map.of(
                "node-id", "1",
                "shards", "1",
                "bootstrap", LocalPorts.choose(1).bootstrap(1),
                "snapshot-store", directory + "/store",
                "snapshot-ship-every", "20ms"));
    options.put(mode, data.toString());
    if (mode.equals("data-dir")) {
      options.put("exec", "sleep 600");
      Files.createDirectory(data);
    }
    write(data, 0);
    List<String> saved = new ArrayList<>();
    try (RunningNode node = Node.start(NodeConfigLoader.load(options, Map.of()), step -> {})) {
      node.control().awaitReady(Duration.ofSeconds(60));
      long first = RetrievalTest.stored(node);
      staying.put(
          new RestorePoint(Optional.empty(), Optional.empty(), Optional.of(first)), content(data));
      for (int number = 1; number < SNAPSHOTS; number++) {
        write(data, number);
        var unused = RetrievalTest.stored(node);
        if (number > DELETED) {
          staying.put(
              new RestorePoint(Optional.empty(), Optional.of(Instant.now()), Optional.empty()),
              content(data));
        }
        saved.add(
            node.control()
                .answer(
                    ControlGrpc.getSaveSnapshotMethod(), SaveSnapshotRequest.getDefaultInstance())
                .getFile());
        if (number == DELETED + 1) {
          Path description = directory.resolve("store").resolve(saved.get(DELETED - 1));
          deleted.put(saved.get(DELETED - 1), Files.readAllBytes(description));
          Files.delete(description);
        }
      }
      staying.put(RestorePoint.NEWEST, content(data));
    }
    now =
        StoredFile.parse(saved.get(DELETED - 1))
            .orElseThrow()
            .time()
            .plus(Duration.ofDays(POLICY.days()));
    load();
  }

  /** Moves each two files of changes to a day of their own, so that there are folders to remove. */
  private void load() throws IOException {
    Path root = directory.resolve("store");
    for (String name : new DirectoryStore(root).list().keySet()) {
      String aged =
          StoredFile.parse(name)
              .filter(file -> file.is(Sort.CHANGES))
              .map(
                  it ->
                      new StoredFile(
                              it.history(),
                              it.sort(),
                              it.position(),
                              it.number(),
                              it.time().minus(Duration.ofDays(100 - (it.number() + 1) / 2)),
                              it.suffix(),
                              true)
                          .name())
              .orElse(name);
      stored.put(aged, Files.readAllBytes(root.resolve(name)));
    }
  }

  /** In a directory, each file is in two snapshots, which therefore share chunks with no other. */
  private void write(Path data, int number) throws IOException, SQLException {
    if (Files.isDirectory(data)) {
      byte[] bytes = new byte[3 << 19];
      random.nextBytes(bytes);
      Files.write(data.resolve("photo" + number), bytes);
      Files.deleteIfExists(data.resolve("photo" + (number - 2)));
    } else {
      try (Connection db = connect(data)) {
        Statements.execute(db, "CREATE TABLE IF NOT EXISTS t(id INTEGER PRIMARY KEY, v)");
        Statements.execute(db, "INSERT INTO t VALUES(%d,%d)".formatted(number, random.nextInt()));
      }
    }
  }

  private static String content(Path data) throws IOException, SQLException {
    if (!Files.isDirectory(data)) {
      try (Connection db = connect(data)) {
        return Statements.text(db, "SELECT group_concat(id||'='||v) FROM t").orElseThrow();
      }
    }
    StringBuilder text = new StringBuilder();
    try (Stream<Path> files = Files.list(data)) {
      for (Path file : files.filter(Files::isRegularFile).sorted().toList()) {
        text.append(file.getFileName())
            .append('=')
            .append(Arrays.hashCode(Files.readAllBytes(file)));
      }
    }
    return text.toString();
  }

  private String restore(ObjectStore store, RestorePoint point) throws IOException, SQLException {
    Path folder = Files.createTempDirectory(directory, "restored");
    var unused =
        new Retrieval(new Archive(store, Packing.PLAIN), step -> {})
            .restore(point, folder.resolve("data"));
    String content = content(folder.resolve("data"));
    FileTrees.delete(folder);
    return content;
  }

  private static Connection connect(Path file) throws SQLException {
    return DriverManager.getConnection("jdbc:sqlite:" + file + "?busy_timeout=30000");
  }
}
