package dev.marmot.node.simulation.schema;

import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.sqlite.file.db.Statements;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.Function;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Three nodes contend for a few UNIQUE values or parents, so that undone writes meet later ones. A
 * failure prints its race in the words of {@code merge-rules.txt}. {@code -Dfrom} and {@code
 * -Dcount} choose the seeds.
 */
@Tag("slow")
final class ConstraintRacesTest {
  private static final String SCHEMA =
      """
      CREATE TABLE post(id INTEGER PRIMARY KEY, title TEXT, slug TEXT UNIQUE);
      CREATE TABLE comment(id INTEGER PRIMARY KEY, post INT REFERENCES post ON DELETE CASCADE, body TEXT);
      CREATE TABLE account(id INTEGER PRIMARY KEY, name TEXT, n INT);
      INSERT INTO account VALUES(1, 1, 0), (2, 2, 0), (3, 3, 0);
      """;
  private static final String RESET =
      """
      DELETE FROM comment; DELETE FROM post;
      INSERT INTO post VALUES(1, '-', 'one'), (2, '-', 'two'), (3, '-', 'three');
      INSERT INTO comment VALUES(1, 1, 'old'), (2, 1, 'old');
      """;
  private static final List<String> SLUGS = List.of("one", "two", "three", "best");
  private static final long FROM = Long.getLong("from", 1);
  private static final int COUNT = Integer.getInteger("count", 200);

  @TempDir Path directory;

  enum Pace {
    EVEN,
    /** Node 3 applies every write at once but seldom sends, and the others seldom apply. */
    LATE_SENDER
  }

  @ParameterizedTest
  @EnumSource
  void uniqueValues_settle_withEveryOldRow(Pace pace) throws SQLException {
    try (MergingCluster cluster = open()) {
      for (long seed = FROM; seed < FROM + COUNT; seed++) {
        String race = String.join("\n", race(cluster, seed, pace, ConstraintRacesTest::claim));
        assertThat(Shop.read(cluster.file(1), "SELECT id FROM post")).as(race).hasSize(3);
      }
    }
  }

  @ParameterizedTest
  @EnumSource
  void references_settle_withEveryOldChildAndNoOrphan(Pace pace) throws SQLException {
    try (MergingCluster cluster = open()) {
      for (long seed = FROM; seed < FROM + COUNT; seed++) {
        String race = String.join("\n", race(cluster, seed, pace, ConstraintRacesTest::reference));
        assertThat(Shop.read(cluster.file(1), "SELECT id FROM comment WHERE id<3"))
            .as(race)
            .hasSize(2);
        assertThat(Shop.read(cluster.file(1), "PRAGMA foreign_key_check")).as(race).isEmpty();
      }
    }
  }

  /** Node 1 adds the constraint at some moment. Each write also adds 1 to a counter. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      value = {
        "ALTER TABLE account ADD COLUMN z CHECK(name<>'best') | ALTER TABLE account DROP COLUMN z",
        "CREATE UNIQUE INDEX by_name ON account(name) | DROP INDEX by_name"
      })
  void newConstraint_leavesValidFilesWithEveryRowAndIncrement(String add, String remove)
      throws SQLException {
    try (MergingCluster cluster = open()) {
      for (long seed = FROM; seed < FROM + COUNT / 10; seed++) {
        List<String> steps = new ArrayList<>(List.of("# seed " + seed));
        long increments = migrate(cluster, seed, add, steps);
        settle(cluster, List.of("account"), steps);
        assertThat(
                Shop.read(
                    cluster.file(1),
                    "SELECT count(*), sum(n), (SELECT * FROM pragma_integrity_check) FROM account"))
            .as(String.join("\n", steps))
            .containsExactly(List.of("3", String.valueOf(increments), "ok"));
        Shop.execute(cluster.file(1), remove + "; UPDATE account SET name=id, n=0");
        cluster.rest();
      }
    }
  }

  /** Returns how many increments the applications have committed. */
  private static long migrate(MergingCluster cluster, long seed, String add, List<String> steps)
      throws SQLException {
    Random random = new Random(new SplittableRandom(seed).nextLong());
    int migration = random.nextInt(8);
    long increments = 0;
    for (int step = 0; step < 16; step++) {
      int node = step == migration ? 1 : 1 + random.nextInt(3);
      if (step == migration) {
        run(cluster, node, "UPDATE account SET name=id WHERE name='best'; " + add, steps);
      } else if (random.nextInt(10) < 4) {
        String name = random.nextBoolean() ? "'best'" : "name";
        run(
            cluster,
            node,
            "UPDATE OR IGNORE account SET name=%s, n=n+1 WHERE id=%d"
                .formatted(name, 1 + random.nextInt(3)),
            steps);
        increments += Statements.number(cluster.file(node), "SELECT changes()");
      } else {
        replicate(cluster, node, random.nextBoolean(), steps);
      }
    }
    return increments;
  }

  private static void settle(MergingCluster cluster, List<String> tables, List<String> steps)
      throws SQLException {
    try {
      cluster.rest();
      var unused = cluster.converged(tables);
    } catch (AssertionError e) {
      throw new AssertionError(String.join("\n", steps), e);
    }
  }

  private static void run(MergingCluster cluster, int node, String sql, List<String> steps)
      throws SQLException {
    steps.add(node + " runs " + sql);
    Shop.execute(cluster.file(node), sql);
  }

  private static void replicate(
      MergingCluster cluster, int node, boolean sends, List<String> steps) {
    steps.add(node + (sends ? " sends" : " applies"));
    if (sends) {
      cluster.order(node);
    } else {
      cluster.node(node).catchUp();
    }
  }

  private MergingCluster open() throws SQLException {
    return new MergingCluster(
        directory,
        SCHEMA,
        new Random(1),
        node -> node.withWholeTransactions().withMerging("merge *; counter account.n", Set.of()));
  }

  private static String claim(Random random) {
    String change =
        random.nextInt(4) == 0
            ? "title='" + random.nextInt(1_000) + "'"
            : "slug='" + SLUGS.get(random.nextInt(SLUGS.size())) + "'";
    return "UPDATE OR IGNORE post SET %s WHERE id=%d".formatted(change, 1 + random.nextInt(3));
  }

  /** No statement deletes an old comment. */
  private static String reference(Random random) {
    String statement =
        switch (random.nextInt(10)) {
          case 0, 1, 2 ->
              "DELETE FROM post WHERE id=$post AND id NOT IN (SELECT post FROM comment WHERE id<3 AND post)";
          case 3, 4 -> "INSERT OR IGNORE INTO post VALUES($post, '$new', NULL)";
          case 5, 6, 7 ->
              "UPDATE comment SET post=$post WHERE id=$old AND $post IN (SELECT id FROM post)";
          case 8 -> "UPDATE comment SET body='$new' WHERE id=$old";
          default -> "INSERT OR IGNORE INTO comment SELECT $new, id, '-' FROM post WHERE id=$post";
        };
    return statement
        .replace("$post", String.valueOf(1 + random.nextInt(3)))
        .replace("$old", String.valueOf(1 + random.nextInt(2)))
        .replace("$new", String.valueOf(10 + random.nextInt(1_000)));
  }

  /** Returns its steps when all files are equal. */
  private static List<String> race(
      MergingCluster cluster, long seed, Pace pace, Function<Random, String> statements)
      throws SQLException {
    Random random = new Random(new SplittableRandom(seed).nextLong());
    List<String> steps = new ArrayList<>(List.of("# seed " + seed));
    Shop.execute(cluster.file(1), RESET);
    cluster.rest();
    boolean late = pace == Pace.LATE_SENDER;
    for (int left = late ? 30 + random.nextInt(20) : 8 + random.nextInt(14); left > 0; left--) {
      int drawn = 1 + random.nextInt(3);
      int choice = random.nextInt(10);
      int node = late && drawn == 3 && choice < 7 && random.nextInt(8) > 0 ? 2 : drawn;
      if (choice < 4) {
        run(cluster, node, statements.apply(random), steps);
        if (late && node < 3) {
          replicate(cluster, node, true, steps);
          replicate(cluster, 3, false, steps);
        }
      } else if (!late || choice < 7 || node == 3 || random.nextInt(6) == 0) {
        replicate(cluster, node, choice < 7, steps);
      }
    }
    settle(cluster, List.of("post", "comment"), steps);
    return steps;
  }
}
