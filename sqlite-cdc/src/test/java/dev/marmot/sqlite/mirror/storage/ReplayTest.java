package dev.marmot.sqlite.mirror.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.TableShape;
import dev.marmot.sqlite.apply.snapshot.SqliteSnapshot;
import dev.marmot.sqlite.apply.snapshot.StagedReplica;
import dev.marmot.sqlite.file.bookkeeping.SchemaPace;
import dev.marmot.sqlite.file.bookkeeping.StoreOptions;
import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.machine.store.SqliteReplicaStore;
import dev.marmot.sqlite.schema.TablePatterns;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** In a list of changes, {@code 1=20} gives row 1 the rank 20, and {@code 2=} deletes row 2. */
class ReplayTest {
  private static final StoreOptions OPTIONS =
      StoreOptions.defaults("n1").withSchema(new SchemaPace(Duration.ZERO, Duration.ofHours(1)));
  private static final TableShape ITEM =
      new TableShape("item", false, List.of("k"), List.of("rank", "body"));

  @TempDir Path directory;
  private int bytesOfRow2;

  @ParameterizedTest
  @CsvSource({
    "1=20 2=10, 1=20 2=10 3=30",
    "1=20 1=10, 1=10 2=20 3=30",
    "1=20 1=30 1=11, 1=11 2=20 3=30",
    "1=20 2= 1=10, 1=10 3=30",
    "1=20 2=21 1=21 1=10, 1=10 2=21 3=30",
    "1=20 2=21 2= 1=10, 1=10 3=30",
  })
  void rowWhoseValueIsTaken_endsAsTheFeedLeavesIt(String changes, String rows) throws SQLException {
    assertThat(replay(changes)).isEqualTo(rows);
  }

  @Test
  void twoRowsWithOneValue_stopTheRestore() {
    assertThatThrownBy(() -> replay("1=20"))
        .hasMessageContainingAll("table item at position 1", "two rows with one unique value");
  }

  @Test
  void largeRow_isPutBackWhole() throws SQLException {
    bytesOfRow2 = StoreOptions.DEFAULT_MAX_ROW_BYTES + 1;

    assertThat(replay("1=20 1=10")).isEqualTo("1=10 2=20 3=30");
    try (Connection restored =
        DriverManager.getConnection("jdbc:sqlite:" + directory.resolve("app.db"))) {
      assertThat(Statements.number(restored, "SELECT length(body) FROM item WHERE k=2"))
          .isEqualTo(bytesOfRow2);
    }
  }

  /** Each change is a piece of position 1. */
  private String replay(String changes) throws SQLException {
    Path file = snapshot();
    try (Replay replay = new Replay(file, TablePatterns.NONE)) {
      for (String change : changes.split(" ", -1)) {
        String[] parts = change.split("=", -1);
        PieceCutter cutter =
            new PieceCutter(1, 1, 0, 0, it -> replay.apply(it.toBuilder().setLast(false).build()));
        RowImage after = image(parts[0], parts[1]);
        cutter.add(new RowChange(after.tombstone() ? 'd' : 'u', after.keyOnly(), after));
        cutter.end();
      }
      new PieceCutter(1, 1, 0, 0, replay::apply).end();
    }
    try (Connection restored = DriverManager.getConnection("jdbc:sqlite:" + file)) {
      return Statements.text(
              restored, "SELECT group_concat(k||'='||rank, ' ' ORDER BY k) FROM item")
          .orElseThrow();
    }
  }

  private static RowImage image(String key, String rank) {
    SqliteValue k = new SqliteValue.Int(Long.parseLong(key));
    SqliteValue value = new SqliteValue.Int(rank.isEmpty() ? 0 : Long.parseLong(rank));
    RowImage row =
        new RowImage(ITEM, List.of(k), List.of(value, new SqliteValue.Int(0)), false, false, 0);
    return rank.isEmpty() ? row.keyOnly() : row;
  }

  private Path snapshot() throws SQLException {
    Path file = directory.resolve("app.db");
    try (Connection application = DriverManager.getConnection("jdbc:sqlite:" + file)) {
      Statements.execute(
          application, "CREATE TABLE item(k INT PRIMARY KEY, rank INT UNIQUE, body)");
      Statements.execute(
          application,
          "INSERT INTO item VALUES(1, 10, 0), (2, 20, zeroblob(%d)), (3, 30, 0)"
              .formatted(bytesOfRow2));
    }
    try (SqliteReplicaStore store = SqliteReplicaStore.open(file, OPTIONS);
        StagedReplica staged = store.stage()) {
      return SqliteSnapshot.of(staged.seal()).path();
    }
  }
}
