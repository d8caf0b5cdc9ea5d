package dev.marmot.sqlite.capture.watch;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.marmot.sqlite.file.bookkeeping.Bookkeeping;
import dev.marmot.sqlite.file.bookkeeping.BookkeepingMemory;
import dev.marmot.sqlite.file.db.DatabaseFile;
import dev.marmot.sqlite.file.db.ImmutableFile;
import dev.marmot.sqlite.file.db.OwnTable;
import dev.marmot.sqlite.file.db.Statements;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileTime;
import java.sql.Connection;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class FileWatchTest {
  @TempDir private Path directory;

  /** Its first page is newer than its length: the last page is in the write-ahead log only. */
  @Test
  void file_whoseCheckpointAReaderHeldUp_isRead() throws Exception {
    Path path = Files.createFile(directory.resolve("app.db"));
    DatabaseFile file = new DatabaseFile(path, Duration.ofSeconds(5));
    try (Connection application = file.connect();
        Connection reader = file.connect();
        ContentReader content = new ContentReader(path)) {
      Statements.execute(application, "PRAGMA journal_mode=WAL");
      Statements.execute(application, "CREATE TABLE t(id INTEGER PRIMARY KEY, v)");
      Statements.execute(application, "PRAGMA wal_checkpoint(TRUNCATE)");
      for (int i = 0; i < 5; i++) {
        Statements.execute(application, "INSERT INTO t(v) VALUES(zeroblob(3000))");
      }
      Statements.execute(reader, "BEGIN");
      assertThat(Statements.number(reader, "SELECT count(*) FROM t")).isEqualTo(5);
      Statements.execute(application, "UPDATE t SET v=randomblob(3000) WHERE id=5");
      Statements.execute(application, "PRAGMA wal_checkpoint(PASSIVE)");

      try (Connection plain = ImmutableFile.connect(path)) {
        assertThatThrownBy(() -> Statements.number(plain, "PRAGMA schema_version"))
            .hasMessageContaining("malformed");
      }
      assertThat(content.read().schema())
          .isEqualTo(Statements.number(application, "PRAGMA schema_version"));
      Statements.execute(reader, "COMMIT");
    }
  }

  /** Else the pin would stay, and with it the checkpoint that waits for it to do the other half. */
  @Test
  void file_thatIsUnclear_mayBeCheckpointed_onceNobodyWritesIt() throws Exception {
    Path path = Files.createFile(directory.resolve("app.db"));
    try (Connection application = new DatabaseFile(path, Duration.ofSeconds(5)).connect();
        FileChannel pages = FileChannel.open(path, StandardOpenOption.WRITE)) {
      Statements.execute(application, "PRAGMA journal_mode=WAL");
      Bookkeeping.create(application, new Random(1));
      OwnTable.CHANGE_LOG.create(application);
      BookkeepingMemory known = BookkeepingMemory.load(application, InstantSource.system());
      try (FileWatch watch = FileWatch.open(path, known)) {
        assertThat(watch.isSound()).isTrue();

        pages.write(ByteBuffer.allocate(8), 100); // the head of the schema's page
        Files.setLastModifiedTime(path, FileTime.fromMillis(0)); // two writes may have one time

        assertThat(watch.isSound()).isFalse();
        await().atMost(Duration.ofMinutes(1)).until(watch::isSound);
      }
    }
  }

  @Test
  @Tag("ci")
  void reread_seesEachCheckpoint_untilTheSchemaChanges() throws Exception {
    Path path = Files.createFile(directory.resolve("app.db"));
    try (Connection application = new DatabaseFile(path, Duration.ofSeconds(5)).connect();
        ContentReader content = new ContentReader(path)) {
      Statements.execute(application, "PRAGMA journal_mode=WAL");
      Statements.execute(application, "PRAGMA wal_autocheckpoint=1");
      Bookkeeping.create(application, new Random(1));
      Statements.execute(application, "INSERT INTO __marmot_meta VALUES('cluster','a')");
      Statements.execute(application, "CREATE TABLE t(v)");
      assertThat(content.read().marks()).isPresent();
      for (long position : new long[] {7, 3}) {
        Statements.execute(application, "INSERT INTO t VALUES(zeroblob(99000))");
        Statements.execute(application, "UPDATE __marmot_state SET position=" + position);
        assertThat(content.reread().flatMap(Content::marks).map(Content.Marks::position))
            .contains(position);
      }
      Statements.execute(application, "CREATE TABLE u(v)");
      assertThat(content.reread()).isEmpty();
    }
  }
}
