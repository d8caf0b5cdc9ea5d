package dev.marmot.node.bench;

import dev.marmot.node.config.LocalPorts;
import dev.marmot.sqlite.sample.LoadRows;
import dev.marmot.sqlite.sample.LoadTable;
import io.vertx.core.json.JsonArray;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.io.Writer;
import java.net.HttpURLConnection;
import java.net.URI;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * An rqlite cluster on loopback with default options. Rows are written through its HTTP API and, as
 * with Marmot, read from each node's file. Started by one thread; may be closed by another.
 */
final class Rqlite implements Contender, AutoCloseable {
  private static final String READY = "/readyz?sync";
  private static final String ERROR = "\"error\"";
  private static final Duration READY_WITHIN = Duration.ofSeconds(60);
  private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

  private final Path program;
  private final Path directory;
  private final BenchOptions options;
  private final LocalPorts ports;
  private final Map<Integer, Process> nodes = new ConcurrentHashMap<>();

  Rqlite(Path program, Path directory, BenchOptions options) throws IOException {
    this.program = program;
    this.directory = directory;
    this.options = options;
    this.ports = LocalPorts.choose(options.nodes());
  }

  /** Starts all nodes, and returns when they have the tables. Node 1 is the leader. */
  void start() throws IOException {
    Files.createDirectories(directory);
    for (int node = 1; node <= options.nodes(); node++) {
      launch(node);
      await(node, READY);
    }
    JsonArray statements = new JsonArray();
    LoadTable.schema(options.tables(), options.databaseRows()).forEach(statements::add);
    execute(1, statements);
    String table =
        URLEncoder.encode("SELECT 1 FROM " + LoadRows.NAME + "0 LIMIT 1", StandardCharsets.UTF_8);
    for (int node = 1; node <= options.nodes(); node++) {
      await(node, "/db/query?level=none&q=" + table);
    }
  }

  private void launch(int node) throws IOException {
    List<String> command =
        new ArrayList<>(
            List.of(
                program.toString(),
                "-node-id=" + node,
                "-http-addr=" + http(node),
                "-raft-addr=" + ports.raft(node)));
    if (node > 1) {
      command.add("-join=" + ports.raft(1));
    }
    command.add(directory.resolve("n" + node).toString());
    nodes.put(
        node,
        new ProcessBuilder(command)
            .redirectErrorStream(true)
            .redirectOutput(ProcessBuilder.Redirect.appendTo(log(node).toFile()))
            .start());
  }

  private String http(int node) {
    return "127.0.0.1:" + ports.pane(node).port();
  }

  private Path log(int node) {
    return directory.resolve("n" + node + ".log");
  }

  private Process process(int node) {
    return Objects.requireNonNull(nodes.get(node));
  }

  private HttpURLConnection connect(int node, String path) throws IOException {
    HttpURLConnection connection =
        (HttpURLConnection)
            URI.create("http://" + http(node) + path)
                .toURL()
                .openConnection(java.net.Proxy.NO_PROXY);
    connection.setReadTimeout((int) READY_WITHIN.toMillis());
    return connection;
  }

  /** Until a request succeeds. */
  private void await(int node, String path) throws IOException {
    long begin = System.nanoTime();
    IOException last = null;
    while (process(node).isAlive() && System.nanoTime() - begin < READY_WITHIN.toNanos()) {
      try (InputStream answer = connect(node, path).getInputStream()) {
        if (!new String(answer.readAllBytes(), StandardCharsets.UTF_8).contains(ERROR)) {
          return;
        }
      } catch (IOException e) {
        last = e;
      }
      LockSupport.parkNanos(POLL_NANOS);
    }
    throw new IllegalStateException(
        "cannot measure rqlite: node %d is not ready; check that %s is rqlited, and keep its log with --dir"
            .formatted(node, program),
        last);
  }

  private void execute(int node, JsonArray statements) {
    try {
      HttpURLConnection request = connect(node, "/db/execute?transaction");
      request.setDoOutput(true);
      request.setRequestProperty("Content-Type", "application/json");
      try (OutputStream body = request.getOutputStream()) {
        body.write(statements.toBuffer().getBytes());
      }
      try (InputStream body = request.getInputStream()) {
        String answer = new String(body.readAllBytes(), StandardCharsets.UTF_8);
        if (answer.contains(ERROR)) {
          throw new IllegalStateException("cannot measure rqlite: it answers " + answer);
        }
      }
    } catch (IOException e) {
      throw new UncheckedIOException(
          "cannot write to node " + node + " of rqlite: " + e.getMessage(), e);
    }
  }

  @Override
  public Writer writer(int node) {
    LoadRows rows = new LoadRows(options.tables(), options.rowBytes());
    return new Writer() {
      @Override
      public void insert(long first, int count) {
        JsonArray statements = new JsonArray();
        for (long number = first; number < first + count; number++) {
          statements.add(
              JsonArray.of(
                  LoadRows.insert(rows.table(number, first + count - 1)),
                  LoadRows.key(node, number),
                  number,
                  rows.text()));
        }
        execute(node, statements);
      }

      @Override
      public void close() {}
    };
  }

  @Override
  public LoadTable reader(int node) {
    return LoadTable.open(directory.resolve("n" + node).resolve("db.sqlite"), options.rowBytes());
  }

  @Override
  public long pid(int node) {
    return process(node).pid();
  }

  @Override
  public Duration restart(int node) throws IOException, InterruptedException {
    process(node).destroyForcibly().waitFor();
    long begin = System.nanoTime();
    launch(node);
    await(node, READY);
    return Duration.ofNanos(System.nanoTime() - begin);
  }

  @Override
  public void close() {
    nodes.values().forEach(process -> process.destroyForcibly().onExit().join());
  }
}
