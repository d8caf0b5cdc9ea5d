package dev.marmot.node.release;

import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;

/** Node processes of the probed release. */
final class ProbeCluster implements AutoCloseable {
  static final String KEY = "probe-key-probe-key-probe-key";
  static final Map<String, String> VARIABLES = Map.of("AUTH_KEY", KEY);

  private static final Duration PATIENCE = Duration.ofMinutes(2);

  private final HttpClient http =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
  private final Map<Integer, Process> nodes = new HashMap<>();
  private final Set<String> awaited = new HashSet<>();
  private final ProbedProgram program;
  private final Path directory;
  private final List<Integer> ports;

  /** Needs two free ports for each node. */
  ProbeCluster(ProbedProgram program, Path directory, List<Integer> ports) {
    this.program = program;
    this.directory = directory;
    this.ports = ports;
  }

  /** Splits a line into words, and replaces $dir, $paneN and $raftN. */
  List<String> words(String line) {
    for (int id = 1; id <= ports.size() / 2; id++) {
      line = line.replace("$pane" + id, "127.0.0.1:" + ports.get(2 * id - 2));
      line = line.replace("$raft" + id, "127.0.0.1:" + ports.get(2 * id - 1));
    }
    return List.of(line.replace("$dir", directory.toString()).split(" ", -1));
  }

  /** Starts a node, with those groups of options that the release knows; bars separate them. */
  void start(int id, String groups) throws IOException, SQLException {
    StringBuilder all =
        new StringBuilder("run --node-id $id --bind-pane $pane$id --shards 2 --bind $raft$id");
    if (!groups.contains("--witness")) {
      Files.createDirectories(directory.resolve("n" + id));
      sql(id, "CREATE TABLE notes(id INTEGER PRIMARY KEY, body TEXT, stars INTEGER)");
      all.append(" --db-path $dir/n$id/app.db");
    }
    for (String group : groups.split(" \\| ", -1)) {
      if (program.knows(words("run " + group))) {
        all.append(' ').append(group);
      }
    }
    nodes.put(id, program.start(VARIABLES, words(all.toString().replace("$id", "" + id)), log(id)));
  }

  /** Starts a node that {@code marmot init} has set up, and waits for it. */
  void resume(int id) throws Exception {
    List<String> words = words("run --state-dir $dir/state" + id);
    if (program.knows(words)) {
      nodes.put(id, program.start(VARIABLES, words, log(id)));
      awaitAnswer("$pane" + id + "/readyz", "ready");
    }
  }

  Path log(int id) {
    return directory.resolve("n" + id + ".log");
  }

  Process node(int id) {
    return Objects.requireNonNull(nodes.get(id), "the node was not started");
  }

  Connection connect(int id) throws SQLException {
    return DriverManager.getConnection(
        "jdbc:sqlite:" + directory.resolve("n" + id + "/app.db") + "?busy_timeout=30000");
  }

  void sql(int id, String statements) throws SQLException {
    try (Connection connection = connect(id);
        Statement statement = connection.createStatement()) {
      statement.executeUpdate(statements);
    }
  }

  /** Sends a request with the key, unless a header replaces it. */
  <T> HttpResponse<T> send(
      String verb, String target, List<String> header, HttpResponse.BodyHandler<T> body)
      throws IOException, InterruptedException {
    HttpRequest.Builder request =
        HttpRequest.newBuilder(URI.create("http://" + words(target).get(0)))
            .timeout(PATIENCE)
            .method(verb, HttpRequest.BodyPublishers.noBody())
            .header("Authorization", KEY);
    if (!header.isEmpty()) {
      request.setHeader(header.get(0), header.get(1));
    }
    return http.send(request.build(), body);
  }

  /**
   * Asks again while a target that was awaited answers 503. A ready node does so whenever a log
   * changes its leader, and a new cluster balances its leaders seconds after its start.
   */
  HttpResponse<InputStream> probe(String verb, String target, List<String> header)
      throws Exception {
    long deadline = System.nanoTime() + PATIENCE.toNanos();
    while (true) {
      HttpResponse<InputStream> answer =
          send(verb, target, header, HttpResponse.BodyHandlers.ofInputStream());
      if (answer.statusCode() != 503
          || !awaited.contains(target)
          || System.nanoTime() - deadline > 0) {
        return answer;
      }
      try (InputStream body = answer.body()) {
        System.out.println("  503 " + new String(body.readAllBytes(), StandardCharsets.UTF_8));
      }
      TimeUnit.MILLISECONDS.sleep(200);
    }
  }

  /** Waits until the answer to a GET has status 200 and contains a text. */
  void awaitAnswer(String target, String text) throws Exception {
    awaited.add(target);
    await(
        target + " to answer " + text,
        () -> {
          try {
            HttpResponse<String> answer =
                send("GET", target, List.of(), HttpResponse.BodyHandlers.ofString());
            return answer.statusCode() == 200 && answer.body().contains(text);
          } catch (IOException e) {
            if (!node(Integer.parseInt(target.substring(5, 6))).isAlive()) {
              throw new IllegalStateException("the node has exited; see " + directory, e);
            }
            return false; // it does not listen yet
          }
        });
  }

  int awaitExit(int id) throws Exception {
    await("node " + id + " to exit", () -> !node(id).isAlive());
    return node(id).exitValue();
  }

  private void await(String what, Callable<Boolean> condition) throws Exception {
    long deadline = System.nanoTime() + PATIENCE.toNanos();
    while (!condition.call()) {
      if (System.nanoTime() - deadline > 0) {
        throw new IllegalStateException("waited in vain for " + what + "; see " + directory);
      }
      TimeUnit.MILLISECONDS.sleep(200);
    }
  }

  @Override
  public void close() {
    nodes.values().forEach(node -> node.destroyForcibly().onExit().join());
  }
}
