package dev.marmot.sqlite.apply.snapshot;

import dev.marmot.sqlite.Held;
import dev.marmot.sqlite.ReplicaState;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.RowKey;
import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.WriteResult;
import dev.marmot.sqlite.apply.TableWriter;
import dev.marmot.sqlite.apply.WriteSide;
import dev.marmot.sqlite.capture.patch.BeforeImages;
import dev.marmot.sqlite.capture.patch.StoredPhase;
import dev.marmot.sqlite.file.bookkeeping.Bookkeeping;
import dev.marmot.sqlite.file.bookkeeping.BookkeepingMemory;
import dev.marmot.sqlite.file.bookkeeping.StoreOptions;
import dev.marmot.sqlite.file.db.DatabaseFile;
import dev.marmot.sqlite.file.db.PageCopy;
import dev.marmot.sqlite.file.db.SqliteReplicationException;
import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.file.db.ValueBytes;
import dev.marmot.sqlite.file.db.Waiting;
import dev.marmot.sqlite.file.ddl.SchemaChange;
import dev.marmot.sqlite.file.ddl.state.Header;
import dev.marmot.sqlite.file.ddl.state.KnownFile;
import dev.marmot.sqlite.file.ddl.state.SchemaMemory;
import dev.marmot.sqlite.file.table.RowReader;
import dev.marmot.sqlite.file.triggers.Hooks;
import dev.marmot.sqlite.file.triggers.MergeTrigger;
import dev.marmot.sqlite.file.triggers.StandbyTrigger;
import dev.marmot.sqlite.migration.apply.SchemaApplier;
import dev.marmot.sqlite.migration.apply.SchemaTarget;
import dev.marmot.sqlite.migration.apply.SchemaTransaction;
import dev.marmot.sqlite.schema.DatabaseSchema;
import dev.marmot.sqlite.schema.SchemaReader;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * Copies the live file to the begin of a snapshot (docs/internals/protocol.md#install, the donor).
 * Immutable.
 *
 * <p>SQLite copies pages in one read transaction, so the copy is the committed file at one moment,
 * and nobody waits. Everything that is said about the copy is read from the copy.
 */
public final class Staging {
  static final String STAGED = "staged-";
  private static final String SUFFIX = ".db";
  private static final Duration LOCK_WAIT = Duration.ofMillis(250);
  private static final int CACHE_KIB = 16 << 10;

  private final DatabaseFile live;
  private final Path directory;
  private final String prefix;
  private final StoreOptions options;

  public Staging(Path database, StoreOptions options) {
    this.live = new DatabaseFile(database, LOCK_WAIT);
    this.directory =
        options.staging().orElseGet(() -> database.toAbsolutePath().resolveSibling(""));
    this.prefix = STAGED + database.getFileName() + "-";
    this.options = options;
  }

  /** Removes what an earlier process did not complete, or had not given away yet. */
  public void clean() throws IOException {
    if (!Files.isDirectory(directory)) {
      return;
    }
    try (DirectoryStream<Path> left = Files.newDirectoryStream(directory, this::isOwn)) {
      for (Path path : left) {
        Files.deleteIfExists(path);
      }
    }
  }

  private boolean isOwn(Path path) {
    return path.getFileName()
        .toString()
        .replaceFirst("^snapshot--?[0-9]+-", STAGED)
        .startsWith(prefix);
  }

  /**
   * Makes the copy.
   *
   * @param seqFloor newest change log row of the live file that was ever used
   * @param sendsDocuments whether the live file sends its changed documents
   */
  public StagedReplica stage(
      LongSupplier seqFloor, BeforeImages images, CopyKind kind, boolean sendsDocuments)
      throws SQLException, IOException {
    Files.createDirectories(directory);
    Path file = directory.resolve(prefix + UUID.randomUUID() + SUFFIX);
    boolean done = false;
    try {
      Copy made = copy(file, seqFloor, images, kind);
      Connection copy = made.connection();
      try (OrderedRows ordered = made.ordered()) {
        DatabaseSchema schema = options.schemaReader().read(copy);
        if (sendsDocuments) {
          StagedDocuments.log(copy, schema, live);
        } else {
          StagedDocuments.inherit(copy, schema);
        }
        StagedReplica staged = prepared(copy, file, kind, ordered);
        done = true;
        return staged;
      } finally {
        if (!done) {
          copy.close();
        }
      }
    } finally {
      if (!done) {
        StagedReplica.delete(file);
      }
    }
  }

  /**
   * Gives a snapshot the tables that the live file has.
   *
   * @param pending schema changes of the live file that are not ordered yet; when there are any,
   *     they are done to a copy of the snapshot
   * @param seen order log index up to which their author knew the rows
   */
  public FittingSnapshot fit(SqliteSnapshot snapshot, List<SchemaChange> pending, long seen)
      throws SQLException, IOException {
    if (pending.isEmpty()) {
      return FittingSnapshot.received(snapshot);
    }
    Files.createDirectories(directory);
    Path file = directory.resolve(prefix + UUID.randomUUID() + SUFFIX);
    boolean done = false;
    try {
      Files.copy(snapshot.path(), file);
      try (Connection copy = open(file)) {
        Statements.trustRows(copy);
        Statements.execute(copy, "PRAGMA synchronous=OFF");
        Hooks hooks = new Hooks(options.schemaReader(), () -> {}, options.gaps());
        long position = snapshot.state().position();
        SchemaMemory.save(copy, SchemaMemory.ofSnapshot(copy).with(pending));
        try (SchemaTransaction change =
            SchemaApplier.ofCopy(copy, hooks, options).to(SchemaTarget.recorded(seen, position))) {
          change.run();
        }
      }
      done = true;
      return FittingSnapshot.copy(file, snapshot);
    } finally {
      if (!done) {
        StagedReplica.delete(file);
      }
    }
  }

  private record Copy(Connection connection, OrderedRows ordered) {}

  /** Rows of a table without hooks are in no change log: then the hooks are completed first. */
  private Copy copy(Path file, LongSupplier seqFloor, BeforeImages images, CopyKind kind)
      throws SQLException, IOException {
    SchemaReader reader = options.schemaReader();
    Hooks hooks = new Hooks(reader, () -> {}, options.gaps());
    try (Connection source = live.connect()) {
      while (true) {
        complete(source, hooks, reader, seqFloor);
        OrderedRows ordered =
            images.locked(
                () -> {
                  beginOrdered(source, kind);
                  return new OrderedRows(
                      images,
                      source,
                      !kind.becomesMirror() && StoredPhase.needsMirror(source, options));
                });
        Connection copy = null;
        try {
          copy = copyIfComplete(source, file, hooks, reader);
        } finally {
          if (copy == null) {
            ordered.close();
          }
        }
        if (copy != null) {
          return new Copy(copy, ordered);
        }
        StagedReplica.delete(file);
      }
    }
  }

  /** Ends the source's transaction. Null if a table lacked its triggers. */
  private static @Nullable Connection copyIfComplete(
      Connection source, Path file, Hooks hooks, SchemaReader reader) throws SQLException {
    long cookie = Header.read(source).cookie();
    PageCopy.copy(source, file);
    Statements.execute(source, "COMMIT");
    Connection copy = open(file);
    boolean usable = false;
    try {
      StandbyTrigger.set(copy, Optional.empty(), List.of());
      MergeTrigger.set(copy, false);
      CarriedHistory.create(copy);
      // SQLite counts anew in a copy, but what is known of the tables belongs to this number.
      Statements.execute(copy, "PRAGMA main.schema_version=" + cookie);
      usable = hooks.current(copy, reader.read(copy));
      return usable ? copy : null;
    } finally {
      if (!usable) {
        copy.close();
      }
    }
  }

  /** Begins to read a file whose schema is that of the order log. */
  private void beginOrdered(Connection source, CopyKind kind) throws SQLException {
    Statements.execute(source, "BEGIN");
    Header header = Header.read(source);
    Optional<KnownFile> known =
        options.schema().isPresent() ? SchemaMemory.load(source) : Optional.empty();
    if (known
        .filter(
            it ->
                !it.header().equals(header)
                    || (!it.pending().isEmpty() && kind.use() != CopyKind.Use.SEED))
        .isPresent()) {
      throw new SqliteReplicationException(
          "cannot copy the file: a schema change is not yet replicated; try again", null);
    }
  }

  private static void complete(
      Connection source, Hooks hooks, SchemaReader reader, LongSupplier seqFloor)
      throws SQLException {
    while (!hooks.current(source, reader.read(source))) {
      try {
        var unused = hooks.install(source, true, seqFloor.getAsLong());
      } catch (SQLException e) {
        Waiting.orThrow(e, "install the triggers");
      }
    }
  }

  /** Nobody else sees the copy and it is nothing worth until it is sealed: no locks, no syncs. */
  private static Connection open(Path file) throws SQLException {
    Connection connection = new DatabaseFile(file, LOCK_WAIT).connect();
    try (Statement statement = connection.createStatement()) {
      statement.execute("PRAGMA main.locking_mode=EXCLUSIVE");
      statement.execute("PRAGMA main.journal_mode=TRUNCATE");
      statement.execute("PRAGMA main.cache_size=-" + CACHE_KIB);
    }
    return connection;
  }

  private StagedReplica prepared(Connection copy, Path file, CopyKind kind, OrderedRows ordered)
      throws SQLException {
    ReplicaState state = Bookkeeping.load(copy);
    Hooks hooks = new Hooks(options.schemaReader(), () -> {}, options.gaps());
    BookkeepingMemory memory = BookkeepingMemory.load(copy, options.clock());
    WriteSide side = WriteSide.open(copy, hooks, memory, true, options);
    try (Statement statement = copy.createStatement()) {
      statement.execute("PRAGMA synchronous=OFF");
      side.begin(state, true);

      long newestSeq = Statements.number(copy, "SELECT max(seq) FROM main.__marmot_change_log");
      LongStream.Builder resent = LongStream.builder();
      long[] leftOut;
      if (kind.becomesMirror()) {
        try (OwnRows own = new OwnRows(kind, side, state, options)) {
          own.learn(ordered);
          leftOut = removePending(side, resent, own::find);
        }
      } else {
        leftOut = removePending(side, resent, (table, key) -> ordered.find(table.schema(), key));
      }
      ordered.copyHistory(copy);
      removeDeferred(side);

      storeHidden(side);

      statement.execute("DELETE FROM main.__marmot_parked");
      statement.execute("DELETE FROM main.__marmot_hidden");
      statement.execute("DELETE FROM main.__marmot_skipped");
      statement.execute("DELETE FROM main.__marmot_change_log");
      side.logWasCut();
      side.commit(state, () -> {});
      return new StagedReplica(
          file,
          copy,
          new StagedStore(copy, side, hooks, options, state),
          leftOut,
          resent.build().toArray(),
          newestSeq);
    }
  }

  /** Finds the ordered row or tombstone under a pending key; null if it is not known. */
  private interface Lookup {
    @Nullable RowImage find(TableWriter table, RowImage key) throws SQLException;
  }

  /** Removes the rows of pending keys. */
  private long[] removePending(WriteSide side, LongConsumer resent, Lookup ordered)
      throws SQLException {
    // No constraint concerns a document, so a mirror decides alike without one.
    boolean needsDocuments = !StoredPhase.needsMirror(side.connection(), options);
    LongStream.Builder hashes = LongStream.builder();
    side.pending()
        .forEach(
            (id, canonical, seq) -> {
              TableWriter table = side.tables().withId(id);
              if (table != null) {
                int arity = RowReader.keyArity(table.schema());
                List<SqliteValue> key = side.changeLog().keyAt(seq, arity);
                RowKey rowKey = new RowKey(table.schema().name(), canonical);
                boolean known = side.kept().hidden().get(rowKey).isPresent();

                if (!known) {
                  RowImage gone =
                      new RowImage(
                          table.schema().shape(),
                          key,
                          List.of(),
                          true,
                          false,
                          table.keys().keyHash(canonical));
                  RowImage under = ordered.find(table, gone);
                  if (under != null || needsDocuments || table.documents().isEmpty()) {
                    keepOrdered(side, rowKey, gone.keyHash(), under);
                  }
                }
                side.triggers().suspend(table.schema());
                table.delete(key);
                hashes.add(table.keys().keyHash(canonical));
                if (side.resends().isOnlyResent(table.schema(), rowKey, 0)) {
                  resent.accept(table.keys().keyHash(canonical));
                }
              }
            });
    return hashes.build().toArray();
  }

  /**
   * Patches need the row that was under a pending key; without it the copy waits for a whole row.
   */
  private static void keepOrdered(WriteSide side, RowKey key, long keyHash, @Nullable RowImage row)
      throws SQLException {
    if (side.kept().held().get(key.table(), keyHash).isPresent()) {
      return;
    }

    if (row != null) {
      side.kept().hidden().add(key, row);
    } else {
      side.merging().leftOut().add(keyHash);
    }
  }

  /** Under a deferred key the table has an older row than the shadowed one, pending or not. */
  private static void removeDeferred(WriteSide side) throws SQLException {
    side.kept()
        .parked()
        .deferred(
            key -> {
              TableWriter table = side.tables().named(key.table());
              if (table != null) {
                side.triggers().suspend(table.schema());
                table.delete(key.key());
              }
            });
  }

  /** Under the pending rows that were removed is what the order log put there. */
  private static void storeHidden(WriteSide side) throws SQLException {
    side.kept()
        .hidden()
        .forEach(
            hidden -> {
              if (!hidden.tombstone()) {
                store(side, hidden, 0);
              }
            });
  }

  private static void store(WriteSide side, RowImage image, int origin) throws SQLException {
    TableWriter table = side.tables().named(image.table());
    String reason = "there is no such table here, or it does not replicate";
    if (table != null) {
      side.triggers().suspend(table.schema());
      WriteResult result =
          ValueBytes.exist(image)
              ? table.write(image, null)
              : new WriteResult.Refused("a large value of it is missing");
      if (!(result instanceof WriteResult.Refused refused)) {
        return;
      }
      reason =
          refused.reason().contains("UNIQUE constraint failed") ? Held.CONTESTED : refused.reason();
    }
    side.kept().held().add(image, origin, reason);
  }
}
