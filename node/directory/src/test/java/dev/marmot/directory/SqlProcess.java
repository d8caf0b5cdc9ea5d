package dev.marmot.directory;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicBoolean;
import org.sqlite.Collation;
import org.sqlite.SQLiteConnection;

/** The application's SQLite, in another process: POSIX locks do not conflict within one. */
final class SqlProcess implements AutoCloseable {
  /** The load writes the number of each commit into one of so many files in turn. */
  static final int UPLOADS = 20;

  private final Process process;
  private final BufferedReader answers;
  private final PrintStream commands;

  SqlProcess(Path temporary) throws IOException {
    process =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-XX:+UseSerialGC",
                "-Dorg.sqlite.tmpdir=" + temporary,
                "-Dlogback.configurationFile=" + System.getProperty("logback.configurationFile"),
                "-cp",
                System.getProperty("java.class.path"),
                Child.class.getName())
            .redirectError(ProcessBuilder.Redirect.INHERIT)
            .start();
    answers = process.inputReader(StandardCharsets.UTF_8);
    commands = new PrintStream(process.getOutputStream(), true, StandardCharsets.UTF_8);
  }

  /** Runs statements on a connection that stays open; returns the first value of the last one. */
  String run(Path database, String... statements) throws IOException {
    return ask("run", database, statements);
  }

  /** The hash of the pages that a new connection sees. */
  String hash(Path database) throws IOException {
    return ask("hash", database);
  }

  /** Closes the connections to the databases at or below a path. */
  void close(Path below) throws IOException {
    ask("close", below);
  }

  /**
   * Starts a thread that writes a file, then a row that names it, with a transfer, again and again.
   *
   * @param statements run at the start of each connection
   */
  void startLoad(Path database, int commitsPerConnection, String... statements) throws IOException {
    ask("load" + commitsPerConnection, database, statements);
  }

  /** Returns the number of commits. */
  int stopLoad() throws IOException {
    return Integer.parseInt(ask("stop", Path.of("/")));
  }

  private String ask(String verb, Path path, String... words) throws IOException {
    commands.println(verb + "\t" + path + "\t" + String.join("\t", words));
    String answer = String.valueOf(answers.readLine());
    assertThat(answer).as("%s %s %s", verb, path, List.of(words)).startsWith("=");
    return answer.substring(1);
  }

  @Override
  public void close() {
    process.destroyForcibly().onExit().join();
  }

  /** Answers each line with one line. */
  static final class Child {
    private final Map<Path, Connection> connections = new HashMap<>();
    private final AtomicBoolean stop = new AtomicBoolean();
    private CompletableFuture<Integer> load = CompletableFuture.completedFuture(0);

    public static void main(String[] arguments) throws IOException {
      Child child = new Child();
      BufferedReader in =
          new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
      for (String line = in.readLine(); line != null; line = in.readLine()) {
        List<String> words = List.of(line.split("\t", -1));
        try {
          System.out.println(
              "="
                  + child.answer(
                      words.get(0), Path.of(words.get(1)), words.subList(2, words.size())));
        } catch (SQLException | CompletionException e) {
          System.out.println(e.toString().replace('\n', ' '));
        }
      }
      child.stop.set(true); // the test was killed
    }

    private String answer(String verb, Path path, List<String> statements) throws SQLException {
      switch (verb) {
        case "run" -> {
          if (!connections.containsKey(path)) {
            connections.put(path, open(path));
          }
          return run(Objects.requireNonNull(connections.get(path)), statements);
        }
        case "hash" -> {
          try (Connection connection = open(path)) {
            return Listing.hash(((SQLiteConnection) connection).serialize("main"));
          }
        }
        case "close" -> {
          for (Path open : List.copyOf(connections.keySet())) {
            if (open.startsWith(path)) {
              Objects.requireNonNull(connections.remove(open)).close();
            }
          }
        }
        case "stop" -> {
          stop.set(true);
          return load.join().toString();
        }
        default -> {
          stop.set(false);
          load =
              CompletableFuture.supplyAsync(
                  () -> load(path, Integer.parseInt(verb.substring(4)), statements));
        }
      }
      return "";
    }

    private static Connection open(Path path) throws SQLException {
      Connection connection = DriverManager.getConnection(DatabaseFiles.url(path));
      Collation.create(
          connection,
          "backwards",
          new Collation() {
            @Override
            protected int xCompare(String one, String other) {
              return other.compareTo(one);
            }
          });
      return connection;
    }

    private static String run(Connection connection, List<String> statements) throws SQLException {
      String value = "";
      for (String text : statements) {
        try (Statement statement = connection.createStatement()) {
          if (statement.execute(text)) {
            ResultSet rows = statement.getResultSet();
            value = rows.next() ? String.valueOf(rows.getString(1)).replace('\n', ' ') : "";
          }
        }
      }
      return value;
    }

    private int load(Path path, int commitsPerConnection, List<String> setUp) {
      int commits = 0;
      try {
        while (!stop.get()) {
          try (Connection connection = open(path)) {
            run(connection, setUp);
            for (int i = 0; i < commitsPerConnection && !stop.get(); i++) {
              upload(connection, path, ++commits);
            }
          }
        }
      } catch (SQLException | IOException | InterruptedException e) {
        throw new CompletionException(e);
      }
      return commits;
    }

    private static void upload(Connection connection, Path path, int id)
        throws IOException, SQLException, InterruptedException {
      Path part = Files.writeString(path.resolveSibling("part"), Integer.toString(id));
      Files.move(
          part, path.resolveSibling("upload" + id % UPLOADS), StandardCopyOption.ATOMIC_MOVE);
      run(
          connection,
          List.of(
              "BEGIN",
              "UPDATE account SET n = n + 1, pad = randomblob(3000) WHERE id = "
                  + (1 + id * 7 % 200),
              "UPDATE account SET n = n - 1, pad = randomblob(3000) WHERE id = "
                  + (1 + id * 13 % 200),
              "INSERT INTO upload VALUES(" + id + ")",
              "COMMIT"));
      Thread.sleep(id % 3); // lets a reader in, now and then
    }
  }
}
