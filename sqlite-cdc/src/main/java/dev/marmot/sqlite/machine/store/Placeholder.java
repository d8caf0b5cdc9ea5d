package dev.marmot.sqlite.machine.store;

import dev.marmot.sqlite.FileInDoubtException;
import dev.marmot.sqlite.apply.snapshot.Adoption;
import dev.marmot.sqlite.apply.snapshot.SqliteSnapshot;
import dev.marmot.sqlite.file.bookkeeping.Bookkeeping;
import dev.marmot.sqlite.file.bookkeeping.SchemaTracker;
import dev.marmot.sqlite.file.db.ApplicationTransactions;
import dev.marmot.sqlite.file.db.DatabaseFile;
import dev.marmot.sqlite.file.db.Ownership;
import dev.marmot.sqlite.file.db.PrivateFiles;
import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.db.SqliteReplicationException;
import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.file.db.Waiting;
import dev.marmot.sqlite.file.db.WriteTurn;
import dev.marmot.sqlite.file.ddl.state.Header;
import dev.marmot.sqlite.migration.capture.FirstTables;
import dev.marmot.sqlite.schema.Sql;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * A private database that holds Marmot's tables while the application's file has none of its own.
 * Immutable.
 *
 * <p>Tools test whether a file has tables, and the first write fixes {@code page_size} and {@code
 * auto_vacuum}. So Marmot must not be the first to write.
 *
 * @param database the application's file
 * @param file the private one; it exists only while it is in use
 */
public record Placeholder(Path database, Path file) {
  private static final Duration LOCK_WAIT = Duration.ofMillis(250);

  /** The file that has Marmot's tables, or else the application's. Changes nothing. */
  public Path holder() {
    return Files.exists(file) && !Adoption.isReplicated(database) ? file : database;
  }

  /**
   * Creates the placeholder for a blank database, or gives it up for one that is not. Call before a
   * store is opened.
   *
   * @return the file to open
   */
  public Path prepare() throws IOException {
    new DatabaseFile(database, LOCK_WAIT).check();
    try {
      if (!Adoption.isReplicated(database)) {
        if (new FirstTables(database).isBlank()) {
          return Files.exists(file) ? file : PrivateFiles.create(file);
        }
        if (Adoption.isReplicated(file)) {
          copyTables();
        }
      }
    } catch (SQLException e) {
      throw SqliteReplicationException.cannot("open " + database, e);
    }
    delete();
    return database;
  }

  /** Makes the missing database from a snapshot; from a blank one it stays empty. */
  public void place(SqliteSnapshot snapshot) throws IOException {
    delete();
    if (!isBlank(snapshot)) {
      snapshot.place(database);
      return;
    }
    snapshot.place(file);
    Path next = database.resolveSibling(database.getFileName() + "." + UUID.randomUUID() + ".new");
    try {
      Ownership.assignNew(PrivateFiles.create(next));
      Files.createLink(database, next);
    } finally {
      Files.deleteIfExists(next);
    }
  }

  static boolean isBlank(SqliteSnapshot snapshot) {
    try (Connection connection = snapshot.connect()) {
      return FirstTables.isBlank(connection);
    } catch (SQLException e) {
      throw SqliteReplicationException.cannot("read the snapshot", e);
    }
  }

  /**
   * Writes Marmot's tables into the database, durably, between two transactions of the application.
   * Nobody may write the placeholder meanwhile.
   */
  void copyTables() throws SQLException {
    try (Connection connection = new DatabaseFile(database, Duration.ZERO).connect()) {
      attach(connection);
      Statements.execute(connection, "PRAGMA main.synchronous=FULL");
      WriteTurn turn = ApplicationTransactions.of(connection).turn(true);
      // Outside WAL mode this lock is only granted while no transaction is open.
      Waiting.untilUnlocked(
          () -> {
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(1));
            var unused = turn.await(() -> false);
            Statements.execute(connection, "BEGIN EXCLUSIVE");
            return true;
          },
          "create Marmot's tables");
      try {
        copy(connection);
        Statements.execute(connection, "COMMIT");
      } finally {
        Waiting.undo(connection);
      }
    }
  }

  private void attach(Connection connection) throws SQLException {
    String encoding = DatabaseFile.text(connection, "PRAGMA main.encoding");
    if (!encoding.equals("utf-8")) {
      throw new SqliteReplicationException(
          "cannot replicate %s: the application created it with encoding %s, and the cluster began on empty files with utf-8; stop all nodes, remove their raft directories, and start them with copies of this file"
              .formatted(database, encoding),
          null);
    }
    try (Query attach = new Query(connection, "ATTACH ?1 AS placeholder")) {
      attach.bind(1, "file:" + file.toUri().getRawPath() + "?mode=ro").update();
    }
  }

  private void copy(Connection connection) throws SQLException {
    String identity = "SELECT file FROM %s.__marmot_state";
    if (Bookkeeping.exists(connection)
        && Statements.number(connection, identity.formatted("main"))
            != Statements.number(connection, identity.formatted("placeholder"))) {
      throw new FileInDoubtException(database + " was replaced by the file of another node");
    }
    boolean blank = FirstTables.isBlank(connection);
    List<String> statements = new ArrayList<>();
    try (Query objects =
        new Query(
            connection,
            "SELECT type='table', name, sql FROM placeholder.sqlite_schema WHERE name GLOB '__marmot_*' ORDER BY type<>'table', rowid")) {
      objects.forEach(
          row -> {
            String name = Sql.quote(row.text(1));
            if (row.number(0) == 0) {
              statements.add(row.text(2));
            } else { // an attempt that failed later may have left the table
              statements.add("DROP TABLE IF EXISTS main." + name);
              statements.add(row.text(2));
              statements.add(
                  "INSERT INTO main.%1$s SELECT * FROM placeholder.%1$s".formatted(name));
            }
          });
    }
    for (String statement : statements) {
      Statements.execute(connection, statement);
    }
    Statements.execute(connection, "DELETE " + DatabaseFile.FROM_META);
    long cookie = blank ? Header.read(connection).cookie() : SchemaTracker.NEVER_SEEN;
    Statements.execute(connection, "UPDATE main.__marmot_schema SET cookie=" + cookie);
  }

  /** Removes the placeholder, if there is one. */
  public void delete() throws IOException {
    for (String suffix : List.of("", "-journal", "-wal", "-shm")) {
      Files.deleteIfExists(Path.of(file + suffix));
    }
  }
}
