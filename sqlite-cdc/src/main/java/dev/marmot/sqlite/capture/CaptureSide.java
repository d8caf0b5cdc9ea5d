package dev.marmot.sqlite.capture;

import dev.marmot.proto.v1.DeferredKeys;
import dev.marmot.sqlite.CaptureLimits;
import dev.marmot.sqlite.CapturedChanges;
import dev.marmot.sqlite.LogRow;
import dev.marmot.sqlite.ReplicaState;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.RowKey;
import dev.marmot.sqlite.capture.patch.BeforeImages;
import dev.marmot.sqlite.capture.patch.LogView;
import dev.marmot.sqlite.capture.patch.RowEdits;
import dev.marmot.sqlite.file.bookkeeping.BookkeepingMemory;
import dev.marmot.sqlite.file.bookkeeping.ChangeLog;
import dev.marmot.sqlite.file.bookkeeping.OutgrownStatistics;
import dev.marmot.sqlite.file.bookkeeping.SchemaTracker;
import dev.marmot.sqlite.file.bookkeeping.SetBackCheck;
import dev.marmot.sqlite.file.bookkeeping.StoreOptions;
import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.db.Waiting;
import dev.marmot.sqlite.file.ddl.state.UncertainTable;
import dev.marmot.sqlite.file.document.WalRowids;
import dev.marmot.sqlite.file.kept.KeptAway;
import dev.marmot.sqlite.file.scratch.Scratch;
import dev.marmot.sqlite.file.search.IndexCapture;
import dev.marmot.sqlite.file.triggers.Hooks;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.InstantSource;
import java.util.LinkedHashMap;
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

  /** The key histories need the heap, so parts that wait get only their limit divided by this. */
  private static final int PARTS_DIVISOR = 16;

  /** So many deferred keys take about 20 KB of an entry. */
  private static final int NAMED_KEYS = 1_000;

  /** And so many about 320 KB, which still fit it. */
  private static final int MOST_NAMED_KEYS = 21_000;

  private final Connection connection;
  private final BookkeepingMemory memory;
  private final InstantSource clock;
  private final Query begin;
  private final Query end;
  private final SchemaTracker<CaptureTable> tracker;
  private final KeyOwnerships ownerships;
  private final KeptAway keptAway;
  private final int namedKeys;
  private final Query base;
  private final IndexCapture indexes;
  private final DocumentWatch documents;
  private final WalRowids wal;
  private final Query uncertain;
  private final OutgoingSchema schema;
  private final SetBackCheck setBack;
  private final Query newestSeq;
  private final OutgrownStatistics statistics;
  private final Query mark;

  private final PrimaryKeyState keys;
  private final BeforeImages beforeImages;
  private final LaterParts laterParts;
  private final Map<String, Long> withoutKey = new ConcurrentHashMap<>();

  /** Whether the read found that this file lacks rows of other nodes that its position includes. */
  private boolean kept;

  /** Whether it found more than one change set takes, and has to be repeated for all parts. */
  private boolean large;

  private volatile long seqFloor;

  private volatile boolean hasUnsupported;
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
                new CaptureTable(on, table, encoding, options.largeValues(), owners),
            true,
            options.schema().isPresent());
    this.schema = new OutgoingSchema(connection);

    this.indexes = new IndexCapture(connection);
    this.wal = wal;
    this.laterParts =
        new LaterParts(new Scratch(connection, options.historyBytes() / PARTS_DIVISOR));
    this.beforeImages = beforeImages;
    this.documents = new DocumentWatch(connection, tracker, wal, this::sendsDocuments);
    this.keys = new PrimaryKeyState(connection, tracker, () -> writesAlone.getAsBoolean());
    this.keptAway = new KeptAway(connection);
    this.namedKeys = options.bound(NAMED_KEYS);
    this.newestSeq = new Query(connection, "SELECT max(seq) FROM main.__marmot_change_log");
    this.statistics = new OutgrownStatistics(connection);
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

  /** By table, the newest captured log row whose key is NULL or too large. Thread-safe. */
  public Map<String, Long> withoutKey() {
    return Map.copyOf(withoutKey);
  }

  /** Whether the last look at the log has met a table that cannot replicate. Thread-safe. */
  public boolean hasUnsupported() {
    return hasUnsupported;
  }

  /** See {@link KeyOwnerships#overruns}. Thread-safe. */
  public Map<String, Long> overruns() {
    return ownerships.overruns();
  }

  /** For reading outside a capture. */
  public Connection connection() {
    return connection;
  }

  /**
   * Up to where the file has taken all ordered rows at this position. The oldest key comes first.
   */
  public long takenUpTo(long position) throws SQLException {
    return keptAway.deferred(1).getSinceMap().values().stream()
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
      hasUnsupported = !tracker.tables().schema().unsupported().isEmpty();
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
    Optional<CapturedChanges> captured = laterParts.after(afterSeq);
    if (captured.isEmpty()) {
      statistics.check(newest);
      captured = readConsistently(afterSeq, limits, state, false);
      captured = large ? readAllParts(afterSeq, limits, state) : captured;
    }
    return captured;
  }

  /** Returns the first part. The applier waits meanwhile, but without the write lock. */
  private Optional<CapturedChanges> readAllParts(
      long afterSeq, CaptureLimits limits, ReplicaState state) throws SQLException {
    beforeImages.turn().lock();
    try {
      return readConsistently(afterSeq, limits, state, true);
    } catch (SQLException | RuntimeException e) {
      laterParts.close();
      throw e;
    } finally {
      beforeImages.turn().unlock();
    }
  }

  private Optional<CapturedChanges> readConsistently(
      long afterSeq, CaptureLimits limits, ReplicaState state, boolean allParts)
      throws SQLException {
    large = false;
    beginLogged();
    try {
      long position = base.number(-1);
      if (!tracker.isKnown() || beforeImages.awaitsMirror(position)) {
        return Optional.empty();
      }
      setBack.run(state, newestSeq.number(0), seqFloor);
      CaptureLimits due = tracker.known().isPresent() ? schema.begin(afterSeq, limits) : limits;
      LogTail tail = allParts ? readWholeTail(afterSeq, due) : readTail(afterSeq, due);
      return tail.newest() == 0
          ? Optional.empty()
          : read(tail, due, new Moment(afterSeq, state, position, clock.millis(), allParts));
    } finally {
      endLogged();
    }
  }

  /** What all parts of one capture share. */
  private record Moment(
      long afterSeq, ReplicaState state, long position, long millis, boolean allParts) {}

  private List<RowImage> shadowed(RowImage row, boolean inserted) throws SQLException {
    return keptAway.shadowed(key(row), row.keyHash(), inserted);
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

  private Optional<CapturedChanges> read(LogTail tail, CaptureLimits limits, Moment at)
      throws SQLException {
    boolean joined = limits.joinsParts() && !at.allParts();
    large = joined && !tail.fits();
    if (large) {
      return Optional.empty();
    }
    seqFloor = Math.max(seqFloor, tail.newest());
    memory.seen(tail.newest());
    ownerships.begin();
    kept = keptAway.any();

    TailRows rows = new TailRows(tail, kept ? keptAway : null, keys.begin());
    TailRows.Part part = rows.next(limits);
    large = joined && part.cut();
    if (large) {
      return Optional.empty();
    }
    if (part.cut() && !at.allParts()) {
      new PartEnd(tracker, keptAway, tail.changed(), part.maxSeq(), kept)
          .addTo(part.rows(), tail.newest());
    }

    view = LogView.of(view, connection, tracker.changeLog(), tracker.tables().schema());
    CapturedChanges first = changes(tail, part, at);
    RowEdits edits =
        beforeImages.edits(
            view, at.afterSeq(), first, this::shadowed, laterParts.scratch(), at.allParts());
    CapturedChanges captured = beforeImages.describe(edits, first);
    while (part.cut() && at.allParts()) {
      long afterSeq = part.maxSeq();
      part = rows.next(limits);
      laterParts.add(afterSeq, beforeImages.describe(edits, changes(tail, part, at)));
    }

    return Optional.of(captured);
  }

  private LogTail readWholeTail(long afterSeq, CaptureLimits limits) throws SQLException {
    CaptureLimits all = new CaptureLimits(Integer.MAX_VALUE, Long.MAX_VALUE).upTo(limits.maxSeq());
    LogTail tail = new LogTail(tracker, all, withoutKey, laterParts.scratch().map());
    tail.read(afterSeq, all.rows());
    return tail;
  }

  /**
   * Where tables merge, a short prefix is tried first, so that the key histories stay in memory.
   */
  private LogTail readTail(long afterSeq, CaptureLimits limits) throws SQLException {
    LogTail tail = new LogTail(tracker, limits, withoutKey, new LinkedHashMap<>());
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

  /** Beyond the keys that any record names, one that travels alone names those of its own rows. */
  private DeferredKeys deferred(List<RowImage> rows, Moment at) throws SQLException {
    DeferredKeys.Builder named = keptAway.deferred(namedKeys).toBuilder();
    for (RowImage row : rows) {
      if (row.over()
          && named.hasOthersSince()
          && !at.allParts()
          && named.getSinceCount() < MOST_NAMED_KEYS) {
        named.putSince(row.keyHash(), keptAway.deferredSince(key(row), at.position() + 1));
      }
    }
    return named.build();
  }

  private RowKey key(RowImage row) throws SQLException {
    return Objects.requireNonNull(tracker.tables().named(row.table())).rowKey(row.key());
  }

  private CapturedChanges changes(LogTail tail, TailRows.Part part, Moment at) throws SQLException {
    boolean complete = !part.cut() && tail.complete();
    long newest = complete ? part.maxSeq() : newestSeq.number(0);
    boolean unfinished = !complete || uncertain.number(0) != 0;
    boolean exact = !unfinished && !kept;
    CapturedChanges changes =
        new CapturedChanges(
            part.rows(),
            part.maxSeq(),
            new LogRow(newest, (int) mark.bind(1, newest).number(0)),
            at.position(),
            at.state().schemaVersion(),
            at.state().file(),
            complete,
            schema.changes(),
            at.millis(),
            unfinished && !kept,
            complete ? schema.checksums(tracker.known().filter(known -> exact)) : List.of(),
            keys.with(part.rows(), at.afterSeq(), part.maxSeq(), complete),
            kept ? deferred(part.rows(), at) : DeferredKeys.getDefaultInstance());
    return indexes.addTo(changes, tracker.known(), at.afterSeq());
  }

  @Override
  public void close() throws SQLException {
    try (connection;
        wal) {
      laterParts.close();
    }
  }
}
