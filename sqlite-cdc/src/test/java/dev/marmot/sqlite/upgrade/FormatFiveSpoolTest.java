package dev.marmot.sqlite.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.proto.v1.FeedPiece;
import dev.marmot.sqlite.apply.snapshot.SqliteSnapshot;
import dev.marmot.sqlite.apply.snapshot.StagedReplica;
import dev.marmot.sqlite.file.bookkeeping.SchemaPace;
import dev.marmot.sqlite.file.bookkeeping.StoreOptions;
import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.machine.store.SqliteReplicaStore;
import dev.marmot.sqlite.mirror.storage.Mirror;
import dev.marmot.sqlite.mirror.storage.MirrorReader;
import dev.marmot.sqlite.mirror.storage.Spool;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class FormatFiveSpoolTest {
  private static final StoreOptions OPTIONS =
      StoreOptions.defaults("n1").withSchema(new SchemaPace(Duration.ZERO, Duration.ofHours(1)));

  @TempDir Path directory;

  private Path emptyMirror() throws SQLException {
    Path file = directory.resolve("app.db");
    try (Connection application = DriverManager.getConnection("jdbc:sqlite:" + file)) {
      Statements.execute(application, "CREATE TABLE t(k PRIMARY KEY)");
    }
    try (SqliteReplicaStore store = SqliteReplicaStore.open(file, OPTIONS);
        StagedReplica staged = store.stage()) {
      return SqliteSnapshot.of(staged.seal()).path();
    }
  }

  private static FeedPiece piece(long position, boolean last) {
    return FeedPiece.newBuilder()
        .setPosition(position)
        .setMillis(10 * position)
        .setLast(last)
        .build();
  }

  @Test
  void joinedTransactions_keepTheirEnds_andTheOpenOneIsClosed() throws SQLException {
    Path file = emptyMirror();
    try (Connection stored = DriverManager.getConnection("jdbc:sqlite:" + file)) {
      Spool.create(stored);
      List.of(piece(1, false), piece(2, true), piece(3, true), piece(4, false))
          .forEach(new Spool(stored, OPTIONS.clock())::add);
      Statements.execute(stored, "UPDATE __marmot_state SET position=5");
      Statements.execute(
          stored, "CREATE TABLE __marmot__feed_joined(last INTEGER PRIMARY KEY, first, millis)");
      Statements.execute(
          stored, "INSERT INTO __marmot__feed_joined VALUES(2,1,20),(" + Long.MAX_VALUE + ",4,0)");
    }

    for (int starts = 0; starts < 2; starts++) {
      FileUpgrade.run(file);
      Mirror.open(file, OPTIONS).close();
      try (MirrorReader reader = new MirrorReader(file, OPTIONS, -1)) {
        assertThat(reader.next())
            .map(
                it ->
                    "%d %d %d %s"
                        .formatted(
                            it.getPosition(), it.getEndPosition(), it.getEndMillis(), it.getLast()))
            .containsExactly(
                "1 2 20 false", "2 2 20 true", "3 0 0 true", "4 5 40 false", "5 5 40 true");
      }
    }
  }
}
