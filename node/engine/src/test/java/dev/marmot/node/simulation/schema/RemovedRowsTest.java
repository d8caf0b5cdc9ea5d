package dev.marmot.node.simulation.schema;

import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.sqlite.machine.store.RemovalReview;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The warning of removed rows counts those that a race has really removed, each once. */
@Tag("ci")
final class RemovedRowsTest {
  private static final String SCHEMA =
      """
      CREATE TABLE item(id INTEGER PRIMARY KEY, place UNIQUE, note);
      CREATE TABLE part(id INTEGER PRIMARY KEY, item NOT NULL REFERENCES item, note);
      INSERT INTO item VALUES(1,1,''),(2,2,''),(3,3,''),(4,4,'');
      """;

  @TempDir Path directory;

  /** Each step is a node's id and its statements, which it sends at once. Nobody applies them. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
          0 | 1 swap 1 2 / 2 swap 2 3 / 3 swap 3 4 / 1 swap 2 3 / 2 swap 1 2
          0 | 1 UPDATE item SET id=8 WHERE id=1 / 2 UPDATE item SET id=9 WHERE id=1
          0 | 1 UPDATE item SET id=9 WHERE id=1 / 2 UPDATE item SET id=9 WHERE id=2
          1 | 1 INSERT INTO item VALUES(8,9,'a') / 2 INSERT INTO item VALUES(9,9,'b') / 2 UPDATE item SET note='c' WHERE id=9
          1 | 1 INSERT INTO item VALUES(8,9,'a') / 2 INSERT INTO item VALUES(9,9,'b') / 2 REPLACE INTO item VALUES(9,9,'c')
          0 | 1 INSERT INTO item VALUES(8,9,'a') / 2 INSERT INTO item VALUES(9,9,'b') / 2 DELETE FROM item WHERE id=9; INSERT INTO item VALUES(9,10,'b')
          2 | 1 INSERT INTO item VALUES(9,7,'a') / 2 INSERT INTO item VALUES(9,8,'b') / 3 INSERT INTO item VALUES(9,9,'c')
          0 | 1 DELETE FROM item WHERE id=1 / 2 INSERT INTO part VALUES(1,1,'a')
          1 | 1 INSERT INTO part VALUES(5,1,'x') / 1 DELETE FROM part; DELETE FROM item WHERE id=1 / 2 INSERT INTO part VALUES(1,1,'a') / 2 UPDATE part SET note='b' / 2 REPLACE INTO part VALUES(1,1,'c')
          """)
  void warning_countsTheRowsThatAreGone(int gone, String steps) throws Exception {
    try (MergingCluster cluster =
        new MergingCluster(
            directory, SCHEMA, new Random(1), node -> node.withKeyBlocks().merging(true))) {
      Path archive = Files.createDirectory(directory.resolve("state")).resolve("conflicts");
      var unused = cluster.node(3).store().kept().archiveConflicts(archive, () -> Long.MAX_VALUE);
      RemovalReview review = cluster.node(3).store().kept().removedRows();
      assertThat(review.step()).isFalse();

      for (String step : steps.split(" / ", -1)) {
        int node = Integer.parseInt(step.substring(0, 1));
        Shop.execute(cluster.file(node), statements(step.substring(2)));
        cluster.order(node);
      }
      cluster.rest();

      assertThat(review.step()).isFalse();
      List<String> warnings = review.warnings();
      assertThat(warnings.isEmpty() ? "none" : warnings.get(0))
          .as("%s", cluster.entries())
          .contains(gone == 0 ? "none" : "removed %d committed".formatted(gone));
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void unsentRowsThatANewConstraintRefuses_areLogged_andWarnedOf(boolean bySnapshot)
      throws Exception {
    try (MergingCluster cluster =
        new MergingCluster(
            directory, SCHEMA, new Random(1), node -> node.withKeyBlocks().merging(true))) {
      Path archive = Files.createDirectory(directory.resolve("state")).resolve("conflicts");
      var unused = cluster.node(3).store().kept().archiveConflicts(archive, () -> Long.MAX_VALUE);
      RemovalReview review = cluster.node(3).store().kept().removedRows();
      assertThat(review.step()).isFalse();
      Shop.execute(cluster.file(3), "INSERT INTO part VALUES(11,3,'a'),(12,4,'b'),(13,2,'c')");
      Shop.execute(
          cluster.file(1),
          "INSERT INTO part VALUES(1,1,'a'),(2,1,'b'); CREATE UNIQUE INDEX notes ON part(note)");
      for (int round = 0; round < 3; round++) { // until the node knows that all is ordered
        cluster.order(1);
        cluster.node(1).catchUp();
      }
      if (bySnapshot) {
        assertThat(cluster.node(3).install(cluster.node(1))).isTrue();
      }
      cluster.node(3).catchUp();
      cluster.rest();

      assertThat(
              Shop.read(
                  cluster.file(3),
                  "SELECT group_concat(id) FROM (SELECT id FROM part ORDER BY id)"))
          .containsExactly(List.of("1,2,13"));
      assertThat(review.step()).isFalse();
      assertThat(review.warnings()).singleElement().asString().contains("2 in part");
    }
  }

  private static String statements(String step) {
    String[] words = step.split(" ", -1);
    return words[0].equals("swap")
        ? """
          UPDATE item SET place=-1 WHERE place=%1$s;
          UPDATE item SET place=%1$s WHERE place=%2$s;
          UPDATE item SET place=%2$s WHERE place=-1
          """
            .formatted(words[1], words[2])
        : step;
  }
}
