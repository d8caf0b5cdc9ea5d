package dev.marmot.node.replication;

import dev.marmot.sqlite.CapturedChanges;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/**
 * Prints how long an application waits for the write lock while a very large transaction of another
 * node is applied, part by part: the node's real threads, a real application, only the logs are in
 * memory. Run by hand, with the number of rows.
 */
final class LockWaits {
  private static final int PART_ROWS = 1_000;
  private static final String BULK =
      "CREATE TABLE bulk(id INTEGER PRIMARY KEY, name TEXT, n INTEGER, body TEXT)";
  private static final List<String> INDEXES =
      List.of(
          "CREATE INDEX bulk_name ON bulk(name)",
          "CREATE INDEX bulk_n ON bulk(n)",
          "CREATE INDEX bulk_both ON bulk(n, name)",
          "CREATE INDEX bulk_body ON bulk(body)");
  private static final String FILL =
      "INSERT INTO bulk(name, n, body)"
          + " WITH RECURSIVE c(i) AS (SELECT 1 UNION ALL SELECT i+1 FROM c WHERE i<"
          + PART_ROWS
          + ") SELECT hex(randomblob(10)), random() % 100000, hex(randomblob(50)) FROM c";

  /** Writes a row every 10 ms until its standard input ends. */
  private static final String APPLICATION =
      """
      import select, sqlite3, sys, time
      db = sqlite3.connect(sys.argv[1], timeout=60, isolation_level=None)
      waits = []
      while not select.select([sys.stdin], [], [], 0.010)[0]:
          begin = time.perf_counter()
          db.execute("BEGIN IMMEDIATE")
          waits.append(1000 * (time.perf_counter() - begin))
          db.execute("INSERT INTO app_write(body) VALUES(?)", ("x" * 100,))
          db.execute("COMMIT")
      waits.sort()
      told = [f"p{p} {waits[int(len(waits) * p / 100)]:.1f}" for p in (50, 99, 99.9)]
      print(f"{len(waits)} writes, waits in ms:", ", ".join(told), f"longest {waits[-1]:.1f}")
      """;

  private LockWaits() {}

  public static void main(String[] args) throws Exception {
    int parts = Integer.parseInt(args[0]) / PART_ROWS;
    measure("no index", parts, List.of());
    measure("four indexes on random values", parts, INDEXES);
  }

  private static void measure(String name, int parts, List<String> indexes) throws Exception {
    Path directory = Files.createTempDirectory("waits");
    List<String> schema = new ArrayList<>(indexes);
    schema.add(0, BULK);
    schema.add("CREATE TABLE app_write(id INTEGER PRIMARY KEY, body TEXT)");
    try (Side side = Side.open(directory, 1, schema.toArray(String[]::new));
        ForeignNode other = ForeignNode.open(directory, BULK)) {
      List<CapturedChanges> changes = new ArrayList<>();
      for (int i = 0; i < parts; i++) {
        changes.add(other.rows(FILL));
      }
      LocalLogs logs = side.logs;
      side.start();
      Process application =
          new ProcessBuilder("python3", "-c", APPLICATION, directory.resolve("n1.db").toString())
              .redirectError(ProcessBuilder.Redirect.INHERIT)
              .start();
      long begin = System.nanoTime();
      changes.forEach(rows -> other.send(logs, rows));
      while (side.replicator.counts().changeSets() < parts) {
        Thread.sleep(20); // nobody tells when a change set is applied
      }
      double seconds = (System.nanoTime() - begin) / 1e9;
      application.getOutputStream().close();
      String waits =
          new String(application.getInputStream().readAllBytes(), StandardCharsets.UTF_8).strip();
      System.out.printf(
          Locale.ROOT,
          "%s: %s; %,.0f rows/s, longest hold %d ms%n",
          name,
          waits,
          parts * PART_ROWS / seconds,
          side.replicator.counts().longestMillis());
    }
  }
}
