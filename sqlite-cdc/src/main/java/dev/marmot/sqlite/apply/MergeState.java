package dev.marmot.sqlite.apply;

import dev.marmot.sqlite.Conflict;
import dev.marmot.sqlite.Decision;
import dev.marmot.sqlite.MergePhase;
import dev.marmot.sqlite.ReplicaState;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.capture.patch.BeforeImages;
import dev.marmot.sqlite.capture.patch.Decisions;
import dev.marmot.sqlite.capture.patch.LogView;
import dev.marmot.sqlite.capture.patch.MergePolicy;
import dev.marmot.sqlite.capture.patch.RememberedRows;
import dev.marmot.sqlite.capture.patch.RenumberedRow;
import dev.marmot.sqlite.capture.patch.RowEvents;
import dev.marmot.sqlite.capture.patch.StoredTimes;
import dev.marmot.sqlite.file.bookkeeping.BookkeepingMemory;
import dev.marmot.sqlite.file.bookkeeping.ChangeLog;
import dev.marmot.sqlite.file.bookkeeping.SchemaTracker;
import dev.marmot.sqlite.file.bookkeeping.StoreOptions;
import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.file.db.Waiting;
import dev.marmot.sqlite.file.ddl.FileSchema;
import dev.marmot.sqlite.file.ddl.state.UncertainTable;
import dev.marmot.sqlite.file.scratch.Scratch;
import dev.marmot.sqlite.file.table.TableSet;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * What the write connection keeps for merging between transactions, and what the present one has to
 * tell the {@link BeforeImages} when it commits. Confined to the applier thread.
 */
public final class MergeState {
  private final Connection connection;
  private final BookkeepingMemory memory;
  private final SchemaTracker<TableWriter> tracker;
  private final StoreOptions options;
  private final Scratch scratch;
  private final Map<String, Boolean> merges = new HashMap<>();

  /**
   * Key hashes of a copy's rows that were pending at its donor, whose ordered rows are not known.
   */
  private final Set<Long> leftOut = new HashSet<>();

  private @Nullable BeforeImages images;
  private @Nullable LogView view;
  private @Nullable DeclaredForeignKeys foreignKeys;
  private @Nullable Decisions decisions;
  private @Nullable RowEvents history;
  private @Nullable StoredTimes times;
  private MergePolicy committed;
  private MergePhase committedPhase;
  private final AtomicLong appliedSinceRetry = new AtomicLong();
  private Set<Long> uncertain = Set.of();

  /**
   * The reading of the schema under which they were listed; only a migration makes a table
   * uncertain.
   */
  private @Nullable TableSet<?> uncertainIn;

  /** Thread-safe. */
  private final Map<String, Warning> lastWarnings = new ConcurrentSkipListMap<>();

  // Of the present transaction.
  private MergePolicy policy;
  private MergePhase phase;
  private boolean wrote;
  private final Set<Long> lost = new HashSet<>();
  private final Set<Long> rebased = new HashSet<>();
  private final Map<Long, Long> cancelled = new HashMap<>();
  private final Set<Long> invalid = new HashSet<>();
  private final Map<String, Warning> warnings = new HashMap<>();
  private final List<RenumberedRow> renumbered = new ArrayList<>();
  private final Map<Long, RenumberedRow> arrived = new HashMap<>();
  private long covered;
  private long scanUpTo;
  private boolean invalidates;

  MergeState(
      Connection connection,
      BookkeepingMemory memory,
      SchemaTracker<TableWriter> tracker,
      StoreOptions options) {
    this.connection = connection;
    this.memory = memory;
    this.tracker = tracker;
    this.options = options;
    this.scratch = new Scratch(connection, options.historyBytes());
    this.committed = memory.meta(MergePolicy.KEY).map(MergePolicy::parse).orElse(MergePolicy.MERGE);
    this.policy = committed;
    this.committedPhase = memory.phase();
    this.phase = committedPhase;
  }

  /** Call once for the application's file, and never for a copy. */
  public BeforeImages rememberRows() throws SQLException {
    images = new BeforeImages(options, committed, memory.state(), ChangeLog.newest(connection));
    return images;
  }

  /**
   * @param newest row of the change log; empty in a schema change, which may have logged rows
   *     itself, and under a schema that is not captured yet
   */
  void begin(OptionalLong newest) throws SQLException {
    policy(committed);
    phase = committedPhase;
    wrote = false;
    lost.clear();
    rebased.clear();
    cancelled.clear();
    invalid.clear();
    renumbered.clear();
    arrived.clear();
    covered = memory.state().newestOwnSeq();
    warnings.clear();
    invalidates = false;

    uncertainIn = uncertain.isEmpty() ? uncertainIn : null; // they may have been compared since
    scanUpTo = newest.orElse(0);
  }

  /**
   * Brings the key histories up to the start of this transaction. Call before it reads a pending
   * key.
   */
  void scan() throws SQLException {
    if (images != null && images.unscanned(scanUpTo) > 0) {
      images.scan(view(), scanUpTo);
    }
  }

  /**
   * Outside a transaction: reads the log without the write lock, if more rows than this are new.
   */
  void scanAhead(long newest, long few) throws SQLException {
    if (images != null && images.unscanned(newest) > few) {
      Statements.execute(connection, "BEGIN");
      try {
        var unused = scanAll();
      } finally {
        Waiting.undo(connection);
      }
    }
  }

  /** Reads the log as far as the open transaction sees it; false if that sees another schema. */
  boolean scanAll() throws SQLException {
    boolean known = tracker.current() && tracker.isKnown();
    if (known && images != null) {
      images.scan(view(), ChangeLog.newest(connection));
    }
    return known;
  }

  private LogView view() {
    view = LogView.of(view, connection, tracker.changeLog(), tracker.tables().schema());
    return view;
  }

  Scratch scratch() {
    return scratch;
  }

  /** Call before the write lock is taken, which must not be held while a long capture runs. */
  void awaitTurn() {
    if (images != null && !images.turn().isHeldByCurrentThread()) {
      images.turn().lock();
    }
  }

  /** The transaction is over. */
  void end() {
    if (images != null && images.turn().isHeldByCurrentThread()) {
      images.turn().unlock();
    }
    scratch.close();
  }

  ChangeLog changeLog() {
    return tracker.changeLog();
  }

  MergePolicy policy() {
    return policy;
  }

  @SuppressWarnings("ReferenceEquality") // each change makes another object
  private void policy(MergePolicy next) {
    if (next != policy) {
      policy = next;
      merges.clear();
    }
  }

  public void changePolicy(MergePolicy next) throws SQLException {
    next.save(connection);
    policy(next);
  }

  MergePhase phase() {
    return phase;
  }

  public void changePhase(MergePhase next) throws SQLException {
    if (!next.equals(phase)) {
      try (Query query = new Query(connection, "REPLACE INTO main.__marmot_meta VALUES(?1,?2)")) {
        query.bind(1, MergePhase.KEY).bind(2, next.text()).update();
      }
      phase = next;
    }
  }

  /** Between transactions; empty unless a mirror decides. */
  Optional<MergePhase> mirrorPhase() {
    boolean oneWriter = memory.state().writers().hasOneWriter();
    return Optional.of(committedPhase).filter(it -> it.needsMirror(oneWriter));
  }

  boolean isActive() {
    return images != null && images.isActive();
  }

  boolean merges(String table) {
    return merges.computeIfAbsent(table, policy::merges);
  }

  /** Empty for a copy. */
  Optional<RememberedRows> remembered(long position, long ownSeq, Set<Long> vacated) {
    return Optional.ofNullable(images).map(it -> it.remembered(view(), position, ownSeq, vacated));
  }

  /** Whether what is remembered of a pending row still holds. */
  boolean isValid(long keyHash) {
    return !invalidates && !isRenumbered(keyHash);
  }

  /**
   * All that this transaction has done to the keys of the row that has this key now, as one step.
   */
  Optional<RenumberedRow> renumbering(long keyHash) {
    return invalidates ? Optional.empty() : Optional.ofNullable(arrived.get(keyHash));
  }

  boolean isRenumbered(long keyHash) {
    return invalid.contains(keyHash);
  }

  DeclaredForeignKeys foreignKeys() throws SQLException {
    if (foreignKeys == null || !foreignKeys.areOf(tracker.tables())) {
      if (foreignKeys != null) {
        foreignKeys.close();
      }
      foreignKeys = null; // also if the reading fails
      foreignKeys = DeclaredForeignKeys.read(connection, tracker.tables());
    }
    return foreignKeys;
  }

  /** Only a mirror has their table. */
  Decisions decisions() throws SQLException {
    decisions = decisions == null ? new Decisions(connection) : decisions;
    return decisions;
  }

  /** Only a mirror has its table. */
  RowEvents history() throws SQLException {
    history = history == null ? new RowEvents(connection) : history;
    return history;
  }

  /** Only a mirror has their table. */
  StoredTimes times() throws SQLException {
    times = times == null ? new StoredTimes(connection) : times;
    return times;
  }

  /** What the mirror of the application's file has decided about a change set. */
  Decision decided(long position, long number) throws SQLException {
    BeforeImages ofFile = Objects.requireNonNull(images);
    return ofFile.locked(() -> ofFile.mirror().decision(position, number, scratch));
  }

  /** Whether {@link #uncertainTables} is worth asking; quick enough for every row. */
  @SuppressWarnings("ReferenceEquality") // each reading makes another object
  boolean mayHaveUncertainTables() {
    return !uncertain.isEmpty() || tracker.tables() != uncertainIn;
  }

  /** The identities of the tables that await a comparison with the other nodes. */
  @SuppressWarnings("ReferenceEquality") // each reading makes another object
  public Set<Long> uncertainTables() throws SQLException {
    if (tracker.tables() != uncertainIn) {
      uncertain =
          UncertainTable.list(connection, tracker.known().orElse(FileSchema.EMPTY)).stream()
              .map(UncertainTable::id)
              .collect(Collectors.toSet());
      uncertainIn = tracker.tables();
    }
    return uncertain;
  }

  /** A row was stored, or deleted if it is a tombstone. */
  void wrote(RowImage row) {
    wrote = true;
    if (!leftOut.isEmpty()) {
      leftOut.remove(row.keyHash());
    }
  }

  /** Rows were written in other ways, or made pending. */
  public void wroteRows() {
    wrote = true;
  }

  /** Pending rows, or the change log, were changed in other ways. */
  public void invalidate() {
    invalidates = true;
  }

  /** This node's change sets up to this change log row are applied. */
  void ownApplied(long maxSeq) {
    covered = maxSeq;
  }

  /** A pending row gets another key, or keeps it and may get other references. */
  void renumber(long from, long to, UnaryOperator<RowImage> change) {
    RenumberedRow step = new RenumberedRow(from, to, covered, change);
    renumbered.add(step);
    RenumberedRow earlier = arrived.remove(from);
    arrived.put(to, earlier == null ? step : earlier.then(step));
    invalid.add(from);
    invalid.add(to);
    wrote = true;
  }

  void foreignWrite() {
    if (images != null) {
      images.foreignWrite();
    }
  }

  /** The resend in this change log row is cancelled, so its key is no longer pending. */
  void cancelled(long keyHash, long seq) {
    cancelled.put(keyHash, seq);
  }

  /** Rows that were applied since the deferred keys were last tried. */
  AtomicLong appliedSinceRetry() {
    return appliedSinceRetry;
  }

  Set<Long> lost() {
    return lost;
  }

  Set<Long> rebased() {
    return rebased;
  }

  /**
   * A write could not be undone, or a row was renumbered. Immutable.
   *
   * @param migrated whether its table has just been changed
   */
  public record Warning(Conflict entry, boolean migrated) {}

  void warn(Conflict entry, boolean migrated) {
    boolean renumbered = entry.reason() == Conflict.Reason.RENUMBERED;
    if (!policy.isDisposable(entry.losing().table())) {
      warnings.put(renumbered + entry.losing().table(), new Warning(entry, migrated));
    }
  }

  /** Of each table, the last entry of either kind since the start. Thread-safe. */
  public List<Warning> lastWarnings() {
    return List.copyOf(lastWarnings.values());
  }

  public Set<Long> leftOut() {
    return leftOut;
  }

  /**
   * Runs the commit.
   *
   * @param keepsAway whether the file has, or had, shadowed rows
   */
  void commit(ReplicaState state, boolean keepsAway, Waiting.Action<Integer> commit)
      throws SQLException {
    Waiting.Action<Boolean> both =
        () -> {
          var unused = commit.run();
          if (!policy.equals(committed)) {
            memory.meta(MergePolicy.KEY, policy.text());
          }
          committed = policy;
          if (!phase.equals(committedPhase)) {
            memory.meta(MergePhase.KEY, phase.text());
          }
          committedPhase = phase;
          lastWarnings.putAll(warnings);
          if (images != null) {
            images.committed(
                new BeforeImages.Commit(
                    state, policy, lost, rebased, cancelled, renumbered, invalidates));
          }
          return true;
        };
    // Otherwise the application need not wait for a capture that is under way.
    boolean concerns = keepsAway || invalidates || wrote;
    var unused =
        (images != null && images.isActive() && concerns) ? images.locked(both) : both.run();
  }
}
