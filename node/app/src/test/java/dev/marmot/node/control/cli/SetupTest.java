package dev.marmot.node.control.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.marmot.node.Node;
import dev.marmot.node.RunningNode;
import dev.marmot.node.cluster.identity.Identities;
import dev.marmot.node.cluster.identity.NodeDirectory;
import dev.marmot.node.cluster.join.Restart;
import dev.marmot.node.common.trust.Authorities;
import dev.marmot.node.common.trust.JoinToken;
import dev.marmot.node.common.trust.KeyedCertificate;
import dev.marmot.node.config.LocalPorts;
import dev.marmot.node.config.NodeConfig;
import dev.marmot.node.config.NodeConfigLoader;
import dev.marmot.node.config.StateDirectory;
import dev.marmot.node.control.api.PaneServer;
import dev.marmot.proto.v1.NodeIdentity;
import dev.marmot.proto.v1.StatusReply;
import dev.marmot.raft.Failures;
import dev.marmot.raft.JobThread;
import dev.marmot.raft.NodeId;
import dev.marmot.raft.ratis.peer.PeerClient;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * {@code init}, {@code join} and {@code token} with one real node. {@code scripts/check setup} has
 * whole clusters.
 */
@Tag("ci")
class SetupTest {
  private final StringWriter output = new StringWriter();
  private final LocalPorts ports;

  /** What is typed if init asks; empty without a terminal. */
  private Optional<String> answer = Optional.of("all");

  @TempDir Path directory;

  SetupTest() throws IOException {
    ports = LocalPorts.choose(2);
  }

  private int marmot(String server, String... words) {
    output.getBuffer().setLength(0);
    PrintWriter out = new PrintWriter(output, true);
    Map<String, String> variables =
        new HashMap<>(Map.of("MARMOT_STATE_DIR", state(server).path().toString()));
    InputStream input = System.in;
    if (words[0].equals("init") && answer.isPresent()) {
      variables.put("MARMOT_INTERACTIVE", "1");
      System.setIn(new ByteArrayInputStream(answer.get().getBytes(StandardCharsets.UTF_8)));
    }
    try {
      return Main.run(new Environment(out, out, variables, Node::start, Node::cleanup), words);
    } finally {
      System.setIn(input);
    }
  }

  private StateDirectory state(String server) {
    return new StateDirectory(directory.resolve(server));
  }

  private Path database(String schema) throws IOException {
    Path file = Files.createFile(directory.resolve("app.db"));
    assertThat(marmot("a", "sql", file.toString(), schema)).isZero();
    return file;
  }

  private int init(Path data, String... more) {
    return marmot(
        "a",
        Stream.concat(
                Stream.of(
                    "init",
                    data.toString(),
                    "--no-start",
                    "--shards=1",
                    "--advertise=" + ports.raft(1),
                    "--bind-pane=" + ports.pane(1)),
                Stream.of(more))
            .toArray(String[]::new));
  }

  private int join(String server, String token, String... more) {
    return marmot(
        server,
        Stream.concat(
                Stream.of(
                    "join",
                    "--no-start",
                    "--to=" + ports.raft(1),
                    "--token=" + token,
                    "--advertise=" + ports.raft(2)),
                Stream.of(more))
            .toArray(String[]::new));
  }

  private JoinToken printedToken() {
    return JoinToken.parse(output.toString().replaceFirst("(?s).*MARMOT_TOKEN=(\\S+).*", "$1"));
  }

  @Test
  void init_choosesTheWriters_leavesTheData_andCanBeRepeated() throws Exception {
    Path file =
        database("CREATE TABLE line(invoice TEXT, lineNo INT, PRIMARY KEY(invoice, lineNo))");
    byte[] before = Files.readAllBytes(file);
    String command = "serve \"it's\" \\ $HOME # é: [1]\n\t%";
    StateDirectory.write(state("a").authorityKey(), "left by a kill");
    assertThat(init(file, "--exec=" + command)).as("%s", output).isZero();
    assertThat(output.toString())
        .contains(
            "table line: concurrent inserts", "Using --writers primary, because of the tables");
    JoinToken token = printedToken();
    Map<String, String> options = InstalledNode.options(state("a"));
    assertThat(options).containsEntry("writers", "primary").containsEntry("exec", command);

    Files.delete(state("a").config());
    for (int run = 0; run < 2; run++) {
      assertThat(init(file, "--exec=" + command)).as("%s", output).isZero();
      assertThat(printedToken()).isEqualTo(token);
      assertThat(InstalledNode.options(state("a"))).isEqualTo(options);
    }
    assertThat(marmot("a", "init", "--no-start", "--advertise=alpha:9000")).isZero();
    assertThat(InstalledNode.options(state("a"))).containsEntry("bind", "0.0.0.0:9000");
    assertThat(marmot("a", "doctor", "--writers=primary")).isZero();
    assertThat(output.toString()).contains(file.toString(), "Writers: one primary");
    assertThat(marmot("a", "config", "check")).as("%s", output).isZero();
    assertThat(file).hasBinaryContent(before);
  }

  @ParameterizedTest
  @CsvSource({
    "--create-db --exec=true, primary",
    "--create-db --proxy=localhost:1 --proxy-to=localhost:2, primary",
    "--restore-from=$store --exec=true, primary",
    "--enable-snapshot --snapshot-store=$store --exec=true, primary",
    "--create-db --exec=true --writers=all, all",
    "--create-db, all",
    "--restore-from=$store, all"
  })
  void init_choosesTheWriters_withoutADatabase(String flags, String writers) {
    assertThat(initMissing("a", flags)).containsEntry("writers", writers);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          solid_queue_jobs(a) | --force | primary |
          shop_delayed_jobs(a) | --force | primary |
          QRTZ_LOCKS(a) | --force | primary |
          jobs(queue, payload, reserved_at) | --force | primary |
          products(lock_version); ar_internal_metadata(a) | --force | primary | 1000
          django_q_ormq(a); django_migrations(a) | --writers=all | all | 1000
          delayed_jobs(a); t(a) | --exclude=delayed_jobs | all |
          jobs(title); task(priority); users(locked_at) | --force | all |
          schema_migrations(version varchar) | --force | all | 1000
          schema_migrations(version uint64, dirty bool) | --force | all |
          ar_internal_metadata(a) | --key-reserve=50 | all | 50
          django_migrations(a); t(id integer PRIMARY KEY, up bigint REFERENCES t) | --force | all | 1000
          django_migrations(a); t(id integer PRIMARY KEY, up integer REFERENCES t) | --force | all |
          django_migrations(a); t(owner integer REFERENCES auth_user(id)) | --force | all | 1000
          """)
  void init_recognisesQueuesLocksAndWideKeys(
      String tables, String flag, String writers, String reserve) throws Exception {
    assertThat(init(database("CREATE TABLE " + tables.replace(";", "; CREATE TABLE")), flag))
        .as("%s", output)
        .isZero();
    Map<String, String> options = InstalledNode.options(state("a"));
    assertThat(options).containsEntry("writers", writers);
    assertThat(options.get("key-reserve")).isEqualTo(reserve);
    assertThat(output.toString().contains("the same job or lock"))
        .isEqualTo(writers.equals("primary") || flag.equals("--writers=all"));
  }

  @Test
  void tableThatCannotReplicate_stopsANewCluster_unlessInitIsForcedToExcludeIt() throws Exception {
    Path file =
        database(
            "CREATE TABLE t(id INTEGER PRIMARY KEY); CREATE TABLE \"a [b]\"(rowid, _rowid_, oid)");
    assertThat(init(file, "--force")).as("%s", output).isZero();
    assertThat(output.toString())
        .contains("Excluded, so that each server keeps its own rows: a [b]");
    Map<String, String> options = new HashMap<>(InstalledNode.options(state("a")));
    String excluded = options.remove("exclude");

    assertThatThrownBy(() -> Node.start(NodeConfigLoader.load(options, Map.of()), _ -> {}))
        .hasMessageContaining("cannot replicate table a [b]: it declares no primary key");

    options.put("exclude", excluded);
    try (RunningNode node = Node.start(NodeConfigLoader.load(options, Map.of()), _ -> {})) {
      node.control().awaitReady(Duration.ofSeconds(60));
    }
  }

  @Test
  void init_neverGuessesThatSeveralWritersAreSafe() throws Exception {
    Path file = database("CREATE TABLE account(id INTEGER PRIMARY KEY, balance INT)");
    for (Optional<String> none :
        List.of(Optional.<String>empty(), Optional.of(""), Optional.of("y"))) {
      answer = none;
      assertThat(init(file)).isEqualTo(2);
      assertThat(output.toString()).contains("Give --writers primary", "or --writers all");
      assertThat(init(directory.resolve("new.db"), "--create-db")).isEqualTo(2);
      assertThat(state("a").path()).doesNotExist();
    }
    answer = Optional.of(" Primary\r\n");
    assertThat(init(file)).isZero();
    assertThat(output.toString())
        .containsSubsequence("account.balance", "Which servers may write?");
    assertThat(InstalledNode.options(state("a"))).containsEntry("writers", "primary");
  }

  @Test
  void init_appliesSureRules_andSaysTheRestOnOneScreen() throws Exception {
    Path file =
        database(
            """
            CREATE TABLE kept(cache_key TEXT PRIMARY KEY, value TEXT, expires TEXT);
            CREATE TABLE geo_cache(place TEXT PRIMARY KEY, answer TEXT);
            CREATE TABLE post(id INTEGER PRIMARY KEY, views INT)""");
    for (String folder : List.of("assets", "uploads", ".git", "app.db-raft")) {
      Files.createDirectory(directory.resolve(folder));
    }
    String[] site = {
      "--writers=all", "--proxy=0.0.0.0:" + ports.raft(2).port(), "--proxy-to=localhost:2"
    };
    assertThat(init(file, site)).as("%s", output).isZero();
    assertThat(output.toString())
        .containsSubsequence(
            "run: marmot policy add 'counter post.views'",
            "run: marmot policy add 'disposable geo_cache'",
            "Using the rule `disposable` for kept,",
            "(uploads/, assets/)",
            "option httpchk GET /.marmot/ready",
            "marmot join");
    assertThat(output.toString().lines()).hasSizeLessThanOrEqualTo(24);
    NodeConfig config = NodeConfigLoader.load(InstalledNode.options(state("a")), Map.of());
    try (RunningNode node = Node.start(config, _ -> {});
        PaneServer pane = PaneServer.open("n1", config.pane(), node.control())) {
      node.control().awaitReady(Duration.ofSeconds(60));
      assertThat(marmot("a", "policy", "--pane=localhost:" + pane.port())).isZero();
      assertThat(output.toString().lines()).containsExactly("merge *", "disposable kept");
    }
  }

  @Test
  void doctor_namesTheBackupScheduleOfPocketBase() throws Exception {
    Path file =
        database(
            """
            CREATE TABLE _collections(id TEXT PRIMARY KEY); CREATE TABLE _superusers(id TEXT PRIMARY KEY);
            CREATE TABLE _params(id TEXT PRIMARY KEY, value JSON);
            INSERT INTO _params VALUES('settings', CAST('{"backups":{"cron":"0 3 * * *"}}' AS BLOB))""");
    assertThat(marmot("a", "doctor", file.toString())).isZero();
    assertThat(output.toString()).contains("its schedule \"0 3 * * *\" zips the file");
    assertThat(marmot("a", "sql", file.toString(), "UPDATE _params SET value='encrypted'"))
        .isZero();
    assertThat(marmot("a", "doctor", file.toString())).isZero();
    assertThat(output.toString()).doesNotContain("schedule");
  }

  @Test
  void doctor_advisesAPrimaryForAQueue() throws Exception {
    assertThat(init(database("CREATE TABLE delayed_jobs(a)"), "--force")).isZero();
    assertThat(marmot("a", "doctor")).isZero();
    assertThat(output.toString())
        .contains("Writers: set --writers primary; two writing nodes could take the same job")
        .doesNotContain("several nodes");
  }

  private Map<String, String> initMissing(String server, String flags) {
    String line =
        "init --no-start --advertise=%s --db-path=%s %s"
            .formatted(
                ports.raft(1),
                directory.resolve("new/app.db"),
                flags.replace("$store", directory + "/store"));
    assertThat(marmot(server, line.split(" ", -1))).as("%s", output).isZero();
    return InstalledNode.options(state(server));
  }

  @Test
  void init_choosesAgain_whenARepetitionAddsTheApplication() {
    assertThat(initMissing("a", "--create-db")).containsEntry("writers", "all");
    assertThat(initMissing("a", "--exec=true")).containsEntry("writers", "primary");
    assertThat(initMissing("a", "--writers=all")).containsEntry("writers", "all");
    assertThat(initMissing("a", "--exec=false")).containsEntry("writers", "all");
  }

  @Test
  void init_choosesByTheTablesOfAStore() throws Exception {
    Path store = Files.createDirectory(directory.resolve("store"));
    Path file =
        database("CREATE TABLE line(invoice TEXT, lineNo INT, PRIMARY KEY(invoice, lineNo))");
    assertThat(init(file, "--snapshot-store=" + store)).isZero();
    NodeConfig config = NodeConfigLoader.load(InstalledNode.options(state("a")), Map.of());
    try (RunningNode node = Node.start(config, progress -> {})) {
      node.control().awaitReady(Duration.ofSeconds(60));
      await()
          .atMost(Duration.ofSeconds(60))
          .until(() -> marmot("a", "snapshot", "inspect", store.toString()) == 0);
    }

    assertThat(initMissing("b", "--restore-from=$store"))
        .as("%s", output)
        .containsEntry("writers", "primary");
    assertThat(directory).isDirectoryNotContaining("glob:**/marmot-init-*");
  }

  @Test
  void initAndJoin_printTheProblemsOfADirectory() throws Exception {
    Path data = Files.createDirectory(directory.resolve("data"));
    Files.createSymbolicLink(data.resolve("outside"), directory);
    String exec = "--exec=sleep 600";
    assertThat(init(data, exec)).isEqualTo(5);
    assertThat(output.toString()).contains("outside: ");
    assertThat(init(data, exec, "--force")).isZero();
    JoinToken token = printedToken();
    NodeConfig config = NodeConfigLoader.load(InstalledNode.options(state("a")), Map.of());
    try (RunningNode node = Node.start(config, progress -> {})) {
      node.control().awaitReady(Duration.ofSeconds(60));
      assertThat(join("b", token.reveal(), data.toString(), exec)).as("%s", output).isZero();
      assertThat(output.toString()).contains("warning: outside: ");
      assertThat(init(data, exec)).isZero();
      assertThat(output.toString()).contains("warning: outside: ");
    }
  }

  @Test
  void init_createsNothing_whenItRefuses() throws IOException {
    Path file =
        database("CREATE TABLE hidden(rowid, _rowid_, oid); CREATE TABLE t(k TEXT PRIMARY KEY)");
    assertThat(init(file)).isEqualTo(5);
    assertThat(init(file, "--writers=some")).isEqualTo(2);
    assertThat(init(directory, "--exec=true")).isEqualTo(2);
    assertThat(output.toString()).contains("its private key would be replicated");
    assertThat(state("a").path()).doesNotExist();
    assertThat(init(file, "--exclude=hidden", "--exec=true")).as("%s", output).isZero();
    assertThat(InstalledNode.options(state("a"))).containsEntry("writers", "primary");
  }

  @Test
  void recover_findsTheInstalledNode_andItsRaftDirectory() throws Exception {
    assertThat(
            init(
                database("CREATE TABLE t(k TEXT PRIMARY KEY)"),
                "--raft-path=" + directory.resolve("logs")))
        .isZero();
    NodeConfig config = NodeConfigLoader.load(InstalledNode.options(state("a")), Map.of());
    try (RunningNode node = Node.start(config, progress -> {})) {
      node.control().awaitReady(Duration.ofSeconds(60));
    }

    assertThat(marmot("a", "recover", "--force-new-cluster")).as("%s", output).isZero();
    assertThat(output.toString()).contains("n1 of cluster", "Nothing was changed");
  }

  @Test
  void start_renewsAnExpiredCertificate() throws Exception {
    assertThat(init(database("CREATE TABLE t(k TEXT PRIMARY KEY)"))).isZero();
    assertThat(state("a").certificates().renew("node-1", Duration.ofMinutes(-1)))
        .isBefore(Instant.now());
    NodeConfig config =
        NodeConfigLoader.load(Restart.prepare(InstalledNode.options(state("a"))), Map.of());
    assertThat(config.certificates().get("tls-cert"))
        .isAfter(Instant.now().plus(Duration.ofDays(364)));
  }

  @Test
  void secondInit_refusesTheOldLogs_andFoundsAnotherCluster() throws Exception {
    Path file = database("CREATE TABLE t(k TEXT PRIMARY KEY)");
    assertThat(init(file)).isZero();
    NodeConfig first = NodeConfigLoader.load(InstalledNode.options(state("a")), Map.of());
    NodeIdentity identity = Identities.of(first);
    try (NodeDirectory logs = NodeDirectory.open(first.raft().directory())) {
      logs.identity(identity);
    }
    KeyedCertificate authority = state("a").authority();
    assertThat(state("a").authority()).as("parsed once").isSameAs(authority);
    Files.move(state("a").path(), directory.resolve("old state"));
    assertThat(init(file)).isEqualTo(2);
    assertThat(output.toString()).contains("belongs to an earlier node");

    Files.move(first.raft().directory(), directory.resolve("old logs"));
    assertThat(init(file)).isZero();
    assertThat(state("a").authority().certificate()).isNotEqualTo(authority.certificate());
    assertThat(
            Identities.of(NodeConfigLoader.load(InstalledNode.options(state("a")), Map.of()))
                .getCluster())
        .isNotEqualTo(identity.getCluster());
  }

  @Test
  void firstServer_joinsTheOthers_unlessItWasRecoveredWithoutThem() throws Exception {
    assertThat(init(database("CREATE TABLE t(k TEXT PRIMARY KEY)"))).isZero();
    Map<String, String> options = InstalledNode.options(state("a"));
    state("a").saveServers(List.of(ports.raft(2).toString()));
    assertThat(Restart.prepare(options)).containsEntry("join", ports.raft(2).toString());

    NodeConfig config = NodeConfigLoader.load(options, Map.of());
    try (NodeDirectory logs = NodeDirectory.open(config.raft().directory())) {
      logs.identity(
          Identities.alone(
              Identities.of(config), "recovered", Identities.address(config.member())));
    }
    assertThat(Restart.prepare(options)).doesNotContainKey("join");
  }

  @Test
  void runningNode_admitsOnlyItsValidTokens() throws Exception {
    assertThat(init(database("CREATE TABLE t(k TEXT PRIMARY KEY)"), "--exclude=cache_*")).isZero();
    JoinToken token = printedToken();
    NodeConfig config = NodeConfigLoader.load(InstalledNode.options(state("a")), Map.of());
    try (RunningNode node = Node.start(config, progress -> {});
        PaneServer pane = PaneServer.open("n1", config.pane(), node.control())) {
      node.control().awaitReady(Duration.ofSeconds(60));
      assertAdmits(token);
      Map<String, String> files = FileStates.of(state("a").path());
      assertThat(marmot("a", "token", "list", "--pane=localhost:" + pane.port()))
          .as("%s", output)
          .isZero();
      assertThat(output.toString()).contains(token.id()).doesNotContain(token.secret());
      assertThat(FileStates.of(state("a").path())).isEqualTo(files);
      assertThat(marmot("b", "token", "create", "--pane=localhost:" + pane.port())).isEqualTo(1);

      assertRefuses(
          new JoinToken(token.id(), token.expires(), token.secret(), "0".repeat(64)),
          "the token was not sent");
      assertRefuses(JoinToken.create(state("a").authority(), Instant.now()), "expired at");
      assertThat(marmot("a", "token", "revoke", token.id())).isZero();
      assertRefuses(token, "was revoked");
      JoinToken wrong = new JoinToken(token.id(), token.expires(), "1".repeat(32), token.pin());
      assertRefuses(wrong, "the token is wrong");
      assertThat(
              IntStream.range(0, 30)
                  .anyMatch(
                      attempt ->
                          join("d", wrong.reveal()) == 1
                              && output.toString().contains("too many attempts")))
          .isTrue();
    }
  }

  @Test
  void witnessToken_yieldsNoKey_andARotationLocksFormerCertificatesOut() throws Exception {
    assertThat(init(database("CREATE TABLE t(k TEXT PRIMARY KEY)"))).isZero();
    JoinToken first = printedToken();
    String path = "--db-path=" + directory.resolve("data/app.db");
    NodeConfig config = NodeConfigLoader.load(InstalledNode.options(state("a")), Map.of());
    RunningNode node = Node.start(config, progress -> {});
    PaneServer pane = PaneServer.open("n1", config.pane(), node.control());
    try (node;
        pane) {
      node.control().awaitReady(Duration.ofSeconds(60));
      assertThat(marmot("a", "token", "create", "--witness")).isZero();
      String limited = printedToken().reveal();
      assertThat(join("b", limited, path)).isOne();
      assertThat(output.toString()).contains("admits only a witness");
      assertThat(join("b", limited, "--witness")).as("%s", output).isZero();
      assertThat(state("b").authorityKey()).doesNotExist();
      for (String method :
          List.of(
              "snapshot", "maintenance", "configure", "propose", "join-registry", "a-later-call")) {
        assertThat(ask("b", method)).contains("does not allow " + method);
      }
      assertThat(join("c", first.reveal(), path)).isZero();
      assertThat(askForSnapshot("c")).isEqualTo("answered");

      assertThat(marmot("a", "certs", "rotate")).as("%s", output).isZero();

      Files.writeString(
          state("c").certificates().authority(),
          Files.readString(state("a").certificates().authority()),
          StandardOpenOption.APPEND);
      assertThat(askForSnapshot("c")).isNotEqualTo("answered");
      assertRefuses(first, "the token was not sent");
      assertThat(marmot("a", "token", "create")).isZero();
      assertThat(join("e", printedToken().reveal(), path)).as("%s", output).isZero();
      assertThat(askForSnapshot("e")).isEqualTo("answered");
    }
  }

  private String askForSnapshot(String server) {
    return ask(server, "snapshot");
  }

  private String ask(String server, String method) {
    NodeConfig config = NodeConfigLoader.load(InstalledNode.options(state(server)), Map.of());
    try (PeerClient client =
        new PeerClient(
            config.self(), config.security().trust(), ports.raft(1).host(), ports.raft(1).port())) {
      return client
          .call(method, ByteString.EMPTY, Duration.ofSeconds(30))
          .handle((reply, failure) -> failure == null ? "answered" : Failures.reason(failure))
          .toCompletableFuture()
          .join();
    }
  }

  @Test
  void witnessWhoseCertificateHasExpired_waitsForAServer_evenWithoutAQuorum() throws Exception {
    assertThat(init(database("CREATE TABLE t(k TEXT PRIMARY KEY)"))).isZero();
    NodeConfig server = NodeConfigLoader.load(InstalledNode.options(state("a")), Map.of());
    try (RunningNode node = Node.start(server, progress -> {})) {
      node.control().awaitReady(Duration.ofSeconds(60));
      assertThat(join("b", printedToken().reveal(), "--witness")).isZero();
      try (RunningNode witness =
          Node.start(
              NodeConfigLoader.load(InstalledNode.options(state("b")), Map.of()), progress -> {})) {
        witness.control().awaitReady(Duration.ofSeconds(60));
      }
    }
    Path file = state("b").certificate(new NodeId(2));
    Files.writeString(
        file,
        state("a")
            .certificates()
            .renewed(
                Authorities.certificates(Files.readString(file)).get(0), Duration.ofMinutes(-1)));
    FutureTask<Map<String, String>> start =
        new FutureTask<>(() -> Restart.prepare(InstalledNode.options(state("b"))));
    JobThread.daemon("witness", start).start();
    RunningNode running = Node.start(server, progress -> {});
    try (running) {
      assertThat(
              NodeConfigLoader.load(start.get(60, TimeUnit.SECONDS), Map.of())
                  .certificates()
                  .get("tls-cert"))
          .isAfter(Instant.now());
    }
  }

  private void assertAdmits(JoinToken token) throws IOException {
    assertThat(join("b", token.reveal())).isEqualTo(2);
    assertThat(output.toString()).contains("without --db-path");
    String path = "--db-path=" + directory.resolve("data/app.db");
    Path own = Files.createFile(directory.resolve("own.db"));
    assertThat(marmot("b", "sql", own.toString(), "CREATE TABLE t AS SELECT 1")).isZero();
    assertThat(join("b", token.reveal(), own.toString())).as("%s", output).isZero();
    assertThat(output.toString()).contains("Joining replaces it", "the cluster is empty");
    Files.delete(state("b").config());
    assertThat(join("c", token.reveal(), path, "--witness")).as("%s", output).isZero();
    assertThat(join("b", token.reveal(), path)).as("%s", output).isZero();
    assertThat(InstalledNode.options(state("b")))
        .containsEntry("node-id", "2")
        .containsEntry("exclude", "cache_*");
    assertThat(InstalledNode.options(state("c")))
        .containsEntry("node-id", "3")
        .doesNotContainKey("db-path");
    assertThat(state("b").authorityKey()).hasSameBinaryContentAs(state("a").authorityKey());
    assertThat(state("c").authorityKey()).doesNotExist();
  }

  private void assertRefuses(JoinToken token, String reason) {
    assertThat(join("d", token.reveal(), "--witness")).as("%s", output).isEqualTo(1);
    assertThat(output.toString()).contains(reason).doesNotContain(token.secret());
    assertThat(state("d").path()).doesNotExist();
  }

  @Test
  void unit_runsAsTheUser_withEscapedPaths() throws IOException {
    StateDirectory state = new StateDirectory(Path.of("/srv/100% \"a\""));
    Map<String, String> options =
        Map.of("exec-grace", "1m", "proxy", "0.0.0.0:80", "db-path", "/usr/local/shop/app.db");
    assertThat(
            new SystemdUnit(
                    Path.of("/opt/my marmot"),
                    state,
                    Optional.of("shop"),
                    directory,
                    Map.of(),
                    Path.of("/etc/marmot/marmot.env"))
                .text(options))
        .contains(
            "\nUser=shop\n",
            "ExecStart=\"/opt/my marmot\" run\n",
            "ExecStopPost=\"-/opt/my marmot\" service stopped\n",
            "EnvironmentFile=-/etc/marmot/marmot.env\n",
            "=/srv/100%% \\\"a\\\"\"\n",
            "\nAmbientCapabilities=",
            "ReadWritePaths=\"/usr/local/shop\"",
            "KillMode=mixed")
        .doesNotContain("Group=marmot", "MARMOT_CONFIG");
    assertThat(
            new SystemdUnit(
                    Path.of("/m"),
                    state,
                    Optional.empty(),
                    directory,
                    Map.of(),
                    Path.of("/etc/marmot/marmot.env"))
                .text(options))
        .contains("WantedBy=default.target", "TimeoutStopSec=85", "KillMode=mixed")
        .doesNotContain("User=", "Capabilit");
  }

  @Test
  void unit_waitsForItsMounts_andHasASandboxOnlyWithoutAnApplication() throws IOException {
    SystemdUnit unit =
        new SystemdUnit(
            Path.of("/m"),
            new StateDirectory(directory),
            Optional.of("shop"),
            directory,
            Map.of(),
            Path.of("/etc/marmot/marmot.env"));
    assertThat(unit.text(Map.of("exec", "nginx", "data-dir", "/mnt/my shop")))
        .containsSubsequence(
            "\nRequiresMountsFor=\"/mnt/my shop\"\n", "[Service]", "WantedBy=multi-user.target")
        .doesNotContain("Capabilit", "NoNewPrivileges", "Protect", "Private", "Restrict");
    assertThat(unit.text(Map.of("db-path", "/mnt/a.db")))
        .contains("RequiresMountsFor=\"/mnt\"", "\nNoNewPrivileges=yes");
  }

  @Test
  void secrets_goIntoAPrivateFile_thatKeepsItsOtherLines() throws IOException {
    Path file =
        Files.writeString(directory.resolve("wiki.env"), "OWN=1\nMARMOT_STORE_PASSWORD=old\n");
    Map<String, String> variables =
        Map.of("MARMOT_STORE_PASSWORD", "a\"$b\\", "AWS_PROFILE", "p", "MARMOT_TOKEN", "t");
    var secrets = ServiceSecrets.select(variables, Map.of("snapshot-store", "s3://b/p"));

    assertThat(new ServiceSecrets(file).add(secrets)).isTrue();
    assertThat(new ServiceSecrets(file).add(secrets)).isFalse();

    assertThat(file)
        .hasContent("OWN=1\nMARMOT_STORE_PASSWORD=\"a\\\"\\$b\\\\\"\nAWS_PROFILE=\"p\"");
    assertThat(Files.getPosixFilePermissions(file)).hasSize(2);
    assertThat(ServiceSecrets.select(variables, Map.of()))
        .containsOnlyKeys("MARMOT_STORE_PASSWORD");
  }

  @Test
  void download_showsABar() {
    assertThat(
            StartProgress.line(
                StatusReply.newBuilder()
                    .addWarnings("this node is starting: downloading: 20 of 80 MiB")
                    .build()))
        .startsWith("[###### ")
        .endsWith("25 % downloading: 20 of 80 MiB");
  }

  @Test
  void helpOfRun_groupsEveryOption() {
    assertThat(marmot("a", "run", "--help")).isZero();
    String help = output.toString();
    assertThat(help.substring(0, help.indexOf("Examples:"))).contains(OptionGroups.COMMON);
    assertThat(
            Pattern.compile("--[a-z-]+")
                .matcher(help.substring(help.indexOf("Other options:")))
                .results()
                .map(found -> found.group()))
        .containsExactly("--help", "--version");
  }
}
