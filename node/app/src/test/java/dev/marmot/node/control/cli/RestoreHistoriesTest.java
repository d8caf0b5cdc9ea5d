package dev.marmot.node.control.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Restores, repeats and undos after random changes to awkward schemas. The backup file is the
 * oracle, for both nodes. The properties {@code from} and {@code minutes} choose other seeds.
 */
@Tag("ci")
class RestoreHistoriesTest extends WithNodes {
  private static final int ROUNDS = 3;

  /**
   * Tables, what an application does to them, and what it reads.
   *
   * @param changes in which {@code ?} stands for a random number
   */
  private record Feature(String schema, List<String> changes, List<String> queries) {}

  private static final List<Feature> FEATURES =
      List.of(
          new Feature(
              "CREATE TABLE customer(email TEXT PRIMARY KEY, name)",
              List.of(
                  "REPLACE INTO customer VALUES('c?', ?), ('d?', ?.0)",
                  "INSERT INTO customer VALUES(NULL, 'walk-in ?')",
                  "DELETE FROM customer WHERE email>'c?'"),
              List.of("SELECT * FROM customer WHERE email NOT NULL")),
          new Feature(
              """
              CREATE TABLE message(id INTEGER PRIMARY KEY, body);
              CREATE VIRTUAL TABLE search USING fts5(body, content=message, content_rowid=id);
              CREATE TRIGGER fill AFTER INSERT ON message BEGIN INSERT INTO search(rowid,body) VALUES(new.id,new.body); END""",
              List.of("INSERT INTO message(body) VALUES('hello w?')"),
              List.of("SELECT * FROM message", "SELECT rowid,body FROM search('hello')")),
          new Feature(
              """
              CREATE TABLE page(id INTEGER PRIMARY KEY, body);
              CREATE VIRTUAL TABLE words USING fts4(body);
              CREATE TRIGGER added AFTER INSERT ON page BEGIN INSERT INTO words(docid,body) VALUES(new.id,new.body); END;
              CREATE TRIGGER removed AFTER DELETE ON page BEGIN DELETE FROM words WHERE docid=old.id; END""",
              List.of("INSERT INTO page(body) VALUES('tea w?')", "DELETE FROM page WHERE id%3=?%3"),
              List.of(
                  "SELECT * FROM page", "SELECT docid,body FROM words WHERE words MATCH 'tea'")),
          new Feature(
              """
              CREATE TABLE user(id INTEGER PRIMARY KEY AUTOINCREMENT, place INT UNIQUE, name);
              CREATE TABLE purchase(id INTEGER PRIMARY KEY, user REFERENCES user ON DELETE CASCADE)""",
              List.of(
                  "INSERT OR IGNORE INTO user(place) VALUES(?), (?); INSERT INTO purchase(user) SELECT max(id) FROM user",
                  "UPDATE user SET place=place+100; UPDATE user SET place=109-place, name=?",
                  "DELETE FROM purchase WHERE user IN (SELECT id FROM user WHERE place=?)"),
              List.of("SELECT * FROM user", "SELECT * FROM purchase")),
          new Feature(
              "CREATE TABLE tag(name TEXT COLLATE NOCASE, n, v UNIQUE, PRIMARY KEY(name, n)) WITHOUT ROWID",
              List.of(
                  "REPLACE INTO tag VALUES('t?', ?%2, x'0?')",
                  "UPDATE tag SET name=upper(name) WHERE n=?%2"),
              List.of("SELECT * FROM tag")),
          new Feature(
              "CREATE TABLE log(line); CREATE VIRTUAL TABLE note USING fts5(body); CREATE VIRTUAL TABLE box USING rtree(id,a,b)",
              List.of(
                  "INSERT INTO log VALUES(?), (?); INSERT INTO note VALUES('green w?'); REPLACE INTO box VALUES(?,0,?)",
                  "DELETE FROM log WHERE line<?; DELETE FROM note WHERE body<'green w?'"),
              List.of("SELECT * FROM log", "SELECT * FROM note('green')", "SELECT * FROM box")),
          new Feature(
              "CREATE TABLE setting(k TEXT NOT NULL PRIMARY KEY, v)",
              List.of(
                  "REPLACE INTO setting VALUES('k?', ?)",
                  "CREATE TABLE IF NOT EXISTS extra?(x); PRAGMA user_version=?",
                  "DROP TABLE setting; CREATE TABLE setting(k TEXT NOT NULL PRIMARY KEY, v DEFAULT ?)"),
              List.of(
                  "SELECT * FROM setting",
                  "PRAGMA user_version",
                  "SELECT sql FROM sqlite_schema WHERE name='setting' OR name GLOB 'extra?'")));

  @Test
  @Timeout(value = 1, unit = TimeUnit.DAYS)
  void eachRestore_givesTheBackup_andEachUndoTheStateBefore() throws Exception {
    Instant end = Instant.now().plus(Duration.ofMinutes(Long.getLong("minutes", 0)));
    long from = Long.getLong("from", 1);
    long seed = from;
    for (; seed < from + 2 || Instant.now().isBefore(end); seed++) {
      try {
        play(seed);
      } catch (AssertionError | SQLException | RuntimeException e) {
        throw new AssertionError("seed " + seed + ": " + e, e);
      } finally {
        close();
      }
    }
    System.out.printf("seeds %d to %d%n", from, seed - 1);
  }

  private void play(long seed) throws IOException, SQLException {
    Random random = new Random(seed);
    List<Feature> features = new ArrayList<>(FEATURES);
    Collections.shuffle(features, random);
    features = features.subList(0, 3 + random.nextInt(FEATURES.size() - 2));
    List<String> files = List.of(seed + "a", seed + "b");
    for (Feature feature : features) {
      write(files.get(0), feature.schema());
      write(files.get(1), feature.schema());
    }
    start(Map.of("writers", seed % 2 == 0 ? "all" : "primary"), files.get(0), files.get(1));
    if (seed % 2 != 0) {
      succeed(1, "primary move 1");
    }
    List<String> backups = new ArrayList<>();
    for (int round = 0; round < ROUNDS; round++) {
      change(files.get(0), features, random);
      backups.add(seed + "-backup" + round);
      succeed(1, "snapshot save DIR/" + backups.get(round));
      change(files.get(0), features, random);
      String backup = backups.get(random.nextInt(backups.size()));
      String before = read(files.get(0), features);
      int node = 1 + random.nextInt(2);
      String said = run(node, "restore DIR/" + backup, files, features, read(backup, features));
      assertThat(run(3 - node, "restore DIR/" + backup, files, features, read(backup, features)))
          .contains("change nothing");
      if (!said.contains("change nothing") && random.nextBoolean()) {
        var unused = run(1 + random.nextInt(2), "restore --undo", files, features, before);
      }
    }
  }

  private void change(String file, List<Feature> features, Random random) throws SQLException {
    for (int step = 2 + random.nextInt(20); step > 0; step--) {
      List<String> changes = features.get(random.nextInt(features.size())).changes();
      String sql =
          Pattern.compile("\\?")
              .matcher(changes.get(random.nextInt(changes.size())))
              .replaceAll(any -> "" + random.nextInt(10));
      write(file, "BEGIN IMMEDIATE;" + sql + "; COMMIT");
    }
    succeed(1, "barrier --partial");
  }

  private String run(
      int node, String command, List<String> files, List<Feature> features, String wanted)
      throws SQLException {
    String said = marmot(node, command + " --yes");
    assertThat(said).startsWith("0").doesNotContain("differs from the backup");
    assertThat(said.lines().filter(line -> line.contains("will still differ")))
        .allMatch(line -> line.contains("table customer"));
    succeed(1, "barrier --partial");
    succeed(2, "barrier --partial");
    for (String file : files) {
      assertThat(read(file, features))
          .as("%s after %s on %d: %s", file, command, node, said)
          .isEqualTo(wanted);
    }
    return said;
  }

  private String read(String name, List<Feature> features) throws SQLException {
    List<String> lines = new ArrayList<>();
    try (Connection file = connect(name);
        Statement statement = file.createStatement()) {
      for (String query : features.stream().flatMap(it -> it.queries().stream()).toList()) {
        try (ResultSet rows = statement.executeQuery(query)) {
          while (rows.next()) {
            StringBuilder line = new StringBuilder(query + ":");
            for (int column = 1; column <= rows.getMetaData().getColumnCount(); column++) {
              Object value = rows.getObject(column);
              line.append(' ')
                  .append(value instanceof byte[] bytes ? Arrays.toString(bytes) : value);
            }
            lines.add(line.toString());
          }
        }
      }
    }
    Collections.sort(lines);
    return String.join("\n", lines);
  }
}
