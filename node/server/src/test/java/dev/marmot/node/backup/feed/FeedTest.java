package dev.marmot.node.backup.feed;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import dev.marmot.node.Node;
import dev.marmot.node.RunningNode;
import dev.marmot.node.backup.store.Archive;
import dev.marmot.node.backup.store.ObjectStore;
import dev.marmot.node.backup.store.Packing;
import dev.marmot.node.backup.store.RestorePoint;
import dev.marmot.node.backup.store.Retrieval;
import dev.marmot.node.backup.store.StoredFile.Sort;
import dev.marmot.node.config.Address;
import dev.marmot.node.config.AuthKey;
import dev.marmot.node.config.LocalPorts;
import dev.marmot.node.config.NodeConfig;
import dev.marmot.node.config.NodeConfigLoader;
import dev.marmot.node.control.api.PaneClient;
import dev.marmot.node.control.api.PaneServer;
import dev.marmot.proto.v1.AddSinkRequest;
import dev.marmot.proto.v1.ChangesRequest;
import dev.marmot.proto.v1.ControlGrpc;
import dev.marmot.proto.v1.PositionRequest;
import dev.marmot.proto.v1.ReplaySinkRequest;
import dev.marmot.proto.v1.SaveSnapshotRequest;
import dev.marmot.proto.v1.SinkStatus;
import dev.marmot.proto.v1.SinksReply;
import dev.marmot.proto.v1.SinksRequest;
import dev.marmot.sqlite.file.db.Statements;
import io.vertx.core.json.JsonObject;
import io.vertx.json.schema.Draft;
import io.vertx.json.schema.JsonSchema;
import io.vertx.json.schema.JsonSchemaOptions;
import io.vertx.json.schema.Validator;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * The feed of one real node. Clusters, kills and the servers of others: scripts/check feed and
 * scripts/check stores.
 */
@Timeout(300)
@Tag("ci")
final class FeedTest {
  private static final Duration SOON = Duration.ofSeconds(60);
  @TempDir static Path directory;
  private static RunningNode node;
  private static PaneServer pane;
  private static Validator schema;

  @BeforeAll
  static void start() throws Exception {
    schema =
        Validator.create(
            JsonSchema.of(
                new JsonObject(Files.readString(Path.of("../docs/reference/feed.schema.json")))),
            new JsonSchemaOptions().setDraft(Draft.DRAFT202012).setBaseUri("app://marmot"));
    execute(
        "CREATE TABLE odd(id INTEGER PRIMARY KEY, v); CREATE TABLE seat(id INTEGER PRIMARY KEY, place UNIQUE);"
            + "CREATE TABLE person(id INTEGER PRIMARY KEY, mail, password); CREATE TABLE line(v);"
            + "CREATE TABLE old(id INTEGER PRIMARY KEY, a);"
            + "CREATE TABLE doc(id INTEGER PRIMARY KEY, body); CREATE VIRTUAL TABLE found USING fts5(body);"
            + "CREATE TRIGGER i AFTER INSERT ON doc BEGIN INSERT INTO found(rowid,body) VALUES(new.id,new.body); END;"
            + "CREATE TRIGGER d AFTER DELETE ON doc BEGIN DELETE FROM found WHERE rowid=old.id; END;"
            + "INSERT INTO person VALUES(1,'ann@example.org','x')");
    NodeConfig config =
        NodeConfigLoader.load(
            Map.of(
                "node-id",
                "1",
                "db-path",
                directory + "/app.db",
                "shards",
                "1",
                "bootstrap",
                LocalPorts.choose(1).bootstrap(1),
                "feed-max-size",
                "256KiB",
                "snapshot-store",
                directory + "/store",
                "snapshot-ship-every",
                "20ms"),
            Map.of("MARMOT_SINK_PEOPLE_HASH_KEY", "key"));
    node = Node.start(config, progress -> {});
    pane =
        PaneServer.open(
            "n1",
            new NodeConfig.PaneConfig(new Address("127.0.0.1", 0), config.pane().authKey()),
            node.control());
    node.control().awaitReady(SOON);
    stored(position());
  }

  @AfterAll
  static void stop() {
    pane.close();
    node.close();
  }

  private static void execute(String sql) throws SQLException {
    try (Connection db =
            DriverManager.getConnection("jdbc:sqlite:" + directory + "/app.db?busy_timeout=30000");
        Statement statement = db.createStatement()) {
      statement.executeUpdate("BEGIN IMMEDIATE;" + sql + ";COMMIT");
    }
  }

  private static long position() {
    return node.control()
        .answer(ControlGrpc.getPositionMethod(), PositionRequest.getDefaultInstance())
        .getPosition();
  }

  @CanIgnoreReturnValue
  private static long write(String sql) throws SQLException {
    execute(sql);
    return position();
  }

  private static SinksReply status() {
    return node.control().answer(ControlGrpc.getSinksMethod(), SinksRequest.getDefaultInstance());
  }

  private static SinkStatus sink(String name) {
    return status().getSinksList().stream()
        .filter(sink -> sink.getName().equals(name))
        .findFirst()
        .orElseThrow();
  }

  private static void stored(long position) {
    await().atMost(SOON).until(() -> sink(Archivist.NAME).getPosition() >= position);
  }

  /** The first transaction, through gRPC; each event fits the published schema. */
  private static List<String> transaction(ChangesRequest.Builder request) {
    List<String> events = new ArrayList<>();
    try (PaneClient client =
        PaneClient.open(new Address("127.0.0.1", pane.port()), AuthKey.of(""))) {
      client.watch(
          request.build(),
          more -> {
            events.addAll(more);
            return more.stream().noneMatch(event -> event.contains("\"END\""));
          });
    }
    assertThat(events).allMatch(event -> schema.validate(new JsonObject(event)).getValid());
    return events;
  }

  private static ChangesRequest.Builder from(Object place) {
    return ChangesRequest.newBuilder().setFrom(place.toString());
  }

  private static List<String> eventsOf(String sql) throws SQLException {
    long before = position();
    write(sql);
    return transaction(from(before)).stream()
        .map(event -> event.replaceAll("^.*?,|,\"ts_ms.*", "").replace('"', '\''))
        .toList();
  }

  @Test
  void values_keepStorageClassAndBits() throws Exception {
    assertThat(
            eventsOf(
                "INSERT INTO odd(v) VALUES(9007199254740991),(-9007199254740992),(1.0),(-0.0),(-9e999),(x'00ff'),"
                    + "(CAST(x'c328' AS TEXT)),('a'||char(10)),(NULL)"))
        .filteredOn(event -> event.startsWith("'op':'c'"))
        .map(event -> event.replaceAll(".*'v':|}$", ""))
        .containsExactly(
            "9007199254740991",
            "{'integer':'-9007199254740992'}",
            "1.0",
            "-0.0",
            "{'real':'-Infinity'}",
            "{'blob':'AP8='}",
            "{'text':'wyg='}",
            "'a\\n'",
            "null");
    assertThat(schema.validate(JsonObject.of("id", "1:0", "status", "BEGIN")).getValid()).isFalse();
  }

  @Test
  void transaction_isWhole_withWhatWasBefore() throws Exception {
    write("INSERT INTO seat VALUES(1,'a'),(2,'b'),(3,'c'),(4,'d')");
    assertThat(
            eventsOf(
                "UPDATE seat SET place=NULL WHERE id=1; UPDATE seat SET place='a' WHERE id=2;"
                    + "UPDATE seat SET place='b' WHERE id=1; DELETE FROM seat WHERE id=3;"
                    + "UPDATE seat SET place=place WHERE id=4"))
        .startsWith(
            "'status':'BEGIN'",
            "'op':'d','key':{'id':3},'before':{'id':3,'place':'c'},'after':null")
        .contains(
            "'op':'u','key':{'id':1},'before':{'id':1,'place':'a'},'after':{'id':1,'place':'b'}")
        .endsWith("'status':'END','event_count':3");
  }

  @Test
  void schemaChange_comesWithItsRows_andSaysWhatWasRenamed() throws Exception {
    List<String> events =
        eventsOf(
            "ALTER TABLE old RENAME TO new; ALTER TABLE new RENAME a TO b; INSERT INTO new VALUES(1,2)");
    assertThat(events.get(1))
        .contains("'type':'ALTER','table':'new','previous':'old'", "'name':'b','previous':'a'");
    assertThat(events.get(2)).endsWith("'after':{'id':1,'b':2}");

    // A copy that has forgotten which table this is waits for ever for the row that is pending.
    execute("INSERT INTO new VALUES(2,3)");
    assertThat(
            node.control()
                .call(
                    ControlGrpc.getSaveSnapshotMethod(),
                    SaveSnapshotRequest.newBuilder().setFile(directory + "/saved.db").build()))
        .succeedsWithin(SOON);
  }

  @Test
  void snapshot_isFiltered_andMayBeCloudEvents() {
    assertThat(
            transaction(
                from("snapshot")
                    .setTables("pers*")
                    .setOmit("*.password")
                    .setOperations("delete")
                    .setFormat("cloudevents")))
        .hasSize(3)
        .element(1)
        .asString()
        .contains("\"subject\":\"person\"", "\"op\":\"r\"", "ann@example.org")
        .doesNotContain("password");
  }

  @Test
  void browser_goesOnWhereItWas_butNotInAnotherHistory() throws Exception {
    long seen = write("INSERT INTO line VALUES('seen')");
    long next = write("INSERT INTO line VALUES('next')");
    try (Stream<String> lines = listen(seen + "@" + status().getHistory()).body()) {
      assertThat(String.join("\n", lines.limit(10).toList()))
          .contains("{\"v\":\"next\"}", "\"key\":{\"rowid\":", "\nid: " + next + "@")
          .doesNotContain("seen");
    }
    assertThat(listen(seen + "@other").statusCode()).isEqualTo(410);
    assertThat(listen("yesterday").statusCode()).isEqualTo(400);
  }

  @Test
  void browser_learnsItsPlace_beforeAnyEvent_butNotBeforeASnapshotEnds() throws Exception {
    long before = write("INSERT INTO line VALUES('before')");
    await().atMost(SOON).until(() -> status().getNewest() >= before);
    String id;
    try (Stream<String> lines = listen("from=now&tables=line", "").body()) {
      id = lines.findFirst().orElseThrow();
    }
    assertThat(id).matches("id: [0-9]+@" + status().getHistory());
    write("INSERT INTO line VALUES('meanwhile')");
    try (Stream<String> lines = listen("from=now&tables=line", id.substring(4)).body()) {
      assertThat(lines.filter(line -> line.contains("\"op\"")).findFirst().orElseThrow())
          .contains("meanwhile");
    }
    try (Stream<String> lines = listen("").body()) {
      assertThat(lines.findFirst().orElseThrow()).startsWith("data: ");
    }
  }

  @Test
  void cloudEvents_ofDifferentFilters_haveDifferentSources() throws Exception {
    long before = position();
    write("INSERT INTO line VALUES('a'); INSERT INTO seat VALUES(90,'z')");
    Function<ChangesRequest.Builder, String> source =
        request ->
            new JsonObject(transaction(request.setFormat("cloudevents")).get(1))
                .getString("source");
    assertThat(
            Stream.of(
                    from(before),
                    from(before).setTables("*").setOperations("schema,delete,update,insert"))
                .map(source))
        .containsOnly("/marmot/marmot/" + status().getHistory());
    assertThat(
            Stream.of(
                    from(before),
                    from(before).setTables("line"),
                    from(before).setTables("seat"),
                    from(before).setOmit("line.v"),
                    from(before).setOperations("insert"))
                .map(source))
        .doesNotHaveDuplicates();
    assertThat(source.apply(from(before).setTables("line,seat")))
        .isEqualTo(source.apply(from(before).setTables("SEAT, line")));
  }

  private static HttpResponse<Stream<String>> listen(String last) throws Exception {
    return listen("from=snapshot", last);
  }

  private static HttpResponse<Stream<String>> listen(String query, String last) throws Exception {
    return HttpClient.newHttpClient()
        .send(
            HttpRequest.newBuilder(
                    URI.create("http://127.0.0.1:" + pane.port() + "/api/v1/changes?" + query))
                .version(HttpClient.Version.HTTP_1_1)
                .header("Accept", "text/event-stream")
                .header("Last-Event-ID", last)
                .build(),
            HttpResponse.BodyHandlers.ofLines());
  }

  @Test
  void sinkThatIsAway_holdsNothingBack_andIsToldToBeginAgain() throws Exception {
    QueueSinks.AWAY.set(true);
    long first = position();
    node.control()
        .answer(
            ControlGrpc.getAddSinkMethod(),
            AddSinkRequest.newBuilder()
                .setSink("people queue:all from=now tables=person hash=person.mail")
                .build());
    await().atMost(SOON).until(() -> sink("people").getError().equals("it is away"));
    write("UPDATE person SET password='y'");
    for (int i = 0; i < 3; i++) {
      stored(write("INSERT INTO line VALUES(randomblob(100000))"));
    }
    await()
        .atMost(SOON)
        .until(
            () -> sink("people").getError().contains("marmot feed replay people --from snapshot"));
    assertThat(status().getBytes()).isLessThan(256 << 10);
    assertThatThrownBy(() -> transaction(from(first)))
        .hasMessageContaining("start again from a snapshot");

    QueueSinks.AWAY.set(false);
    node.control()
        .answer(
            ControlGrpc.getReplaySinkMethod(),
            ReplaySinkRequest.newBuilder().setName("people").setFrom("snapshot").build());
    await().atMost(SOON).until(() -> QueueSinks.EVENTS.size() == 4);
    assertThat(QueueSinks.EVENTS.toString())
        .contains("5a4f36ffabc9a58129802d45c8d9fbf4e051c142c935ab6416dfd63e19778361")
        .doesNotContain("ann@");
  }

  @Test
  void restore_findsEachPosition_andRefusesWhatIsDamagedOrMissing() throws Exception {
    long first = write("INSERT INTO doc VALUES(1,'green tea')");
    stored(first);
    long second = write("INSERT INTO doc VALUES(2,'black tea')");
    stored(second);
    stored(write("DELETE FROM doc WHERE id=1"));
    Archive archive = new Archive(ObjectStore.at(directory + "/store", Map.of()), Packing.PLAIN);
    assertThat(teas(archive, Optional.of(second))).isEqualTo("green tea,black tea");
    assertThat(teas(archive, Optional.empty())).isEqualTo("black tea");
    assertThatThrownBy(() -> teas(archive, Optional.of(1_000_000L)))
        .hasMessageContaining("are not in it");

    Path changes =
        directory
            .resolve("store")
            .resolve(
                archive.holdings().sizes().keySet().stream()
                    .filter(file -> file.sort() == Sort.CHANGES && file.number() == second)
                    .findFirst()
                    .orElseThrow()
                    .name());
    byte[] bytes = Files.readAllBytes(changes);
    bytes[bytes.length - 1] ^= 1;
    Files.write(changes, bytes);
    assertThatThrownBy(() -> teas(archive, Optional.of(second)))
        .hasMessageContaining("cannot be used");
    Files.delete(changes);
    assertThatThrownBy(() -> teas(archive, Optional.empty()))
        .hasMessageContaining("--at-position " + first);
    assertThat(directory).isDirectoryNotContaining("glob:**restore*");
    assertThat(teas(archive, Optional.of(first))).isEqualTo("green tea");
  }

  private static String teas(Archive archive, Optional<Long> position) throws Exception {
    Path file = directory.resolve("restored.db");
    new Retrieval(archive, progress -> {})
        .restore(new RestorePoint(Optional.empty(), Optional.empty(), position), file);
    try (Connection db = DriverManager.getConnection("jdbc:sqlite:" + file)) {
      assertThat(
              Statements.number(
                  db, "SELECT count(*) FROM sqlite_schema WHERE name GLOB '__marmot*'"))
          .isZero();
      return Statements.text(db, "SELECT group_concat(body) FROM found('tea')").orElse("");
    } finally {
      Files.delete(file);
    }
  }
}
