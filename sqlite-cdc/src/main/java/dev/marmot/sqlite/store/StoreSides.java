package dev.marmot.sqlite.store;

import dev.marmot.sqlite.CaptureLimits;
import dev.marmot.sqlite.CapturedChanges;
import dev.marmot.sqlite.HeldBackRow;
import dev.marmot.sqlite.ReplicaState;
import dev.marmot.sqlite.adoption.MigrationWatch;
import dev.marmot.sqlite.apply.WriteSide;
import dev.marmot.sqlite.bookkeeping.Bookkeeping;
import dev.marmot.sqlite.bookkeeping.BookkeepingMemory;
import dev.marmot.sqlite.bookkeeping.StoreOptions;
import dev.marmot.sqlite.capture.CaptureSide;
import dev.marmot.sqlite.db.DatabaseFile;
import dev.marmot.sqlite.db.Waiting;
import dev.marmot.sqlite.hooks.Hooks;
import dev.marmot.sqlite.install.SqliteInstall;
import dev.marmot.sqlite.migration.FileSchema;
import dev.marmot.sqlite.snapshot.FittingSnapshot;
import dev.marmot.sqlite.snapshot.SqliteSnapshot;
import dev.marmot.sqlite.snapshot.Staging;
import dev.marmot.sqlite.watch.FileWatch;
import java.io.IOException;
import java.security.SecureRandom;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/** The connections of a store, each with what is prepared on it, and what they share. */
record StoreSides(
    WriteSide write,
    CaptureSide capture,
    StatusSide status,
    BookkeepingMemory memory,
    FileWatch watch,
    SchemaSide schema)
    implements AutoCloseable {

  /**
   * Connects, and makes the hooks and Marmot's own tables where they are missing.
   *
   * @param first what has to see the file as it is when the hooks are installed for the first time
   */
  static StoreSides open(DatabaseFile file, StoreOptions options, Hooks.Moment first)
      throws SQLException, IOException {
    Hooks hooks = new Hooks(options.schemaReader(), first, options.gaps());
    List<AutoCloseable> opened = new ArrayList<>();
    try {
      Connection write = connect(file, opened);
      file.useWal(write);
      boolean replicating = createTables(write);
      BookkeepingMemory memory = BookkeepingMemory.load(write, options.clock());
      WriteSide writing = WriteSide.open(write, hooks, memory, replicating, options);
      FileWatch watch = FileWatch.open(file.path(), memory);
      opened.add(watch);
      Optional<MigrationWatch> migrations = Optional.empty();
      if (options.schema().isPresent()) {
        MigrationWatch pinned =
            MigrationWatch.open(file, write, hooks, memory, watch::isSound, options);
        opened.add(0, pinned);
        pinned.begin();
        migrations = Optional.of(pinned);
      }
      SchemaSide schema = new SchemaSide(writing, migrations);
      CaptureSide capture = CaptureSide.open(connect(file, opened), hooks, memory, options);
      StatusSide status = new StatusSide(connect(file, opened), options.schemaReader(), watch);
      StoreSides sides = new StoreSides(writing, capture, status, memory, watch, schema);
      opened.clear();
      return sides;
    } finally {
      opened.forEach(StoreSides::closeQuietly);
    }
  }

  /**
   * Makes the bookkeeping tables; says whether they were there, so that the file was replicated.
   */
  private static boolean createTables(Connection connection) throws SQLException {
    return Waiting.immediately(
        connection,
        "create the bookkeeping tables",
        () -> {
          boolean before = Bookkeeping.exists(connection);
          Bookkeeping.create(connection, new SecureRandom());
          return before;
        });
  }

  /** Reads what changed; nothing while the application is still changing the schema. */
  Optional<CapturedChanges> capture(long afterSeq, CaptureLimits limits, ReplicaState state)
      throws SQLException {
    return schema.settled() ? capture.capture(afterSeq, limits, state) : Optional.empty();
  }

  /**
   * Newest row of the change log. Waits while the application is changing the schema: what it has
   * committed by then is in no log before, and a barrier must count it.
   */
  long newestSeq() throws SQLException {
    return capture.newestSeq(watch.version(), schema::await);
  }

  /**
   * Begins to take a snapshot into the file, which has got its schema first.
   *
   * @param installed told the state after the commit
   */
  SqliteInstall install(
      SqliteSnapshot from, Staging staging, StoreOptions options, Consumer<ReplicaState> installed)
      throws SQLException, IOException {
    while (true) {
      schema.follow(from);
      Optional<FileSchema> known = schema.known();
      long seen = memory.state().position();
      FittingSnapshot snapshot = staging.fit(from, schema.pending(), seen);
      SqliteInstall install = null;
      try {
        install = SqliteInstall.begin(write, snapshot, options, memory.state(), installed);
      } finally {
        if (install == null) {
          snapshot.close();
        }
      }
      if (write.schema().equals(known)) {
        return install;
      }
      install.close(); // the application changed it again
    }
  }

  /** What the operator should know. */
  List<String> warnings(Optional<String> dropped, List<HeldBackRow> notSent, long maxRowBytes) {
    List<String> warnings = new ArrayList<>(dropped.stream().toList());
    Warnings.keysWithNull(capture.keysWithNull(), warnings);
    Warnings.passedIndexes(write.triggers().passedIndexes(), warnings);
    Warnings.largeKeys(capture.largeKeys(), warnings);
    Warnings.heldBack(notSent, maxRowBytes, warnings);
    warnings.addAll(status.warnings());
    return List.copyOf(warnings);
  }

  private static Connection connect(DatabaseFile file, List<AutoCloseable> opened)
      throws SQLException {
    Connection connection = file.connect();
    opened.add(connection);
    return connection;
  }

  private static void closeQuietly(AutoCloseable part) {
    try {
      part.close();
    } catch (Exception e) {
      // The reason why opening failed is on its way to the caller.
      return;
    }
  }

  /**
   * Leaves a file that is in doubt as it is until the process ends: SQLite would write the
   * write-ahead log into whatever is there now, and delete the one that is beside it.
   */
  @Override
  public void close() throws SQLException {
    if (watch.doubt().isPresent()) {
      return;
    }
    try (write;
        capture;
        watch) {
      status.close();
      schema.close();
    }
  }
}
