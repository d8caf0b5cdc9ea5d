package dev.marmot.sqlite.apply;

import dev.marmot.sqlite.MergeRule;
import dev.marmot.sqlite.ReplicaState;
import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.capture.watch.OwnCommits;
import dev.marmot.sqlite.file.bookkeeping.Bookkeeping;
import dev.marmot.sqlite.file.bookkeeping.BookkeepingMemory;
import dev.marmot.sqlite.file.bookkeeping.ChangeLog;
import dev.marmot.sqlite.file.bookkeeping.LaterWrites;
import dev.marmot.sqlite.file.bookkeeping.OutgrownStatistics;
import dev.marmot.sqlite.file.bookkeeping.SchemaRule;
import dev.marmot.sqlite.file.bookkeeping.SchemaTracker;
import dev.marmot.sqlite.file.bookkeeping.SetBackCheck;
import dev.marmot.sqlite.file.bookkeeping.StoreOptions;
import dev.marmot.sqlite.file.bookkeeping.StoredReferences;
import dev.marmot.sqlite.file.db.LargeValues;
import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.file.db.Waiting;
import dev.marmot.sqlite.file.ddl.FileSchema;
import dev.marmot.sqlite.file.ddl.state.SchemaMemory;
import dev.marmot.sqlite.file.kept.KeptRows;
import dev.marmot.sqlite.file.table.TableSet;
import dev.marmot.sqlite.file.triggers.Hooks;
import dev.marmot.sqlite.schema.CanonicalKey;
import dev.marmot.sqlite.schema.TableSchema;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * The write connection with everything that is prepared on it. Confined to the applier thread.
 *
 * <p>One transaction at a time; {@link ApplyTransaction} is its face.
 */
public final class WriteSide implements AutoCloseable {

  /** Rows of the change log that may be read while the application waits: some milliseconds. */
  private static final long MOST_ROWS_UNDER_LOCK = 5_000;

  /** An application that writes faster than its log can be read must not stop applying. */
  private static final int MOST_LOCKS = 10;

  private final Connection connection;
  private final Query beginImmediate;
  private final TriggerGuard guard;
  private final Query commit;

  private final SchemaTracker<TableWriter> tracker;
  private final PendingKeys pending;
  private final SettledLog settled;
  private final Bookkeeping books;
  private final KeptRows kept;
  private final Outlook outlook;
  private final TriggerSuspension triggers;
  private final Query newestSeq;
  private final OutgrownStatistics statistics;
  private final Query trimLog;
  private final Query pendingSchema;

  private final SetBackCheck setBack;
  private final FittedImages images;
  private final LoggedAgain again;
  private final StoreOptions options;
  private final ReservedKeys keys;
  private final MergeState merging;
  private final SettingsState settings;
  private long applied;
  private long seqFloor;
  private long newest;
  private long newestAtLock;
  private long lockedNanos;

  private @Nullable OwnCommits ownCommits;
  private @Nullable RowWatcher watcher;
  private @Nullable LaterWrites laterWrites;
  private @Nullable FormerRowWatcher formerRows;
  private @Nullable ContestedKeys contested;
  private @Nullable ContestedKeys contestedLater;
  private @Nullable MigrationState migration;
  private @Nullable MigrationState committedMigration;

  private WriteSide(
      Connection connection,
      Hooks hooks,
      BookkeepingMemory memory,
      boolean replicating,
      StoreOptions options)
      throws SQLException {
    this.connection = connection;
    this.triggers = new TriggerSuspension(connection, options.clock(), () -> tables().schema());
    this.tracker =
        SchemaTracker.open(
            connection,
            hooks,
            memory,
            (on, table, encoding) ->
                new TableWriter(on, table, encoding, options.largeValues(), triggers)
                    .telling(() -> Optional.ofNullable(laterWrites)),
            replicating,
            options.schema().isPresent());
    this.images = new FittedImages(tracker, options);
    this.again = new LoggedAgain();
    this.merging = new MergeState(connection, memory, tracker, options);

    this.beginImmediate = new Query(connection, "BEGIN IMMEDIATE");
    this.guard = new TriggerGuard(connection);
    this.commit = new Query(connection, "COMMIT");

    this.options = options;
    this.pending = PendingKeys.open(connection, options);
    this.settled = new SettledLog(connection, tracker);
    this.books = Bookkeeping.open(connection);
    this.kept = new KeptRows(connection, options.clock(), options.conflictRows());
    kept.conflicts().ignore(table -> merging.policy().isDisposable(table));
    this.kept.begin();
    this.outlook = new Outlook(connection, kept, tracker::tables, merging::mirrorPhase);
    this.newestSeq =
        new Query(connection, "SELECT ifnull(max(seq),0) FROM main.__marmot_change_log");
    this.statistics = new OutgrownStatistics(connection);
    this.trimLog =
        new Query(connection, "DELETE FROM main.__marmot_change_log WHERE seq<=?1 AND seq<?2");
    this.pendingSchema = new Query(connection, SchemaMemory.ANY_PENDING);
    this.setBack = new SetBackCheck(connection, memory);
    this.settings = new SettingsState(connection, memory);
    this.keys =
        new ReservedKeys(
            connection,
            tracker,
            again,
            new BlockMaintenance(connection, tracker, hooks.blocks(), again, settings));
  }

  public static WriteSide open(
      Connection connection,
      Hooks hooks,
      BookkeepingMemory memory,
      boolean replicating,
      StoreOptions options)
      throws SQLException {
    WriteSettings.set(connection);
    if (options.valueFiles().isPresent()) {
      StoredReferences.take(connection, options.valueFiles().get());
    }
    return new WriteSide(connection, hooks, memory, replicating, options);
  }

  /** For what is done between transactions. */
  public Connection connection() {
    return connection;
  }

  public ChangeLog changeLog() {
    return tracker.changeLog();
  }

  public TableSet<TableWriter> tables() {
    return tracker.tables();
  }

  /** Tells of each row from now on, for which it is read before and after it is written. */
  public void watch(@Nullable RowWatcher rows) {
    watcher = rows;
  }

  /** Notes the applications' writes from now on. Outside a transaction, like the next. */
  public LaterWrites watchWrites(ReplicaState state) throws SQLException {
    LaterWrites begun = new LaterWrites(state, newestSeq.number(0));
    laterWrites = begun;
    return begun;
  }

  /** Notes the last ones, and no more. */
  public void endWatchingWrites() throws SQLException {
    LaterWrites watching = laterWrites;
    laterWrites = null;
    if (watching != null) {
      refresh();
      watching.read(changeLog(), tables().schema());
    }
  }

  /** Call for the application's file; nothing watches the commits of a copy. */
  public void commitThrough(OwnCommits watched) {
    ownCommits = watched;
  }

  public void watchFormerRows(@Nullable FormerRowWatcher rows) {
    formerRows = rows;
  }

  @Nullable FormerRowWatcher formerRows() {
    return formerRows;
  }

  @Nullable RowWatcher watcher() {
    return watcher;
  }

  /**
   * The file is a copy: it follows the order log alone and repairs nothing by writes of its own.
   */
  public void onlyApply() {
    again.disable();
  }

  SchemaTracker<TableWriter> tracker() {
    return tracker;
  }

  FittedImages images() {
    return images;
  }

  LoggedAgain again() {
    return again;
  }

  /** The known schema; empty where schema changes do not replicate, or one is being made. */
  public Optional<FileSchema> schema() {
    return tracker.known();
  }

  /** Whether {@link #tables} are those of the file, and no migration is under way. */
  public boolean isCurrent() throws SQLException {
    return tracker.current() && tracker.isKnown();
  }

  /** False for a copy. */
  public boolean sends() {
    return again.sends();
  }

  /** Whether rows may be written: not while the application is changing the schema. */
  public boolean knowsSchema() {
    return tracker.isKnown() || !options.keeps(SchemaRule.APPLIER_WAITS);
  }

  StoreOptions options() {
    return options;
  }

  public LargeValues largeValues() {
    return options.largeValues();
  }

  public PendingKeys pending() {
    return pending;
  }

  boolean hasUnsent() throws SQLException {
    return pending.any() || pendingSchema.number(0) != 0;
  }

  /** See {@link ChangeLog#cancelRowidResend}. */
  public boolean cancelRowidResend(long sent) throws SQLException {
    boolean cancelled = ChangeLog.cancelRowidResend(connection, sent);
    if (cancelled) {
      logWasCut();
      pending.readTail(tracker.changeLog(), tracker.tables(), sent, newest);
    }
    return cancelled;
  }

  public PendingResends resends() {
    return new PendingResends(this, applied);
  }

  public ContestedKeys contested() {
    if (contested == null) {
      contested = new ContestedKeys(this, applied, newest);
    }
    return contested;
  }

  /** The same without the own change log rows that this transaction has applied so far. */
  public ContestedKeys contested(long covered) {
    if (contestedLater == null || contestedLater.applied() != Math.max(applied, covered)) {
      contestedLater = new ContestedKeys(this, Math.max(applied, covered), newest);
    }
    return contestedLater;
  }

  public ReservedKeys keys() {
    return keys;
  }

  public SettingsState settings() {
    return settings;
  }

  public MergeState merging() {
    return merging;
  }

  Bookkeeping books() {
    return books;
  }

  public KeptRows kept() {
    return kept;
  }

  public Outlook outlook() {
    return outlook;
  }

  public TriggerSuspension triggers() {
    return triggers;
  }

  public OptionalLong heldSchema() throws SQLException {
    return kept.held().any() ? OptionalLong.of(tracker.cookie()) : OptionalLong.empty();
  }

  /** Brings the tables up to the present schema; outside a transaction. */
  public void refresh() throws SQLException {
    if (!tracker.current()) {
      tracker.refresh(seqFloor);
      // Keys may be equal by other rules now, and tables may have other numbers.
      restartLog();
    }
  }

  /**
   * Takes the write lock and brings everything up to what is committed in the file.
   *
   * <p>A long transaction of the application, also one that this waited for, leaves a long tail of
   * the log behind: that is read without the lock, and only the rest under it.
   *
   * @param reads whether somebody will ask for what is pending; else the log is read if it happens
   */
  public void begin(ReplicaState state, boolean reads) throws SQLException {
    merging.awaitTurn();
    applied = state.newestOwnSeq();
    boolean later = !reads;
    for (int locks = 1; migration == null; locks++) {
      refresh();
      long logged = newestSeq.number(0);
      statistics.check(logged);
      if (!later) {
        seqFloor = Math.max(seqFloor, pending.readAhead(tracker, applied, logged));
        merging.scanAhead(logged, PendingKeys.FEW_ROWS);
      }
      settled.catchUp(logged);
      Waiting.untilUnlocked(beginImmediate::update, "begin the apply transaction");
      lockedNanos = System.nanoTime();
      newest = newestSeq.number(0);
      newestAtLock = newest;
      boolean isShort = newest - pending.readUpTo(applied) <= MOST_ROWS_UNDER_LOCK;
      if (tracker.current() && (later || locks >= MOST_LOCKS || isShort)) {
        break;
      }
      Waiting.undo(connection);
    }
    if (migration != null && !tracker.current()) {
      throw new SQLException("the schema change that it belongs to was rolled back");
    }
    checkSetBack(state);
    if (migration == null) {
      triggers.hide();
    }
    if (laterWrites != null) {
      laterWrites.read(changeLog(), tables().schema());
    }
    // A schema that is not captured yet lacks the identities of renamed tables and columns.
    merging.begin(
        migration == null && tracker.isKnown() ? OptionalLong.of(newest) : OptionalLong.empty());
    if (!later) {
      merging.scan();
    }
    again.begin();
    guard.begin(tables().schema());
    if (again.sends()) {
      triggers.local().begin(tables().schema());
    }
    settled.settle(newest);
    if (later) {
      pending.readLater(tracker.changeLog(), tracker.tables(), applied, newest, merging);
    } else {
      pending.readTail(tracker.changeLog(), tracker.tables(), applied);
    }
    contested = null;
    contestedLater = null;
    kept.begin();
    settings.begin();
    keys.begin();
  }

  /** Call before a schema change takes the lock, to leave little to {@link #scanLogUnderLock}. */
  void scanLog() throws SQLException {
    if (merging.isActive()) {
      refresh();
      merging.scanAhead(newestSeq.number(0), 0);
    }
  }

  /**
   * Gives every pending key its history, which cannot be read once the tables are converted.
   *
   * @return false if the schema has changed since {@link #scanLog}
   */
  boolean scanLogUnderLock() throws SQLException {
    return !merging.isActive() || !options.keeps(MergeRule.SCAN_UNDER_LOCK) || merging.scanAll();
  }

  /** The next {@link #begin} continues the open transaction, which has changed the schema. */
  void beginMigration(MigrationState state) throws SQLException {
    lockedNanos = System.nanoTime();
    migration = state;
    tracker.reread();
    restartLog();
    newest = newestSeq.number(0);
  }

  /** The transaction that changed the schema is over, or about to be rolled back. */
  void endMigration() {
    if (migration != null) {
      migration = null;
      tracker.undone();
    }
  }

  Optional<MigrationState> migration() {
    return Optional.ofNullable(migration);
  }

  /** Or that of the transaction before: a snapshot's rows follow its schema in a second one. */
  Optional<MigrationState> lastMigration() {
    return migration().or(() -> Optional.ofNullable(committedMigration));
  }

  /** The log was cut on purpose, in the present transaction: it is read from its beginning. */
  public void logWasCut() throws SQLException {
    restartLog();
    seqFloor = 0;
    merging.invalidate();
  }

  private void restartLog() throws SQLException {
    pending.restart();
    settled.restart();
  }

  private void checkSetBack(ReplicaState state) throws SQLException {
    try {
      if (again.sends()) { // only Marmot writes a copy
        setBack.run(state, newest, seqFloor);
      }
    } catch (SQLException | RuntimeException e) {
      rollback();
      throw e;
    }
  }

  /** What the transaction has logged before it wrote any row is pending, and stays in the log. */
  public void readLog() throws SQLException {
    newest = newestSeq.number(0);
    pending.readTail(tracker.changeLog(), tracker.tables(), applied);
  }

  /** {@link System#nanoTime} of when the present transaction got the write lock. */
  long lockedNanos() {
    return lockedNanos;
  }

  /** The application's newest row of the log stays, so that its number is never given again. */
  void trimChangeLog(long maxSeq) throws SQLException {
    trimLog.bind(1, maxSeq).bind(2, newest).update();
    pending.trimmed(maxSeq);
    contested = null;
  }

  public void maxPages(int pages) throws SQLException {
    Statements.execute(connection, "PRAGMA main.max_page_count=" + pages);
  }

  /** Newest row of the change log when the transaction got the write lock. */
  long newest() {
    return newest;
  }

  /** From now on the hooks log what this transaction writes, as if the application wrote it. */
  public void logWrites() throws SQLException {
    triggers.reveal();
    guard.logWrites();
    merging.invalidate();
  }

  /** {@code confirm} runs when nothing but the commit is left, and may throw. */
  public void commit(ReplicaState state, Runnable confirm) throws SQLException {
    kept.conflicts().trim();
    followLocally();
    triggers.restore(tracker.schemaVersion());
    guard.end(newest);
    again.log(connection, merging);
    confirm.run();
    OwnCommits watched = ownCommits;
    long found = migration == null ? newestAtLock : -1;
    long logged = laterWrites == null ? 0 : newestSeq.number(0);
    merging.commit(
        state,
        kept.keepsAway(),
        watched == null ? commit::update : () -> watched.commit(found, commit::update));
    if (laterWrites != null) {
      laterWrites.committed(state, logged);
    }
    committedMigration = migration;
    migration = null;
    settings.committed();
    settled.committed();
    seqFloor = Math.max(seqFloor, pending.committed());
  }

  private void followLocally() throws SQLException {
    for (var table : triggers.local().leaking().entrySet()) {
      triggers.suspend(table.getKey(), table.getValue());
    }
    triggers.local().run(kept.held().any() ? Optional.of(this::isHeld) : Optional.empty());
  }

  private boolean isHeld(TableSchema table, List<SqliteValue> key) throws SQLException {
    CanonicalKey keys = new CanonicalKey(table, tables().schema().encoding());
    return kept.held().get(table.name(), keys.keyHash(keys.encode(key))).isPresent();
  }

  /** Undoes everything since {@link #begin}, whatever state SQLite left the transaction in. */
  void rollback() throws SQLException {
    triggers.reset();
    pending.rolledBack();
    Waiting.undo(connection);
    endMigration();
  }

  @Override
  public void close() throws SQLException {
    connection.close();
  }
}
