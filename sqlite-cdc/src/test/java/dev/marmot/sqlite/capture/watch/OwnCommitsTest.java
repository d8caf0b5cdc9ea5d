package dev.marmot.sqlite.capture.watch;

import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.sqlite.capture.CommitWatch;
import dev.marmot.sqlite.capture.CommitWatch.Commit;
import dev.marmot.sqlite.file.bookkeeping.BookkeepingMemory;
import dev.marmot.sqlite.file.db.DatabaseFile;
import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.machine.store.Replica;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Which commits wake the origin, and which change the stamp of the file. */
final class OwnCommitsTest {
  private static final String APPLY = "UPDATE __marmot_state SET position=position+1";
  private static final String INSERT = "INSERT INTO t(id) VALUES(NULL)";

  private final AtomicInteger wakes = new AtomicInteger();
  @TempDir private Path directory;
  private Replica replica;
  private Connection write;
  private FileWatch watch;
  private OwnCommits own;
  private CommitWatch.Listener listener;

  @BeforeEach
  void open() throws Exception {
    replica = Replica.open(directory, 1, "CREATE TABLE t(id INTEGER PRIMARY KEY)");
    Path file = directory.resolve("node1.db");
    write = new DatabaseFile(file, Duration.ofSeconds(5)).connect();
    watch = FileWatch.open(file, BookkeepingMemory.load(write, InstantSource.system()));
    own = watch.ownCommits(write);
    listener = watch.lookBefore(wakes::incrementAndGet);
    var unused = listener.look(false);
    wakes.set(0);
  }

  @AfterEach
  void close() throws SQLException {
    watch.close();
    write.close();
    replica.close();
  }

  private void apply(String sql, String... justAfter) throws SQLException {
    Statements.execute(write, "BEGIN IMMEDIATE");
    long found = Statements.number(write, "SELECT max(seq) FROM __marmot_change_log");
    Statements.execute(write, sql);
    var unused =
        own.commit(
            found,
            () -> {
              Statements.execute(write, "COMMIT");
              replica.run(justAfter);
              return 0;
            });
  }

  @Test
  void appliedRows_wakeNobody() throws SQLException {
    apply(APPLY);
    apply(APPLY);
    assertThat(listener.look(false)).isEqualTo(Commit.OWN);
    assertThat(listener.look(false)).isEqualTo(Commit.NONE);
    assertThat(wakes).hasValue(0);
  }

  @Test
  void applicationCommit_justBefore_wakes() throws SQLException {
    replica.run("PRAGMA user_version=7"); // leaves no row in the change log
    apply(APPLY);
    assertWoken();
  }

  @Test
  void applicationCommit_justAfter_wakes() throws SQLException {
    apply(APPLY, INSERT);
    assertWoken();
  }

  @Test
  void ownCommit_thatLogsARow_wakes() throws SQLException {
    apply(INSERT);
    assertWoken();
  }

  @Test
  void ownCommit_thatChangesTheSchema_wakes() throws SQLException {
    apply("CREATE INDEX i ON t(id)");
    assertWoken();
  }

  private void assertWoken() {
    assertThat(listener.look(false)).isEqualTo(Commit.OTHER);
    assertThat(wakes).hasValue(1);
  }

  @Test
  @Tag("ci")
  void stamp_changesWithACommit_aWriteToTheFile_andItsDeletion() throws Exception {
    Optional<FileStamp> first = watch.stamp();
    assertThat(replica.query("SELECT count(*) FROM t")).isEqualTo("0");
    assertThat(watch.stamp()).isPresent().isEqualTo(first);

    replica.run(INSERT);
    Optional<FileStamp> committed = watch.stamp();
    assertThat(committed).isNotEqualTo(first);

    Files.setLastModifiedTime(directory.resolve("node1.db"), FileTime.fromMillis(1));
    Optional<FileStamp> written = watch.stamp();
    assertThat(written).isNotEqualTo(committed);

    Files.delete(directory.resolve("node1.db"));
    assertThat(watch.stamp()).isNotEqualTo(written);
  }
}
