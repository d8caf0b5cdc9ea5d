package dev.marmot.sqlite.file.content;

import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.file.db.DatabaseFile;
import dev.marmot.sqlite.file.db.SqliteReplicationException;
import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.file.db.Waiting;
import dev.marmot.sqlite.machine.store.SqliteReplicaStore;
import dev.marmot.sqlite.schema.SchemaReader;
import dev.marmot.sqlite.schema.Sql;
import dev.marmot.sqlite.schema.TablePatterns;
import dev.marmot.sqlite.schema.TableSchema;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What a file holds at the moment from which on its writes count as changes: the content that the
 * nodes of a new cluster must have in common. Confined to one thread.
 *
 * <p>That moment is the very first install of the hooks: while it holds the write lock, a read
 * transaction begins here, so that what is read is what was written before, everything later is
 * logged, and nothing lies between. The rows are hashed in that read transaction, while the
 * application goes on writing. That is done by a thread of its own: whoever opens the store needs
 * the write lock again, which a checkpoint of the application may hold until the reading is over.
 *
 * <p>When the reading broke off, and the hooks are in the file already, the moment is gone: it
 * begins anew. The change log is emptied, and what was logged so far belongs to the content.
 */
public final class InitialContent implements AutoCloseable {
  private static final Duration LOCK_WAIT = Duration.ofMillis(250);
  private static final Logger log = LoggerFactory.getLogger(InitialContent.class);

  /** A checkpoint that is running at so many checks in a row waits for a reader. */
  private static final int CHECKPOINT_CHECKS = 3;

  private static final long CHECK_PAUSE_MILLIS = 100;

  private final DatabaseFile file;
  private final TablePatterns excluded;
  private final Consumer<String> progress;
  private @Nullable Reader reader;
  private final AtomicReference<@Nullable Connection> moment = new AtomicReference<>();

  private record Reader(Thread thread, Future<List<TableContent>> tables) {}

  /**
   * Reads nothing yet; for {@link SqliteReplicaStore#open}.
   *
   * @param progress told which table is being read, on another thread
   */
  public InitialContent(Path database, TablePatterns excluded, Consumer<String> progress) {
    this.file = new DatabaseFile(database, LOCK_WAIT);
    this.excluded = excluded;
    this.progress = progress;
  }

  /** Begins to read; nobody can write meanwhile. */
  public void begin() throws SQLException {
    close();
    moment.set(beginReading());
    Connection connection = beginReading();
    FutureTask<List<TableContent>> tables = new FutureTask<>(() -> read(connection));
    Thread thread =
        new Thread(
            () -> {
              tables.run();
              yieldToCheckpoint();
            },
            "first-content");
    thread.setDaemon(true);
    thread.start();
    reader = new Reader(thread, tables);
  }

  private Connection beginReading() throws SQLException {
    Connection connection = file.connectReadOnly();
    try {
      Statements.execute(connection, "BEGIN");
      // A transaction reads from the moment of its first read on.
      var unused = Statements.number(connection, "SELECT count(*) FROM main.sqlite_schema");
      return connection;
    } catch (SQLException e) {
      connection.close();
      throw e;
    }
  }

  /**
   * Hands over a read transaction at that moment, which the caller closes before it next needs the
   * write lock. Empty if the moment was in an earlier process, or a checkpoint has needed its end.
   */
  public Optional<Connection> takeMoment() {
    return Optional.ofNullable(moment.getAndSet(null));
  }

  /** A checkpoint that waits for readers keeps the write lock, so the store could not go on. */
  private void yieldToCheckpoint() {
    try (Connection connection = file.connect()) {
      int busy = 0;
      while (moment.get() != null && busy < CHECKPOINT_CHECKS) {
        Thread.sleep(CHECK_PAUSE_MILLIS);
        boolean free = Statements.number(connection, "PRAGMA main.wal_checkpoint(PASSIVE)") == 0;
        busy = free ? 0 : busy + 1;
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (SQLException e) {
      log.atDebug().setCause(e).log("cannot watch for checkpoints");
    } finally {
      endMoment();
    }
  }

  private void endMoment() {
    Connection open = moment.getAndSet(null);
    try {
      if (open != null) {
        open.close();
      }
    } catch (SQLException e) {
      throw SqliteReplicationException.cannot("end the reading of " + file.path(), e);
    }
  }

  /**
   * Waits until the rows are read. Only for a file of which nothing was ever sent, and that nobody
   * else captures.
   *
   * @return all tables that replicate, by name
   */
  public List<TableContent> tables() {
    String what = "read the content of " + file.path();
    try {
      if (reader == null) {
        beginAnew();
      }
      return Objects.requireNonNull(reader).tables().get();
    } catch (SQLException e) {
      throw SqliteReplicationException.cannot(what, e);
    } catch (ExecutionException e) {
      throw e.getCause() instanceof SQLException cause
          ? SqliteReplicationException.cannot(what, cause)
          : new SqliteReplicationException("cannot " + what + ": " + e.getCause(), e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new SqliteReplicationException("cannot " + what + ": interrupted; start again", e);
    }
  }

  private List<TableContent> read(Connection from) throws SQLException {
    try (from) {
      List<TableContent> tables = new ArrayList<>();
      Collection<TableSchema> all = new SchemaReader(excluded).read(from).all();
      for (TableSchema table : all) {
        progress.accept(
            "table %s, %d of %d".formatted(table.name(), tables.size() + 1, all.size()));
        tables.add(content(from, table));
      }
      return List.copyOf(tables);
    }
  }

  private void beginAnew() throws SQLException {
    try (Connection writing = file.connect();
        Statement statement = writing.createStatement()) {
      var unused =
          Waiting.immediately(
              writing,
              "begin to log changes",
              () -> {
                begin();

                return statement.execute("DELETE FROM main.__marmot_change_log");
              });
    }
  }

  /** Breaks the reading off, if nobody needed it. */
  @Override
  public void close() {
    Reader running = reader;
    reader = null;
    if (running != null) {
      running.thread().interrupt();
      try {
        running.thread().join();
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt(); // it ends by itself
      }
    }
    endMoment();
  }

  private static boolean counts(List<SqliteValue> key) {
    if (Thread.currentThread().isInterrupted()) {
      throw new CancellationException();
    }
    return !key.contains(SqliteValue.Null.NULL);
  }

  private static TableContent content(Connection connection, TableSchema table)
      throws SQLException {
    TableHash hash;
    try (TableScan scan = new TableScan(connection, table)) {
      hash = scan.hash(InitialContent::counts);
    }
    return new TableContent(
        Sql.fold(table.name()),
        hash,
        Stream.concat(
                table.key().stream().map(TableSchema.KeyColumn::name), table.columns().stream())
            .map(Sql::fold)
            .sorted()
            .toList());
  }
}
