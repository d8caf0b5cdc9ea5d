package dev.marmot.sqlite.mirror.storage;

import dev.marmot.proto.v1.FeedPiece;
import dev.marmot.sqlite.Migration;
import dev.marmot.sqlite.OrderedSchema;
import dev.marmot.sqlite.ReplicaState;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.TableShape;
import dev.marmot.sqlite.apply.ApplyTarget;
import dev.marmot.sqlite.apply.FeedStore;
import dev.marmot.sqlite.apply.PreparedMigration;
import dev.marmot.sqlite.apply.snapshot.SqliteSnapshot;
import dev.marmot.sqlite.capture.patch.Decisions;
import dev.marmot.sqlite.capture.patch.EstimatedKeys;
import dev.marmot.sqlite.capture.patch.FormerRows;
import dev.marmot.sqlite.capture.patch.MirrorRows;
import dev.marmot.sqlite.capture.patch.RowEvents;
import dev.marmot.sqlite.file.bookkeeping.StoreOptions;
import dev.marmot.sqlite.file.db.DatabaseFile;
import dev.marmot.sqlite.file.db.PageCopy;
import dev.marmot.sqlite.file.db.PrivateFiles;
import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.db.SqliteReplicationException;
import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.file.db.Waiting;
import dev.marmot.sqlite.file.db.WalSync;
import dev.marmot.sqlite.file.ddl.ColumnDeclarations;
import dev.marmot.sqlite.file.ddl.FileSchema;
import dev.marmot.sqlite.file.ddl.MigratedTable;
import dev.marmot.sqlite.file.ddl.state.KnownFile;
import dev.marmot.sqlite.file.ddl.state.SchemaMemory;
import dev.marmot.sqlite.file.ddl.state.SpareIndexes;
import dev.marmot.sqlite.file.table.RowReader.StoredRow;
import dev.marmot.sqlite.migration.apply.AppliedSchema;
import dev.marmot.sqlite.schema.Autoincrement;
import dev.marmot.sqlite.schema.TableSchema;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.IdentityHashMap;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A second copy of the rows, which has exactly what the order log says, with the spool of what
 * changed in it (docs/internals/merging.md#the-mirror). Confined to one thread; others use a {@link
 * MirrorReader}.
 */
public final class Mirror implements FeedStore, AutoCloseable {
  private static final long WAL_BYTES = 16 << 20;

  /** SQLite's result codes BUSY, IOERR, FULL and CANTOPEN. */
  private static final Set<Integer> DISK_FAULTS = Set.of(5, 10, 13, 14);

  private final OrderedCopy copy;
  private final Connection connection;

  private final Spool spool;
  private final FormerRows former;

  private final boolean omitsIndexes;

  private final Path file;
  private final StoreOptions options;
  private final IdentityHashMap<TableSchema, TableShape> shapes = new IdentityHashMap<>();
  private final IdentityHashMap<TableSchema, Boolean> counted = new IdentityHashMap<>();
  private PieceCutter cutter;
  private Optional<Seed> seed;
  private boolean estimates;
  private boolean feeding;
  private boolean keepsFormerRows;
  private boolean syncsEachCommit;

  private Mirror(Path file, Connection connection, StoreOptions options) throws SQLException {
    Statements.execute(connection, "PRAGMA main.journal_mode=WAL");
    Statements.execute(connection, "PRAGMA main.journal_size_limit=" + WAL_BYTES);
    Spool.create(connection);
    FormerRows.create(connection);
    Decisions.create(connection);
    EstimatedKeys.add(connection);
    this.estimates = EstimatedKeys.anyIn(connection);
    RowEvents.create(connection);
    Seed.create(connection);
    this.seed = Seed.load(connection);
    this.omitsIndexes = SpareIndexes.areOmitted(connection);
    this.connection = connection;
    this.spool = new Spool(connection, options.clock());

    this.file = file;
    this.options = options;

    this.copy = OrderedCopy.on(connection, options);
    this.former = new FormerRows(connection);
    former.forEachUnknown(copy.store().unknown()::add);
    this.cutter = new PieceCutter(-1, 0, 0, options.maxRowBytes(), this::spool);
    syncEachCommit(true);
    keepFormerRows(true);
  }

  /**
   * Opens a mirror, or makes one of a sealed snapshot. Call {@link #feed} next.
   *
   * @param options of the file that it mirrors, in which schema changes replicate
   */
  public static Mirror open(Path file, StoreOptions options) {
    try {
      Connection connection = OrderedCopy.connect(file);
      try {
        return new Mirror(file, connection, options);
      } catch (SQLException | RuntimeException e) {
        connection.close();
        throw e;
      }
    } catch (SQLException e) {
      throw SqliteReplicationException.cannot("open the mirror " + file, e);
    }
  }

  /**
   * Whether a failure says nothing about a mirror's content: its disk is full or refuses access.
   */
  public static boolean isDiskFault(Throwable failure) {
    for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
      if ((cause instanceof SQLException sql && DISK_FAULTS.contains(sql.getErrorCode() & 0xff))
          || String.valueOf(cause.getMessage()).contains("No space left on device")) {
        return true;
      }
    }
    return false;
  }

  /** Notes in a sealed copy which keys lack their ordered rows, before it is opened. */
  public static void noteUnknown(Path file, Set<Long> keyHashes) {
    try (Connection copy = OrderedCopy.connect(file)) {
      Statements.execute(copy, "BEGIN");
      FormerRows.create(copy);
      FormerRows rows = new FormerRows(copy);
      for (long keyHash : keyHashes) {
        rows.addUnknown(keyHash);
      }
      Statements.execute(copy, "COMMIT");
    } catch (SQLException e) {
      throw SqliteReplicationException.cannot("make a mirror of " + file, e);
    }
  }

  /** How many keys still lack their ordered rows. */
  public int unknownRows() {
    return copy.store().unknown().size();
  }

  /**
   * Notes durably in a sealed copy which of its rows are estimated, before it is opened.
   *
   * @param seed empty if the copy only supplies before-images
   */
  public static void noteEstimates(Path file, Optional<Seed> seed, long[] keyHashes) {
    try (Connection copy = OrderedCopy.connect(file)) {
      Statements.execute(copy, "PRAGMA main.synchronous=FULL");
      Statements.execute(copy, "BEGIN");
      Seed.create(copy);
      Seed.save(copy, seed);
      EstimatedKeys.add(copy, keyHashes);
      Statements.execute(copy, "COMMIT");
    } catch (SQLException e) {
      throw SqliteReplicationException.cannot("make a mirror of " + file, e);
    }
  }

  /**
   * Gives a sealed copy the spool of a mirror that has reached its position, before it is opened.
   */
  public static void inheritSpool(Path file, Path former) {
    try (Connection copy = OrderedCopy.connect(file);
        Query attach = new Query(copy, "ATTACH ?1 AS former")) {
      attach.bind(1, former.toString()).update();
      Statements.execute(copy, "PRAGMA main.synchronous=FULL");
      Statements.execute(copy, "BEGIN");
      Spool.inherit(copy);
      Statements.execute(copy, "COMMIT");
    } catch (SQLException e) {
      throw SqliteReplicationException.cannot("make a mirror of " + file, e);
    }
  }

  /** Empty unless this mirror waits for the order log to accept it. */
  public Optional<Seed> seed() {
    return seed;
  }

  @Override
  public boolean isSeeded() {
    return seed.isPresent();
  }

  /** Replaces that note. */
  public void seed(Optional<Seed> next) {
    change("write the mirror", () -> Seed.save(connection, next));
    seed = next;
  }

  /** See {@link EstimatedKeys}. */
  public boolean hasEstimates() {
    return estimates;
  }

  /** The writes that were pending at the seed have replicated. */
  public void forgetEstimates() {
    change("write the mirror", () -> EstimatedKeys.clear(connection));
    estimates = false;
  }

  /** Whether the spool gets the changes. It loses what it has when that ends. */
  public void feed(boolean wanted) {
    change("write the spool of the feed", () -> spool.enable(wanted));
    feeding = wanted;
    copy.side().watch(wanted ? this::changed : null);
  }

  private void spool(FeedPiece piece) {
    if (feeding) {
      spool.add(piece);
    }
  }

  /** Whether earlier positions stay readable until {@link #forgetUpTo}. */
  public void keepFormerRows(boolean wanted) {
    keepsFormerRows = wanted || unknownRows() > 0;
    copy.side().watchFormerRows(keepsFormerRows ? this::replacing : null);
  }

  private void replacing(RowImage row) throws SQLException {
    if (unknownRows() > 0 && copy.store().unknown().remove(row.keyHash())) {
      former.knownFrom(row.keyHash(), cutter.position());
    } else {
      former.add(row, cutter.position());
    }
  }

  /**
   * The application's file never stands before this state again. Its snapshots need the history of
   * its own writer window.
   */
  public void forgetUpTo(ReplicaState file) {
    change(
        "trim the mirror",
        () -> {
          former.trim(file.position());
          Decisions.trim(connection, file.position());
          RowEvents.trim(connection, Math.min(file.windowStart(), replica().state().windowStart()));
        });
  }

  /** See {@link SpareIndexes}. */
  public boolean omitsIndexes() {
    return omitsIndexes;
  }

  /** Open it again afterwards, also after a failure. */
  public void omitIndexes() {
    change("drop the mirror's spare indexes", () -> SpareIndexes.omit(connection));
  }

  /** Makes a snapshot, with all indexes, of a mirror that another thread is writing. */
  public static SqliteSnapshot snapshot(Path mirror, Path target) throws IOException {
    Files.deleteIfExists(target);
    PageCopy.copy(mirror, PrivateFiles.create(target));
    try (Connection copy = OrderedCopy.connect(target)) {
      var unused =
          DatabaseFile.text(copy, "PRAGMA main.journal_mode=DELETE"); // it is read without locks
      Statements.execute(copy, "BEGIN");
      SpareIndexes.restore(copy);
      Statements.execute(copy, "COMMIT");
    } catch (SQLException e) {
      throw SqliteReplicationException.cannot("make a snapshot of the mirror " + mirror, e);
    }
    return SqliteSnapshot.open(target);
  }

  @Override
  public ApplyTarget replica() {
    return copy.store();
  }

  @Override
  public void begin(long position, int origin, long millis) {
    cutter = new PieceCutter(position, origin, millis, options.maxRowBytes(), this::spool);
  }

  private void changed(
      TableSchema table,
      RowImage image,
      @Nullable StoredRow before,
      @Nullable StoredRow after,
      boolean vacated) {
    TableShape shape = shapes.computeIfAbsent(table, TableSchema::shape);
    RowImage old = before == null ? null : before.image(shape, image.keyHash());

    if (after != null) {
      RowImage now = after.image(shape, image.keyHash());

      if (old == null) {
        cutter.add(new RowChange('c', now.keyOnly(), now));
      } else if (vacated || !old.sameContent(now)) { // a consumer may have removed a vacated row
        cutter.add(new RowChange('u', old, now));
      }
    } else if (old != null) {
      cutter.add(new RowChange('d', old, old.keyOnly()));
    } else if (table.keyKind() == TableSchema.KeyKind.ROWID_ALIAS && isCounted(table)) {
      image.rowid().ifPresent(key -> cutter.used(table.name(), key));
    }
  }

  private boolean isCounted(TableSchema table) {
    return counted.computeIfAbsent(
        table,
        it -> {
          try {
            return Autoincrement.isDeclared(connection, it.name());
          } catch (SQLException e) {
            throw SqliteReplicationException.cannot("read the schema of the mirror", e);
          }
        });
  }

  @Override
  public void end() {
    try {
      former.flush();
      if (feeding && (cutter.hasRows() || cutter.hasUsedKeys() || spool.has(cutter.position()))) {
        cutter.end();
      }
      if (!keepsFormerRows) {
        former.raiseFloor(cutter.position());
      }
    } catch (SQLException e) {
      throw SqliteReplicationException.cannot("write the mirror", e);
    }
  }

  @Override
  public PreparedMigration prepare(Migration migration, long millis) {
    OrderedSchema changes = migration.schema();
    shapes.clear();
    counted.clear();
    begin(changes.position(), changes.origin(), millis);
    if (keepsFormerRows) {
      change(
          "keep the former rows",
          () -> {
            keepConverted(changes);
            former.flush();
          });
    }
    return copy.store().prepare(migration).reportingTo(applied -> note(changes, applied));
  }

  /** Keeps the rows of the tables whose former values a schema change destroys. */
  private void keepConverted(OrderedSchema changes) throws SQLException {
    KnownFile known = SchemaMemory.ofSnapshot(connection);
    for (MigratedTable next : known.behind(changes).tables().values()) {
      MigratedTable table = known.schema().tables().getOrDefault(next.id(), next);
      if (!table.equals(next)
          && (table.columns().stream().anyMatch(it -> next.column(it.id()).isEmpty())
              || !ColumnDeclarations.converted(table, next).isEmpty())) {
        try (MirrorRows rows = MirrorRows.open(file, options)) {
          rows.forEach(
              table.id(),
              replica().state().position(),
              row -> {
                replacing(row);
                return true;
              });
        }
      }
    }
  }

  /** A consumer must be rid of the rows that the new schema refuses before it makes the change. */
  private void note(OrderedSchema changes, AppliedSchema applied) {
    FileSchema before = applied.before().schema();
    FileSchema after = applied.after().schema();
    if (after.version() != before.version()) {
      applied.rows().all().forEach(row -> cutter.add(new RowChange('d', row, row.keyOnly())));
      cutter.schema(changes.changes(), before, after);
      try {
        for (RowImage row : applied.rows().all()) {
          replacing(row);
        }
        former.flush();
      } catch (SQLException e) {
        throw SqliteReplicationException.cannot("keep the former rows", e);
      }
    } else {
      cutter.indexes(
          changes.changes().stream().filter(part -> !part.getSearchIndexes().isEmpty()).toList());
    }
  }

  /** Keeps the spool within its limits; returns what it has then. */
  public SpoolSpan trim(long mostBytes, Duration mostAge) {
    return transact(
        "trim the spool of the feed",
        () -> {
          spool.trim(mostBytes, mostAge);
          return Spool.span(connection);
        });
  }

  /** The size of its pages that are not free. */
  public long usedBytes() {
    try {
      return MirrorCompaction.usedBytes(connection);
    } catch (SQLException e) {
      throw SqliteReplicationException.cannot("read the mirror", e);
    }
  }

  /**
   * Shrinks the file to those pages. Open it again afterwards, also after a failure.
   *
   * @param scratch a new file on a disk with room for them
   */
  public void compact(Path scratch) throws IOException {
    syncEachCommit(true);
    try {
      MirrorCompaction.run(connection, file, PrivateFiles.create(scratch));
    } catch (SQLException e) {
      throw new IOException(e.getMessage(), e);
    } finally {
      Files.deleteIfExists(scratch);
    }
  }

  /** Whether the next entries are durable at once. Its other changes always are. */
  public void syncEachCommit(boolean wanted) {
    if (wanted != syncsEachCommit) {
      try {
        Statements.execute(connection, "PRAGMA main.synchronous=" + (wanted ? "FULL" : "NORMAL"));
      } catch (SQLException e) {
        throw SqliteReplicationException.cannot("write the mirror", e);
      }
      syncsEachCommit = wanted;
    }
  }

  /** Makes all commits durable, also those of a process that was killed. */
  public void sync() throws IOException {
    new WalSync(Path.of(file + "-wal")).sync();
  }

  private <T> T transact(String what, Waiting.Action<T> action) {
    syncEachCommit(true);
    try {
      return Waiting.immediately(connection, what, action);
    } catch (SQLException e) {
      throw SqliteReplicationException.cannot(what, e);
    }
  }

  private interface Change {
    void run() throws SQLException;
  }

  private void change(String what, Change change) {
    var unused =
        transact(
            what,
            () -> {
              change.run();
              return true;
            });
  }

  @Override
  public void close() {
    copy.store().close();
  }
}
