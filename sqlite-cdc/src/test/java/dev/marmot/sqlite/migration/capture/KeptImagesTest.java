package dev.marmot.sqlite.migration.capture;

import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.TableShape;
import dev.marmot.sqlite.file.kept.ConflictLog;
import dev.marmot.sqlite.file.kept.HeldRows;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Clock;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A row that waits beside its table goes where the table goes. */
class KeptImagesTest {
  private static final SqliteValue ONE = new SqliteValue.Int(1);

  @Test
  void heldRow_followsItsTable_untilNothingHasAPlaceForIt(@TempDir Path directory)
      throws SQLException {
    try (WatchedFile file =
        new WatchedFile(
            directory,
            "CREATE TABLE t(id INTEGER PRIMARY KEY, a, b)",
            "CREATE TABLE u(id INTEGER PRIMARY KEY, x)")) {
      try (HeldRows held = new HeldRows(file.application, Clock.systemUTC())) {
        TableShape shape = new TableShape("t", false, List.of("id"), List.of("a", "b"));
        held.add(new RowImage(shape, List.of(ONE), List.of(ONE, ONE), false, false, 7), 2, "full");
      }
      file.run("ALTER TABLE t RENAME TO x", "ALTER TABLE u RENAME TO t");
      file.run("ALTER TABLE x RENAME TO u");
      file.settle();
      assertThat(held(file)).containsExactly("u[a, b]");

      file.run("ALTER TABLE u DROP COLUMN b");
      file.settle();
      assertThat(held(file)).containsExactly("u[a]");
      assertThat(lost(file)).containsExactly("DROPPED u[a, b] of node 2");

      file.run("DROP TABLE u", "INSERT INTO t VALUES(1,1)");
      file.settle();
      assertThat(held(file)).isEmpty();
      assertThat(lost(file)).as("once, with all its values").hasSize(1);
    }
  }

  private static String text(RowImage image) {
    return image.table() + image.shape().columns();
  }

  private static List<String> held(WatchedFile file) throws SQLException {
    List<String> held = new ArrayList<>();
    HeldRows.forEach(file.application, 0, row -> held.add(text(row.held().image())));
    return held;
  }

  private static List<String> lost(WatchedFile file) throws SQLException {
    List<String> lost = new ArrayList<>();
    ConflictLog.forEach(
        file.application,
        0,
        entry ->
            lost.add(
                "%s %s of node %d"
                    .formatted(
                        entry.conflict().reason(),
                        text(entry.conflict().losing()),
                        entry.conflict().losingOrigin())));
    return lost;
  }
}
