package dev.marmot.sqlite.capture;

import dev.marmot.proto.v1.DeferredKeys;
import dev.marmot.sqlite.CaptureLimits;
import dev.marmot.sqlite.CapturedChanges;
import dev.marmot.sqlite.LogRow;
import dev.marmot.sqlite.ReplicaState;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.RowKey;
import dev.marmot.sqlite.capture.CaptureTable.Changed;
import dev.marmot.sqlite.capture.patch.BeforeImages;
import dev.marmot.sqlite.capture.patch.LogView;
import dev.marmot.sqlite.file.bookkeeping.BookkeepingMemory;
import dev.marmot.sqlite.file.bookkeeping.ChangeLog;
import dev.marmot.sqlite.file.bookkeeping.SchemaTracker;
import dev.marmot.sqlite.file.bookkeeping.SetBackCheck;
import dev.marmot.sqlite.file.bookkeeping.StoreOptions;
import dev.marmot.sqlite.file.codec.Slicer;
import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.db.Waiting;
import dev.marmot.sqlite.file.ddl.state.UncertainTable;
import dev.marmot.sqlite.file.document.WalRowids;
import dev.marmot.sqlite.file.kept.KeptAway;
import dev.marmot.sqlite.file.search.IndexCapture;
import dev.marmot.sqlite.file.table.RowReader.StoredRow;
import dev.marmot.sqlite.file.triggers.Hooks;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The capture connection: reads the log's tail and the rows behind it in one read transaction.
 * Confined to the origin thread, except for what says so.
 */
public final class CaptureSide implements AutoCloseable {
  /** A short prefix has at most the rows of a change set divided by this. */
  private static final int SHORT_PREFIX_DIVISOR = 4;

  private final Connection connection;
  private final BookkeepingMemory memory;
  private final InstantSource clock;
  private final Query begin;
  private final Query end;
  private final SchemaTracker<CaptureTable> tracker;
  private final KeyOwnerships ownerships;
  private final KeptAway keptAway;
  private final Query base;
  private final IndexCapture indexes;
  private final DocumentWatch documents;
  private final WalRowids wal;
  private final Query uncertain;
  private final OutgoingSchema schema;
  private final SetBackCheck setBack;
  private final Query newestSeq;
  private final Query mark;
  private final HeldBack heldBack;
  private final PrimaryKeyState keys;
  private final BeforeImages beforeImages;
  private final List<HeldBack.Entry> tooLarge = new ArrayList<>();
  private final List<HeldBack.Entry> withdrawn = new ArrayList<>();
  private final List<HeldBack.Entry> fits = new ArrayList<>();
  private final Map<String, Long> keysWithNull = new ConcurrentHashMap<>();
  private final Map<String, Long> largeKeys = new ConcurrentHashMap<>();

  /** Whether the read found that this file lacks rows of other nodes that its position includes. */
  private boolean kept;

  private volatile long seqFloor;
  private volatile Optional<OversizedWrite> lastOversized = Optional.empty();
  private volatile boolean sendsDocuments;
  private volatile BooleanSupplier writesAlone = () -> false;
  private long newestVersion = -1;
  private long newest;
  private @Nullable LogView view;

  private CaptureSide(
      Connection connection,
      Hooks hooks,
      BookkeepingMemory memory,
      WalRowids wal,
      BeforeImages beforeImages,
      StoreOptions options)
      throws SQLException {
    this.connection = connection;
    this.memory = memory;
    this.clock = options.clock();
    this.begin = new Query(connection, "BEGIN");
    this.end = new Query(connection, "ROLLBACK");
    KeyOwnerships owners = new KeyOwnerships(connection);
    this.ownerships = owners;
    this.tracker =
        SchemaTracker.open(
            connection,
            hooks,
            memory,
            (on, table, encoding) ->
                new CaptureTable(on, table, encoding, options.maxRowBytes(), owners),
            true,
            options.schema().isPresent());
    this.schema = new OutgoingSchema(connection);
    this.heldBack = HeldBack.open(connection, options.clock());
    this.indexes = new IndexCapture(connection);
    this.wal = wal;
    this.beforeImages = beforeImages;
    this.documents = new DocumentWatch(connection, tracker, wal, this::sendsDocuments);
    this.keys = new PrimaryKeyState(connection, tracker, () -> writesAlone.getAsBoolean());
    this.keptAway = new KeptAway(connection);
    this.newestSeq = new Query(connection, "SELECT max(seq) FROM main.__marmot_change_log");
    this.mark = ChangeLog.mark(connection);
    this.uncertain = UncertainTable.any(connection);
    this.setBack = new SetBackCheck(connection, memory);
    this.base = new Query(connection, "SELECT position FROM main.__marmot_state WHERE id=0");
  }

  public static CaptureSide open(
      Connection connection,
      Hooks hooks,
      BookkeepingMemory memory,
      WalRowids wal,
      BeforeImages beforeImages,
      StoreOptions options)
      throws SQLException {
    return new CaptureSide(connection, hooks, memory, wal, beforeImages, options);
  }

  /**
   * Changes by table whose key holds a NULL: they identify no row, and cannot travel. Thread-safe.
   */
  public Map<String, Long> keysWithNull() {
    return Map.copyOf(keysWithNull);
  }

  /** Changes by table whose key is too large to be kept, so that they cannot travel. */
  public Map<String, Long> largeKeys() {
    return Map.copyOf(largeKeys);
  }

  /** For reading outside a capture. */
  public Connection connection() {
    return connection;
  }

  /** Up to where the file has taken all ordered rows, if it has applied this position. */
  public long takenUpTo(long position) throws SQLException {
    return keptAway.deferred().getSinceMap().values().stream()
        .mapToLong(since -> since - 1)
        .reduce(position, Math::min);
  }

  /** Thread-safe. */
  public void sendDocuments(boolean wanted) {
    sendsDocuments = wanted;
  }

  /** See {@link dev.marmot.sqlite.ChangeSource#sendKeyStateIf}. Thread-safe. */
  public void sendKeyStateIf(BooleanSupplier alone) {
    writesAlone = alone;
  }

  /** Whether all nodes can apply the rows of full-text and R-Tree tables. Thread-safe. */
  public boolean sendsDocuments() {
    return sendsDocuments;
  }

  /** How many rows are too large to be sent. Thread-safe. */
  public int heldBack() {
    return heldBack.count();
  }

  /** The last one that a capture has met. Thread-safe. */
  public Optional<OversizedWrite> lastOversized() {
    return lastOversized;
  }

  /** Newest row of the change log that was ever read. Thread-safe. */
  public long seqFloor() {
    return seqFloor;
  }

  /**
   * Newest row of the change log. Completes the hooks first: the rows of a table that has just
   * appeared are in no log before.
   *
   * @param version another one after each commit: with the last one nothing has to be read
   */
  public long newestSeq(long version) throws SQLException {
    if (version != newestVersion || documents.isDue() || keys.isDue()) {

      if (!tracker.current()) {
        tracker.refresh(seqFloor);
      }
      if (documents.isNeeded()) {
        beginLogged();
        endLogged();
      }
      newest = newestSeq.number(0);
      if (keys.log(newest, memory.state().newestOwnSeq())) {
        newest = newestSeq.number(0);
      }
      newestVersion = version;
    }
    return newest;
  }

  public Optional<CapturedChanges> capture(long afterSeq, CaptureLimits limits, ReplicaState state)
      throws SQLException {
    Optional<CapturedChanges> captured = readConsistently(afterSeq, limits, state);
    if (captured.isPresent()) {
      // Before anything is sent: what the change set covers, it makes the applier forget.
      heldBack.save(tooLarge, withdrawn, fits);
    }
    return captured;
  }

  private Optional<CapturedChanges> readConsistently(
      long afterSeq, CaptureLimits limits, ReplicaState state) throws SQLException {
    beginLogged();
    try {
      long position = base.number(-1);
      if (!tracker.isKnown() || beforeImages.awaitsMirror(position)) {
        return Optional.empty();
      }
      Optional<CapturedChanges> read =
          read(
              afterSeq,
              tracker.known().isPresent() ? schema.begin(afterSeq, limits) : limits,
              state,
              position);
      if (read.isEmpty()) {
        return read;
      }
      view = LogView.of(view, connection, tracker.changeLog(), tracker.tables().schema());
      return Optional.of(beforeImages.describe(view, afterSeq, read.get(), this::shadowed));
    } finally {
      endLogged();
    }
  }

  private List<RowImage> shadowed(RowImage row, boolean inserted) throws SQLException {
    return keptAway.shadowed(
        Objects.requireNonNull(tracker.tables().named(row.table())).rowKey(row.key()),
        row.keyHash(),
        inserted);
  }

  /**
   * Begins a read transaction in which the change log names every changed row and document, and
   * which the before-images fit until {@link #endLogged}.
   */
  private void beginLogged() throws SQLException {
    documents.prepare();
    while (true) {
      boolean current;
      boolean begun = false;
      beforeImages.lock();
      try {
        begin.update();
        current = tracker.current();
        begun = current && !documents.findsChanged();
      } finally {
        if (!begun) {
          beforeImages.unlock();
          Waiting.undo(connection);
        }
      }
      if (begun) {
        return;
      } else if (current) {
        documents.log();
      } else {
        tracker.refresh(seqFloor);
        documents.prepare();
      }
    }
  }

  private void endLogged() throws SQLException {
    beforeImages.unlock();
    end.update();
  }

  private Optional<CapturedChanges> read(
      long afterSeq, CaptureLimits limits, ReplicaState state, long position) throws SQLException {
    setBack.run(state, newestSeq.number(0), seqFloor);
    LogTail tail = readTail(afterSeq, limits);
    if (tail.newest() == 0) {
      return Optional.empty();
    }
    seqFloor = Math.max(seqFloor, tail.newest());
    memory.seen(tail.newest());
    ownerships.begin();
    boolean withRowids = keys.begin();
    kept = keptAway.any();
    List<RowImage> rows = new ArrayList<>(tail.changed().size());
    tooLarge.clear();
    withdrawn.clear();
    fits.clear();
    boolean anyHeldBack = heldBack.any();
    long bytes = 0;
    long maxSeq = 0;
    long cost = 0;
    int most = tail.fits() ? limits.rows() : limits.part();
    ChangedRows stored = new ChangedRows(List.copyOf(tail.changed().values()));
    for (Map.Entry<RowKey, Changed> entry : tail.changed().entrySet()) {
      Changed changed = entry.getValue();
      long hash = changed.table().keyHash(entry.getKey());
      boolean over = kept && keptAway.from(entry.getKey(), hash);
      StoredRow row = stored.next();
      long large = row == null ? 0 : row.tooLarge(); // its bytes
      if (large > 0 && !changed.withdrawn()) {
        tooLarge.add(heldBack(entry.getKey(), changed, large));
        lastOversized =
            Optional.of(
                new OversizedWrite(changed.table().name(), changed.key(), large, changed.seq()));
        maxSeq = changed.seq();
        continue;
      }
      // Of a withdrawn row the order log shall say that nothing is there.
      RowImage image =
          changed.table().image(changed, large > 0 ? null : row, hash, over, withRowids);
      bytes += Slicer.rawBytes(image);
      if ((cost >= most || (bytes > limits.bytes() && !rows.isEmpty()))
          && PartEnd.mayPrecede(image, changed, rows)) {
        new PartEnd(tracker, keptAway, tail.changed(), maxSeq, kept).addTo(rows, tail.newest());
        return Optional.of(changes(rows, afterSeq, maxSeq, state, position, false));
      }
      rows.add(image);
      cost += tail.fits() ? 1 : changed.table().cost();
      maxSeq = changed.seq();
      if (large > 0) {
        withdrawn.add(heldBack(entry.getKey(), changed, large));
      } else if (anyHeldBack) {
        fits.add(heldBack(entry.getKey(), changed, 0));
      }
    }
    CapturedChanges changes =
        changes(rows, afterSeq, tail.newest(), state, position, tail.complete());
    return Optional.of(indexes.addTo(changes, tracker.known(), afterSeq));
  }

  /**
   * Where tables merge, a short prefix is tried first, so that the key histories stay in memory.
   */
  private LogTail readTail(long afterSeq, CaptureLimits limits) throws SQLException {
    LogTail tail = new LogTail(tracker, limits, keysWithNull, largeKeys);
    memory.commitEnds().forgetBefore(afterSeq);
    int all = limits.rows();
    for (int most :
        beforeImages.isActive()
            ? List.of(Math.max(1, all / SHORT_PREFIX_DIVISOR), all)
            : List.of(all)) {
      tail.read(afterSeq, most);
      if (limits.prefix() != CaptureLimits.Prefix.NEVER && !tail.fits() && mayEndEarly()) {
        tail.endAtCommit(
            memory.commitEnds().newestIn(afterSeq, tail.newest()), newestSeq.number(0));
      }
      if (tail.fits()) {
        break;
      }
    }
    return tail;
  }

  /** Documents, and the rows of a migration, are logged after the transactions that wrote them. */
  private boolean mayEndEarly() throws SQLException {
    return !documents.isNeeded() && schema.isSettled() && uncertain.number(0) == 0;
  }

  private static HeldBack.Entry heldBack(RowKey key, Changed changed, long bytes) {
    return new HeldBack.Entry(changed.table().id(), key.canonical(), changed.seq(), bytes);
  }

  private CapturedChanges changes(
      List<RowImage> rows,
      long afterSeq,
      long maxSeq,
      ReplicaState state,
      long position,
      boolean complete)
      throws SQLException {
    long newest = complete ? maxSeq : newestSeq.number(0);
    boolean unfinished = !complete || uncertain.number(0) != 0;
    boolean exact = !unfinished && !kept && tooLarge.isEmpty() && heldBack.count() == 0;
    return new CapturedChanges(
        rows,
        maxSeq,
        new LogRow(newest, (int) mark.bind(1, newest).number(0)),
        position,
        state.schemaVersion(),
        state.file(),
        complete,
        schema.changes(),
        clock.millis(),
        unfinished && !kept,
        complete ? schema.checksums(tracker.known().filter(known -> exact)) : List.of(),
        keys.with(rows, afterSeq, maxSeq, complete),
        kept ? keptAway.deferred() : DeferredKeys.getDefaultInstance());
  }

  @Override
  public void close() throws SQLException {
    try (connection;
        wal) {
      heldBack.close();
    }
  }
}
