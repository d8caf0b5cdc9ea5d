package dev.marmot.node.embed;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import dev.marmot.node.config.LocalPorts;
import dev.marmot.sqlite.file.db.Statements;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What the primary's proxy acknowledges, in front of an application that runs a request's SQL. */
@Tag("ci")
class AcknowledgedWritesTest {
  private static final Duration SOON = Duration.ofSeconds(60);

  private final List<Marmot> nodes = new ArrayList<>();
  private final LocalPorts ports = LocalPorts.choose(2);
  private final HttpClient client =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
  private final HttpServer application =
      HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);

  @TempDir Path directory;

  AcknowledgedWritesTest() throws IOException {}

  @AfterEach
  void close() {
    nodes.forEach(Marmot::close);
    application.stop(0);
  }

  private Connection connect(int id) throws SQLException {
    return DriverManager.getConnection(
        "jdbc:sqlite:" + directory.resolve(id + ".db") + "?busy_timeout=30000");
  }

  private void run(int id, String script) throws SQLException {
    try (Connection connection = connect(id);
        Statement statement = connection.createStatement()) {
      statement.executeUpdate(script);
    }
  }

  private void serve(HttpExchange exchange) throws IOException {
    try {
      run(1, new String(exchange.getRequestBody().readAllBytes(), StandardCharsets.UTF_8));
      exchange.sendResponseHeaders(200, -1);
    } catch (SQLException e) {
      throw new IOException(e);
    } finally {
      exchange.close();
    }
  }

  private void start() throws SQLException {
    application.createContext("/", this::serve);
    application.start();
    for (int id = 1; id <= 2; id++) {
      run(
          id,
          "CREATE TABLE doc(id INTEGER PRIMARY KEY, body); CREATE TABLE token(id INTEGER PRIMARY KEY, revoked); INSERT INTO token VALUES(1,0),(2,1)");
      Map<String, String> options =
          new HashMap<>(Map.of("shards", "1", "insecure", "true", "writers", "primary"));
      options.put("node-id", String.valueOf(id));
      options.put("db-path", directory.resolve(id + ".db").toString());
      options.put("bootstrap", ports.bootstrap(2));
      options.put("candidate", id == 1 ? "preferred" : "never");
      options.put("proxy", ports.pane(id).toString());
      options.put("proxy-to", "127.0.0.1:" + application.getAddress().getPort());
      nodes.add(Marmot.open(options));
    }
    await().atMost(SOON).until(nodes.get(0)::isPrimary);
  }

  private HttpResponse<String> post(String script) throws IOException, InterruptedException {
    return client.send(
        HttpRequest.newBuilder(URI.create("http://" + ports.pane(1) + "/"))
            .POST(HttpRequest.BodyPublishers.ofString(script))
            .build(),
        HttpResponse.BodyHandlers.ofString());
  }

  @Test
  void responses_waitForLeftOutRows_notForReaders_andNeverCoverARowWithoutKey() throws Exception {
    start();
    try (Connection backup = connect(1);
        Statement statement = backup.createStatement();
        ResultSet reading = statement.executeQuery("SELECT * FROM token")) {
      assertThat(reading.next()).isTrue();
      assertThat(post("CREATE TABLE report(x)").statusCode()).isEqualTo(200);
    }

    HttpResponse<String> rebuilt =
        post(
            "BEGIN; CREATE TABLE fresh(id INTEGER PRIMARY KEY); INSERT INTO fresh SELECT id FROM token WHERE NOT revoked;"
                + " DROP TABLE token; ALTER TABLE fresh RENAME TO token; COMMIT; PRAGMA wal_checkpoint(TRUNCATE)");
    assertThat(rebuilt.statusCode()).isEqualTo(200);
    nodes.get(1).await(rebuilt.headers().firstValueAsLong("Marmot-Position").orElseThrow(), SOON);
    try (Connection standby = connect(2);
        Statement statement = standby.createStatement();
        ResultSet ids = statement.executeQuery("SELECT group_concat(id) FROM token")) {
      assertThat(ids.getString(1)).isEqualTo("1");
    }

    HttpResponse<String> large = post("REPLACE INTO doc VALUES(7, zeroblob(9<<20))");
    assertThat(large.statusCode()).isEqualTo(200);
    nodes.get(1).await(large.headers().firstValueAsLong("Marmot-Position").orElseThrow(), SOON);
    try (Connection standby = connect(2)) {
      assertThat(Statements.number(standby, "SELECT count(*) FROM doc WHERE rowid=7")).isOne();
    }
    assertThat(post("DELETE FROM doc").statusCode()).isEqualTo(200);

    assertThat(post("CREATE TABLE coupon(code TEXT PRIMARY KEY)").statusCode()).isEqualTo(200);
    HttpResponse<String> keyless = post("INSERT INTO coupon VALUES(NULL)");
    assertThat(keyless.statusCode()).isEqualTo(503);
    assertThat(keyless.body()).contains("table coupon", "NULL");
    assertThat(post("INSERT INTO coupon VALUES('a')").statusCode()).isEqualTo(200);
    assertThat(post("UPDATE coupon SET code='b' WHERE code IS NULL").statusCode()).isEqualTo(200);
  }

  @Test
  void writeToATableThatCannotReplicate_isNotAcknowledged() throws Exception {
    start();
    String tables =
        "CREATE VIRTUAL TABLE words USING fts5(body, content=''); CREATE TABLE odd(rowid, oid, _rowid_)";
    var unused = post(tables); // a new index has rows of its own

    for (String write :
        List.of(
            "INSERT INTO odd VALUES(1, 2, 3)",
            "UPDATE odd SET oid=4",
            "DELETE FROM odd",
            "INSERT INTO words(rowid, body) VALUES(1, 'a')")) {
      HttpResponse<String> refused = post(write);
      assertThat(refused.statusCode()).as(write).isEqualTo(503);
      assertThat(refused.body()).contains("table " + (write.contains("odd") ? "odd" : "words"));
      assertThat(post("INSERT INTO doc(body) VALUES('replicates')").statusCode()).isEqualTo(200);
    }
  }
}
