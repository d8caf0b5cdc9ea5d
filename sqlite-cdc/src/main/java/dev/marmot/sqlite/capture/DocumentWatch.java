package dev.marmot.sqlite.capture;

import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.file.bookkeeping.ChangeLog;
import dev.marmot.sqlite.file.bookkeeping.SchemaTracker;
import dev.marmot.sqlite.file.db.ApplicationTransactions;
import dev.marmot.sqlite.file.db.CastQuery;
import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.file.db.Waiting;
import dev.marmot.sqlite.file.document.DocumentHashes;
import dev.marmot.sqlite.file.document.HashTable;
import dev.marmot.sqlite.file.document.RowidRanges;
import dev.marmot.sqlite.file.document.WalRowids;
import dev.marmot.sqlite.file.triggers.HookSql;
import dev.marmot.sqlite.schema.TableSchema;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/**
 * Does for documents what triggers do for other rows: puts the rowids of changed ones into the
 * change log (docs/internals/sqlite.md#search-indexes). Confined to the origin thread.
 */
final class DocumentWatch {
  /** Documents in one write transaction: some milliseconds. */
  private static final int STEP = 1_000;

  private static final int MOST_COMPARED_UNDER_LOCK = 10_000;
  private static final long NONE = Long.MIN_VALUE;

  private final Connection connection;
  private final SchemaTracker<CaptureTable> tracker;
  private final WalRowids wal;
  private final BooleanSupplier allowed;

  /** Version of the schema whose documents are watched. */
  private long watched = NONE;

  /** With what {@link #wal} has, these cover all changed documents. */
  private RowidRanges open = new RowidRanges();

  /** Of those, the rowids of commits that the last comparison may not have seen. */
  private RowidRanges late = new RowidRanges();

  private List<Batch> found = List.of();

  private enum Kind {
    WRITTEN,
    /** Of a table that is new, as the rows of any new table are resent. */
    NEW,
    INHERITED
  }

  @SuppressWarnings("ArrayRecordComponent") // never changed nor compared
  private record Batch(DocumentHashes hashes, Kind kind, long[] rowids) {}

  /**
   * @param allowed whether documents are sent yet
   */
  DocumentWatch(
      Connection connection,
      SchemaTracker<CaptureTable> tracker,
      WalRowids wal,
      BooleanSupplier allowed) {
    this.connection = connection;
    this.tracker = tracker;
    this.wal = wal;
    this.allowed = allowed;
  }

  private Collection<TableSchema> tables() {
    return tracker.tables().schema().documents().values();
  }

  boolean isNeeded() {
    return !tables().isEmpty() && tracker.isKnown() && allowed.getAsBoolean();
  }

  /** Whether there is something to compare although nobody has committed. */
  boolean isDue() {
    return watched == NONE && isNeeded();
  }

  /** Call before a read transaction begins. A dropped table writes none of its pages. */
  void prepare() throws SQLException {
    long version = isNeeded() ? tracker.schemaVersion() : NONE;
    if (version != watched) {
      // No sync under the write lock: the origin syncs before it sends.
      Statements.execute(connection, "PRAGMA synchronous=NORMAL");
      watched = version;
      // A shadow table has the key, and that of an R-Tree the node in place of the coordinates.
      int columns = tables().stream().mapToInt(table -> 1 + table.columns().size()).max().orElse(0);
      wal.follow(version == NONE ? 0 : columns);
    }
    if (watched != NONE) {
      open.add(wal.take());
    }
  }

  /**
   * Whether the read transaction, whose schema is current, has documents that need {@link #log}.
   */
  boolean findsChanged() throws SQLException {
    if (watched == NONE) {
      return false;
    }
    late = new RowidRanges();
    takeLate();
    found = find(open);
    if (found.isEmpty()) {
      open = late;
    }
    return !found.isEmpty();
  }

  private void takeLate() {
    RowidRanges written = wal.take();
    late.add(written);
    open.add(written);
  }

  private List<Batch> find(RowidRanges written) throws SQLException {
    List<Batch> batches = new ArrayList<>();
    for (TableSchema table : tables()) {
      DocumentHashes hashes =
          Objects.requireNonNull(tracker.tables().withId(table.id())).documents().orElseThrow();
      long[] changed = hashes.changed(written);
      if (changed.length > 0) {
        // The application writes here, so these are the documents that it knows.
        split(new Batch(hashes, Kind.INHERITED, hashes.inherited()), batches);
        boolean isNew = written.isAll() && !HashTable.hasAny(connection, table.id());
        split(new Batch(hashes, isNew ? Kind.NEW : Kind.WRITTEN, changed), batches);
      }
    }
    return batches;
  }

  private static void split(Batch all, List<Batch> batches) {
    for (int from = 0; from < all.rowids().length; from += STEP) {
      int to = Math.min(all.rowids().length, from + STEP);
      batches.add(new Batch(all.hashes(), all.kind(), Arrays.copyOfRange(all.rowids(), from, to)));
    }
  }

  private static long size(List<Batch> batches) {
    return batches.stream().mapToLong(batch -> batch.rowids().length).sum();
  }

  /**
   * Logs what was found, outside a transaction. The last step adds what was written since, so that
   * a read transaction that begins at once finds nothing more.
   */
  void log() throws SQLException {
    List<Batch> rest = found;
    found = List.of();
    while (size(rest) > STEP) {
      List<Batch> step = rest.subList(0, 1);
      long[] held = {0};
      boolean done =
          inTurn(
              () -> {
                long begin = System.nanoTime();
                write(step);
                held[0] = System.nanoTime() - begin;
                return true;
              });
      if (!done) {
        return;
      }
      rest = rest.subList(1, rest.size());
      LockSupport.parkNanos(held[0]); // SQLite's lock is not fair
    }
    List<Batch> last = rest;
    boolean[] complete = {false};
    boolean done =
        inTurn(
            () -> {
              write(last);
              complete[0] = writeLate();
              return true;
            });
    if (done) {
      open = complete[0] ? new RowidRanges() : late;
    }
  }

  private boolean writeLate() throws SQLException {
    takeLate();
    if (!late.isWithin(MOST_COMPARED_UNDER_LOCK)) {
      return false;
    }
    List<Batch> more = find(late);
    if (size(more) > STEP) {
      return false;
    }
    write(more);
    return true;
  }

  /** False if the application has changed the schema. */
  private boolean inTurn(Waiting.Action<Boolean> action) throws SQLException {
    return ApplicationTransactions.of(connection)
        .turn(false)
        .write(connection, "log changed documents", () -> tracker.current() && action.run());
  }

  /** The applier may have logged or replaced a document since it was found. */
  private void write(List<Batch> batches) throws SQLException {
    for (Batch batch : batches) {
      DocumentHashes hashes = batch.hashes();
      long number = hashes.table().id() + (batch.kind() == Kind.WRITTEN ? 0 : HookSql.RESENT);
      try (CastQuery insert = ChangeLog.insertion(connection, number, 1)) {
        for (long rowid : batch.rowids()) {
          boolean changed = hashes.isChanged(rowid);
          if (batch.kind() == Kind.INHERITED ? !changed && hashes.isInherited(rowid) : changed) {
            insert.bind(List.of(new SqliteValue.Int(rowid))).update();
            hashes.note(rowid, false);
          }
        }
      }
    }
  }
}
