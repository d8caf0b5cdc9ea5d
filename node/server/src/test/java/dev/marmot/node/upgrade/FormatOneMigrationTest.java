package dev.marmot.node.upgrade;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.marmot.node.cluster.identity.NodeDirectory;
import dev.marmot.node.config.NodeConfig;
import dev.marmot.node.config.NodeConfigLoader;
import dev.marmot.sqlite.upgrade.FormatOneFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The migration of one node that format 1 wrote. */
final class FormatOneMigrationTest {

  @TempDir Path home;
  private StoredCluster cluster;

  @BeforeEach
  void unpack() throws Exception {
    cluster = new StoredCluster(home, 1);
  }

  @Test
  void interruptedAfterAnyStep_theNextStartReachesTheSameState() throws Exception {
    migrate(config(Map.of()));
    List<String> uninterrupted = state();

    for (int done = 1, steps = 2; done < steps; done++) {
      cluster = new StoredCluster(home.resolve("after-" + done), 1);
      NodeConfig config = config(Map.of());
      try (NodeDirectory directory = NodeDirectory.open(cluster.directory(3))) {
        List<Upgrade.Step> all = new Upgrade(config, directory).steps();
        steps = all.size();
        for (Upgrade.Step step : all.subList(0, done)) {
          step.run();
        }
      }
      migrate(config(Map.of()));

      assertThat(state()).as("after step " + done).isEqualTo(uninterrupted);
      assertThat(FormatOneFile.identity(cluster.directory(3).resolve("format-1/database")))
          .isPresent();
    }
  }

  @Test
  void aConversionThatFails_leavesFormatOne() throws Exception {
    StoredCluster.query(database(), "UPDATE __marmot_conflict SET image=x'00'");
    List<String> before = StoredCluster.query(database(), "SELECT sql FROM sqlite_schema");

    assertThatThrownBy(() -> migrate(config(Map.of()))).hasMessageContaining("cannot");

    assertThat(StoredCluster.query(database(), "SELECT sql FROM sqlite_schema")).isEqualTo(before);
    assertThat(FormatOneMigration.isFormatOne(cluster.directory(3))).isTrue();
  }

  @Test
  void theFileOfAnotherNode_isLeftAlone() {
    Path other = cluster.file(1, "app.db");

    assertThatThrownBy(() -> migrate(config(Map.of("db-path", other.toString()))))
        .hasMessageContaining("is not the directory that it was used with");
    assertThat(FormatOneFile.identity(other)).isPresent();
  }

  @Test
  void aDirectoryOfANewerFormat_isRefused() throws IOException {
    try (NodeDirectory directory = NodeDirectory.open(cluster.directory(3))) {
      directory.identity(directory.identity().orElseThrow().toBuilder().setFormat(8).build());
    }

    assertThatThrownBy(() -> migrate(config(Map.of())))
        .hasMessageContaining("has format 8, and this version reads up to format 7");
  }

  @Test
  void optionsWhoseDefaultsHaveChanged_areAskedFor_beforeAnythingChanges() throws Exception {
    byte[] identity = Files.readAllBytes(cluster.directory(3).resolve("identity"));

    assertThatThrownBy(() -> migrate(NodeConfigLoader.load(cluster.place(3), Map.of())))
        .hasMessageContaining("add --shards 2 --bind 127.0.0.1:8160 to its options");
    assertThatThrownBy(() -> migrate(joining()))
        .hasMessageContaining("add --bind 0.0.0.0:8160 to its options");

    assertThat(cluster.directory(3).resolve("identity")).hasBinaryContent(identity);
    assertThat(FormatOneFile.identity(database())).isPresent();
  }

  @Test
  void defaultsThatAnEarlierUpgradeHasKept_areAskedForOnce() throws Exception {
    migrate(config(Map.of()));
    Path kept = Files.writeString(cluster.directory(3).resolve("defaults"), "port=8160\n");
    try (NodeDirectory directory = NodeDirectory.open(cluster.directory(3))) {
      directory.identity(directory.identity().orElseThrow().toBuilder().setFormat(6).build());
    }

    assertThatThrownBy(() -> migrate(joining())).hasMessageContaining("add --bind 0.0.0.0:8160");
    migrate(config(Map.of()));

    assertThat(kept).doesNotExist();
    migrate(joining());
  }

  private NodeConfig joining() {
    Map<String, String> options = cluster.place(3);
    options.putAll(Map.of("join", "alpha:8160", "advertise", "beta:8160", "insecure", "true"));
    return NodeConfigLoader.load(options, Map.of());
  }

  private Path database() {
    return cluster.file(3, "app.db");
  }

  private NodeConfig config(Map<String, String> more) {
    Map<String, String> options = cluster.place(3);
    options.putAll(Map.of("shards", "2", "bind", "127.0.0.1:8160"));
    options.putAll(more);
    return NodeConfigLoader.load(options, Map.of());
  }

  private static void migrate(NodeConfig config) throws IOException {
    try (NodeDirectory directory = NodeDirectory.open(config.raft().directory())) {
      new Upgrade(config, directory).run(step -> {});
    }
  }

  /** Everything that the migration writes, except the marks that it draws. */
  private List<String> state() throws Exception {
    List<String> state = new ArrayList<>();
    for (String name : List.of("identity", "epoch", "generation", "format-1/epoch")) {
      state.add(HexFormat.of().formatHex(Files.readAllBytes(cluster.directory(3).resolve(name))));
    }
    for (String query :
        List.of(
            "SELECT sql FROM sqlite_schema",
            "SELECT key||value FROM __marmot_meta",
            "SELECT seq||' '||tbl||' '||k0 FROM __marmot_change_log",
            "SELECT hex(entries) FROM __marmot_writers",
            "SELECT hex(k)||hex(image) FROM __marmot_held",
            "SELECT hex(k)||hex(image) FROM __marmot_conflict")) {
      state.addAll(StoredCluster.query(database(), query));
    }
    return state;
  }
}
