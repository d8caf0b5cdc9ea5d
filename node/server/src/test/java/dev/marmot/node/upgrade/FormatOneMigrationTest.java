package dev.marmot.node.upgrade;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.marmot.node.config.KeptDefaults;
import dev.marmot.node.config.LocalPorts;
import dev.marmot.node.config.NodeConfig;
import dev.marmot.node.config.NodeConfigLoader;
import dev.marmot.node.identity.NodeDirectory;
import dev.marmot.node.start.Startup;
import dev.marmot.sqlite.upgrade.FormatOneFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The migration of one node that format 1 wrote, and the defaults that it keeps. */
final class FormatOneMigrationTest {
  private static final Map<String, String> EXPOSED = Map.of("bootstrap", "3@alpha:8160");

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
        List<FormatOneMigration.Step> all = new FormatOneMigration(config, directory).steps();
        steps = all.size();
        for (FormatOneMigration.Step step : all.subList(0, done)) {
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
    assertThat(KeptDefaults.isFormatOne(cluster.directory(3))).isTrue();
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
      directory.format(7);
    }

    assertThatThrownBy(() -> migrate(config(Map.of())))
        .hasMessageContaining("it supports format 6, and the cluster uses format 7");
  }

  @Test
  void absentOptions_meanWhatTheyMeant_beforeAndAfterTheMigration() throws IOException {
    for (int start = 0; start < 2; start++) {
      NodeConfig alone = config(Map.of("inline-limit", "1048576"));
      assertThat(alone.raft().shards()).isEqualTo(2);
      assertThat(alone.member().address()).isEqualTo("127.0.0.1:8160");
      assertThat(alone.replication().schema().replicates()).isFalse();
      assertThat(alone.warnings(Instant.now())).isEmpty();
      assertThat(config(Map.of("join", "alpha:8160", "advertise", "beta:8160")).raft().bind())
          .hasToString("0.0.0.0:8160");
      assertThat(config(Map.of("bootstrap", "3@alpha:9000")).raft().bind())
          .hasToString("0.0.0.0:9000");
      assertThat(config(Map.of("shards", "5")).raft().shards()).isEqualTo(5);
      migrate(alone);
    }
  }

  @Test
  void withoutAuthentication_theNodeWarns_untilItHasRunWithIt() throws IOException {
    migrate(config(EXPOSED));
    assertThat(config(EXPOSED).warnings(Instant.now()))
        .singleElement()
        .asString()
        .contains("without authentication", "cluster-secret-file");
    assertThat(config(Map.of("bootstrap", "3@alpha:8160", "insecure", "true")).notes()).isEmpty();

    migrate(cluster.config(3, EXPOSED));

    assertThatThrownBy(() -> config(EXPOSED)).hasMessageContaining("give tls-cert");
  }

  /** All nodes stop to change this option, so the first to start finds nobody. */
  @Test
  void aJoinedNodeThatStartsFirst_takesItsNewSchemaOption() throws IOException {
    String free = LocalPorts.choose(1).bootstrap(1).substring("1@".length());
    NodeConfig config =
        config(Map.of("join", free, "bind", "127.0.0.1:1", "replicate-schema", "on"));
    migrate(config);

    try (NodeDirectory directory = NodeDirectory.open(cluster.directory(3))) {
      Startup.Prepared prepared = new Startup(config, directory, step -> {}).prepare();
      prepared.store().close();
      assertThat(prepared.identity().getSchema()).isTrue();
    }
  }

  private Path database() {
    return cluster.file(3, "app.db");
  }

  private NodeConfig config(Map<String, String> more) {
    Map<String, String> options = cluster.place(3);
    options.putAll(more);
    return NodeConfigLoader.load(options, Map.of());
  }

  private static void migrate(NodeConfig config) throws IOException {
    try (NodeDirectory directory = NodeDirectory.open(config.raft().directory())) {
      new FormatOneMigration(config, directory).run(step -> {});
    }
  }

  /** Everything that the migration writes, except the marks that it draws. */
  private List<String> state() throws Exception {
    List<String> state = new ArrayList<>();
    for (String name : List.of("identity", "epoch", "generation", "defaults", "format-1/epoch")) {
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
