package dev.marmot.node.control.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.marmot.node.Node;
import dev.marmot.node.RunningNode;
import dev.marmot.node.config.AuthKey;
import dev.marmot.node.config.LocalPorts;
import dev.marmot.node.config.NodeConfig.PaneConfig;
import dev.marmot.node.config.NodeConfigLoader;
import dev.marmot.node.control.api.PaneServer;
import dev.marmot.node.reference.SourceTree;
import dev.marmot.proto.v1.ControlGrpc;
import dev.marmot.proto.v1.ShardsReply;
import dev.marmot.proto.v1.ShardsRequest;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;

/** A command that only looks, and every dry run, leaves all files as they were. */
@Tag("ci")
class ReadOnlyCommandsTest {
  private static final Duration PATIENCE = Duration.ofSeconds(60);
  private static final String RECOVER = "recover --force-new-cluster $db";

  /** These read the files that they are given, and need no node. */
  private static final List<String> READ_FILES =
      List.of(
          "doctor $db",
          "doctor $db --plan $dir/migration.sql",
          RECOVER,
          "cleanup --dry-run $db",
          "config check $dir/marmot.yaml",
          "config show $dir/marmot.yaml",
          "snapshot inspect $db",
          "snapshot inspect $dir/backup.db",
          "snapshot inspect $dir/store",
          "snapshot list $dir/store",
          "snapshot prune $dir/store --keep 1d --dry-run",
          "user list --users-file $dir/users",
          "completion bash",
          "help run");

  /** These ask a running node. */
  private static final List<String> ASK_A_NODE =
      List.of(
          "status",
          "top --once",
          "position",
          "wait --position 0",
          "events",
          "conflicts",
          "conflicts --archived",
          "policy",
          "held",
          "schema",
          "shards",
          "primary",
          "feed list",
          "feed status",
          "watch --from snapshot --count 1",
          "work",
          "aside",
          "aside compare app.db.before-1",
          "restore $dir/backup.db --dry-run",
          "barrier",
          "verify",
          "support-bundle $out/support.zip");

  /** These fail: the node has no application, and nobody confirms. */
  private static final List<String> REFUSED = List.of("app logs", "aside clear --all");

  /** These ask a node whose database was replaced. */
  private static final List<String> PREVIEW_A_RESET = List.of("reset --to-cluster --dry-run");

  /** These exist to change or create something, and have no dry run. */
  private static final Set<String> CHANGE =
      Set.of(
          ("run,retry,schema apply,move,drain,rebalance,join,remove,"
                  + "snapshot save,snapshot restore,feed add,feed remove,feed replay,certs init,"
                  + "certs node,certs client,certs renew,user add,user remove,log-level,sql,"
                  + "policy add,policy remove,init,token create,token revoke,"
                  + "app stop,app start,app restart,primary trial,certs rotate,service remove,"
                  + "service stopped,migrate,"
                  + "primary move,primary keep-unsent,writers,conflicts restore,conflicts dismiss,voting,demo,bench,warm-up")
              .split(",", -1));

  private final StringWriter output = new StringWriter();
  private final Environment environment =
      new Environment(
          new PrintWriter(output, true),
          new PrintWriter(output, true),
          Map.of(),
          Node::start,
          Node::cleanup);

  @TempDir Path directory;
  @TempDir Path out;

  @Test
  void everyCommand_isClassified() {
    Map<String, CommandLine> commands = new TreeMap<>();
    addCommands("", new Main().commandLine(environment), commands);
    List<String> reading =
        Stream.of(READ_FILES, ASK_A_NODE, REFUSED, PREVIEW_A_RESET).flatMap(List::stream).toList();

    assertThat(commands.keySet()).containsAll(CHANGE);
    assertThat(commands.remove("token list"))
        .as("SetupTest has its case, on a node from init")
        .isNotNull();
    assertThat(commands.remove("join"))
        .as("it asks only on a terminal, where scripts/check recovery says no")
        .isNotNull();
    commands.forEach(
        (name, command) -> {
          boolean dryRun =
              Stream.of("--dry-run", "--yes")
                  .anyMatch(option -> command.getCommandSpec().findOption(option) != null);
          assertThat(reading.stream().anyMatch(line -> (line + " ").startsWith(name + " ")))
              .as("`%s` has a read-only case here, or is in CHANGE and has no dry run", name)
              .isEqualTo(dryRun || !CHANGE.contains(name));
        });
  }

  private static void addCommands(String path, CommandLine parent, Map<String, CommandLine> all) {
    parent
        .getSubcommands()
        .forEach(
            (word, command) -> {
              all.put(path + word, command);
              addCommands(path + word + " ", command, all);
              boolean onlyAGroup =
                  !command.getSubcommands().isEmpty()
                      && !(command.getCommand() instanceof PaneCommand);
              if (onlyAGroup) {
                all.remove(path + word);
              }
            });
  }

  static List<Path> releases() {
    return SourceTree.files(path -> path.matches(".*/src/test/resources/releases/.*/files.zip"));
  }

  @ParameterizedTest
  @MethodSource("releases")
  void filesOfARelease_stay(Path archive) throws IOException {
    FileStates.unzip(SourceTree.absolute(archive), directory);
    for (String node : List.of("stopped", "killed")) {
      Path database = directory.resolve(node + "/app.db");
      assertFilesStay(database);

      assertThat(marmot("doctor $db", database)).as("%s", output).isZero();
      assertThat(marmot("snapshot inspect $dir/backup.db", database)).as("%s", output).isZero();
      if (isFormatOne(archive)) {
        assertRefusesFormat1(RECOVER, database);
        assertRefusesFormat1(RECOVER + " --yes", database);
      } else {
        assertThat(marmot(RECOVER, database)).as("%s", output).isZero();
      }
    }
  }

  private static boolean isFormatOne(Path archive) {
    return archive.toString().contains("a5c660d");
  }

  private void assertRefusesFormat1(String line, Path database) throws IOException {
    Map<String, String> before = FileStates.of(directory);

    assertThat(marmot(line, database)).isEqualTo(1);
    assertThat(output.toString()).contains("it has another format", "`marmot run`");
    assertThat(FileStates.of(directory)).isEqualTo(before);
  }

  @ParameterizedTest
  @ValueSource(strings = {"delete", "wal"})
  void plainFile_stays_alsoBesideTheDirectoryOfANode(String journalMode) throws IOException {
    FileStates.unzip(
        SourceTree.absolute(
            releases().stream().filter(it -> !isFormatOne(it)).findFirst().orElseThrow()),
        directory);
    Path plain = create("plain.db");
    sql(plain, "PRAGMA journal_mode=" + journalMode);
    assertFilesStay(plain);

    Files.move(directory.resolve("stopped/app.db-raft"), directory.resolve("plain.db-raft"));
    assertFilesStay(plain);
    assertThat(marmot(RECOVER, plain)).isEqualTo(1);
    assertThat(output.toString()).contains("is not the file that directory");
  }

  @Test
  void missingFiles_areNotCreated() throws IOException {
    assertFilesStay(directory.resolve("missing.db"));
  }

  @Test
  void filesOfThisVersion_stay_whileTheNodeRunsAndAfterwards() throws Exception {
    LocalPorts ports = LocalPorts.choose(2);
    Path first = create("first/app.db");
    Path second = create("second/app.db");
    try (RunningNode node = start(1, first, ports);
        RunningNode other = start(2, second, ports);
        PaneServer server =
            PaneServer.open("n1", new PaneConfig(ports.pane(1), AuthKey.NONE), node.control())) {
      node.control().awaitReady(PATIENCE);
      other.control().awaitReady(PATIENCE);
      await().atMost(PATIENCE).until(() -> leadersAreSpread(node));
      String pane = " --pane 127.0.0.1:" + server.port();
      assertRunningNodeStays(first, pane);
      assertReplacedFileStays(first, node, pane);
    }
    assertFilesStay(second);
    assertThat(marmot(RECOVER, second)).as("%s", output).isZero();
  }

  /** A new cluster does that by itself, and the election writes to the raft directory. */
  private static boolean leadersAreSpread(RunningNode node) {
    ShardsReply logs =
        node.control().answer(ControlGrpc.getShardsMethod(), ShardsRequest.getDefaultInstance());
    return logs.getOrder().getLeader() + logs.getShards(0).getLeader() == 1 + 2;
  }

  private static RunningNode start(int id, Path database, LocalPorts ports) {
    Map<String, String> options = new TreeMap<>(Map.of("shards", "1", "feed", "true"));
    options.put("node-id", Integer.toString(id));
    options.put("db-path", database.toString());
    options.put("bootstrap", ports.bootstrap(2));
    return Node.start(NodeConfigLoader.load(options, Map.of()), progress -> {});
  }

  private void assertReplacedFileStays(Path database, RunningNode node, String pane)
      throws Exception {
    CompletableFuture<Void> probes = whileReady(node, () -> {});
    CompletableFuture<Void> scrapes = whileReady(node, node.control()::metrics);
    for (String suffix : List.of("", "-wal", "-shm")) {
      Files.deleteIfExists(Path.of(database + suffix)); // the node may set its WAL aside first
    }
    Files.copy(directory.resolve("backup.db"), database);
    CompletableFuture<Void> asked = CompletableFuture.allOf(probes, scrapes);
    await().atMost(PATIENCE).until(asked::isDone);
    asked.get();
    Map<String, String> before = FileStates.of(database.resolveSibling(""));
    for (String line : PREVIEW_A_RESET) {
      assertThat(marmot(line + pane, database)).as("%s: %s", line, output).isZero();
      assertThat(FileStates.of(database.resolveSibling(""))).as(line).isEqualTo(before);
    }
  }

  /** Asks without a pause, so that a request is under way when the node notices the new file. */
  private static CompletableFuture<Void> whileReady(RunningNode node, Runnable request) {
    return CompletableFuture.runAsync(
        () -> {
          while (node.control().readiness().ready()) {
            request.run();
          }
        },
        task -> new Thread(task).start());
  }

  private void assertRunningNodeStays(Path database, String pane) throws Exception {
    sql(database, "INSERT INTO notes VALUES(2, 'replicated')");
    assertThat(marmot("snapshot save $dir/backup.db" + pane, database)).as("%s", output).isZero();
    assertThat(marmot("barrier" + pane, database)).as("%s", output).isZero();
    // Its marker has the node write what it has only noted in memory about the insert.
    assertThat(marmot("verify" + pane, database)).as("%s", output).isZero();
    List<String> lines = new ArrayList<>(List.of("doctor $db"));
    ASK_A_NODE.forEach(line -> lines.add(line + pane));
    Path kept = Files.copy(directory.resolve("backup.db"), Path.of(database + ".before-1"));
    for (String line : lines) {
      Map<String, String> before = running(database);
      assertThat(marmot(line, database)).as("%s: %s", line, output).isZero();
      assertThat(running(database)).as(line).isEqualTo(before);
    }
    for (String line : REFUSED) {
      Map<String, String> before = running(database);
      assertThat(marmot(line + pane, database)).as("%s: %s", line, output).isNotZero();
      assertThat(running(database)).as(line).isEqualTo(before);
    }
    assertThat(kept).hasSameBinaryContentAs(directory.resolve("backup.db"));
    assertThat(marmot(RECOVER, database)).isEqualTo(1);
    assertThat(output.toString()).contains("another running Marmot uses it");
  }

  /**
   * Everything but the records of its progress, which a running node writes by itself and for the
   * markers of barrier and verify. The database is read with SQL, because closing the file here
   * would drop the node's locks on it.
   */
  private static Map<String, String> running(Path database) throws Exception {
    Map<String, String> state = FileStates.rows(database);
    state.keySet().removeIf(it -> it.matches("__marmot_(state|last|writers|change_log|meta)"));
    Path node = Path.of(database + "-raft", "node-1");
    try (Stream<Path> children = Files.list(node)) {
      for (Path child : children.toList()) {
        String name = node.relativize(child).toString();
        if (!Set.of("raft", "feed", "mirror", "snapshots", "lock").contains(name)) {
          state.put(name, FileStates.of(child).toString());
        }
      }
    }
    return state;
  }

  private void assertFilesStay(Path database) throws IOException {
    Files.writeString(directory.resolve("migration.sql"), "ALTER TABLE notes ADD COLUMN title;");
    Files.writeString(
        directory.resolve("marmot.yaml"),
        "node-id: 1\ndb-path: " + database + "\nsnapshot-store: " + directory + "/new-store\n");
    Map<String, String> before = FileStates.of(directory);
    for (String line : READ_FILES) {
      int exitCode = marmot(line, database);

      assertThat(FileStates.of(directory)).as("%s -> %d", line, exitCode).isEqualTo(before);
      assertThat(output.toString()).as(line).doesNotContain("SQLITE_ERROR", "Try: ", "Exception");
    }
  }

  private Path create(String name) throws IOException {
    Path database = directory.resolve(name);
    Files.createDirectories(database.resolveSibling(""));
    Files.createFile(database);
    sql(database, "CREATE TABLE notes(id INTEGER PRIMARY KEY, body TEXT)");
    sql(database, "INSERT INTO notes VALUES(1, 'first')");
    return database;
  }

  private void sql(Path database, String statement) {
    assertThat(Main.run(environment, "sql", database.toString(), statement)).isZero();
  }

  private int marmot(String line, Path database) {
    output.getBuffer().setLength(0);
    return Main.run(
        environment,
        Stream.of(line.split(" ", -1))
            .map(word -> word.replace("$db", database.toString()))
            .map(word -> word.replace("$dir", directory.toString()).replace("$out", out.toString()))
            .toArray(String[]::new));
  }
}
