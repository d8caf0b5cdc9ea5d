package dev.marmot.sqlite.migration.capture;

import dev.marmot.sqlite.file.db.DatabaseFile;
import dev.marmot.sqlite.file.db.ImmutableFile;
import dev.marmot.sqlite.file.db.SqliteReplicationException;
import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.file.db.WaitingClients;
import dev.marmot.sqlite.file.ddl.state.Header;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.time.InstantSource;

/**
 * Watches a file without Marmot's tables for the application's first ones. Writes nothing, and
 * takes no lock that could fail a commit. Thread-safe.
 */
public final class FirstTables {
  private static final Duration LOCK_WAIT = Duration.ofMillis(250);
  private static final Duration GAP = Duration.ofMillis(500);
  private static final long LOOK_MILLIS = 50;

  private final Path database;

  private record Seen(Header header, int shape, boolean blank) {}

  public FirstTables(Path database) {
    this.database = database;
  }

  /** Whether a database holds nothing of an application: no object, version number or encoding. */
  public static boolean isBlank(Connection connection) throws SQLException {
    Header header = Header.read(connection);
    return header.userVersion() == 0
        && header.applicationId() == 0
        && Statements.number(
                connection,
                "SELECT count(*) FROM main.sqlite_schema WHERE tbl_name NOT GLOB '__marmot_*' AND tbl_name NOT GLOB 'sqlite_*'")
            == 0
        && DatabaseFile.text(connection, "PRAGMA main.encoding").equals("utf-8");
  }

  /** The same for the watched file as it is committed now. */
  public boolean isBlank() throws IOException, SQLException {
    return look().blank();
  }

  /** Waits until the schema stands still, as {@link MigrationWatch} does after any migration. */
  public void awaitQuiet(InstantSource clock) throws IOException, SQLException {
    WaitingClients clients = WaitingClients.of(database);
    Seen seen = look();
    Quiet quiet = Quiet.begin(seen.header(), Quiet.Extent.TABLES, seen.shape(), clock.instant());
    while (!seen.blank() && !quiet.over(clock.instant(), GAP, clients.areHeldUp())) {
      pause();
      seen = look();
      if (!seen.header().equals(quiet.header())) {
        quiet = quiet.saw(seen.header(), Quiet.Extent.TABLES, seen.shape(), clock.instant());
      }
    }
  }

  private static void pause() {
    try {
      Thread.sleep(LOOK_MILLIS); // nobody tells when a migration is over
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new SqliteReplicationException(
          "cannot continue: interrupted while the application changes the schema; start again", e);
    }
  }

  private Seen look() throws IOException, SQLException {
    boolean logged = size(Path.of(database.toRealPath() + "-wal")) > 0;
    if (!logged && size(database) == 0) {
      return new Seen(new Header(0, 0, 0), 0, true);
    }
    // Outside WAL mode a reader's lock would fail the commit of a tool without a busy timeout.
    try (Connection connection =
        logged
            ? new DatabaseFile(database, LOCK_WAIT).connectReadOnly()
            : ImmutableFile.connect(database)) {
      TableDefinitions read = TableDefinitions.read(connection);
      return new Seen(read.header(), read.shape(), isBlank(connection));
    } catch (SQLException e) {
      if (logged) {
        throw e;
      }
      // A commit was half written. If the file is damaged, opening it says so after the wait.
      int torn = Files.getLastModifiedTime(database).hashCode();
      return new Seen(new Header(torn, 0, 0), torn, false);
    }
  }

  private static long size(Path file) throws IOException {
    try {
      return Files.size(file);
    } catch (NoSuchFileException e) {
      return 0;
    }
  }
}
