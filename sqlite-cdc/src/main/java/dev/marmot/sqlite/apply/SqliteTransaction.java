package dev.marmot.sqlite.apply;

import dev.marmot.proto.v1.KeyState;
import dev.marmot.sqlite.ApplyTransaction;
import dev.marmot.sqlite.ApplyTransaction.Held;
import dev.marmot.sqlite.Conflict;
import dev.marmot.sqlite.Edit;
import dev.marmot.sqlite.KeyReference;
import dev.marmot.sqlite.MergeTarget;
import dev.marmot.sqlite.ReplicaRow;
import dev.marmot.sqlite.ReplicaState;
import dev.marmot.sqlite.ReplicaState.LastApplied;
import dev.marmot.sqlite.ReplicaStore.WriterEntry;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.RowKey;
import dev.marmot.sqlite.RowMove;
import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.WriterTerm;
import dev.marmot.sqlite.bookkeeping.NextState;
import dev.marmot.sqlite.bookkeeping.SchemaRule;
import dev.marmot.sqlite.bookkeeping.StoredTerm;
import dev.marmot.sqlite.db.ApplicationTransactions;
import dev.marmot.sqlite.db.SqliteReplicationException;
import dev.marmot.sqlite.ddl.model.ImageFit;
import dev.marmot.sqlite.schema.CanonicalKey;
import dev.marmot.sqlite.schema.NameIds;
import dev.marmot.sqlite.schema.Sql;
import dev.marmot.sqlite.table.RowsRead;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Consumer;

/** One apply transaction on the write connection. Confined to the applier thread. */
public final class SqliteTransaction implements ApplyTransaction {
  /** A renumbering so soon after a change of its table is blamed on that. */
  private static final int MIGRATION_POSITIONS = 1_000;

  private static final int MANY_ROWS = 500;

  /**
   * Marmot's triggers cost as much for so many rows as parsing the declaration of one table again.
   */
  private static final int ROWS_PER_TABLE = 100;

  private final WriteSide side;
  private final Consumer<ReplicaState> publish;
  private final NextState next;
  private final OpenTransaction open;
  private final RowContext rows;
  private final SqliteMerging merging;
  private final List<WriterEntry> writers = new ArrayList<>();
  private final Map<String, Integer> expected = new HashMap<>();
  private OptionalLong freedNanos = OptionalLong.empty();
  private int neighbours;
  private int others;

  public SqliteTransaction(WriteSide side, ReplicaState before, Consumer<ReplicaState> publish) {
    this.side = side;
    this.publish = publish;
    this.next = new NextState(before);
    this.open = new OpenTransaction(side);
    this.rows = new RowContext(open, side, new RowsRead(), new Vacated());
    this.merging = new SqliteMerging(this, rows, before.newestOwnSeq());
  }

  /** Takes the write lock; nothing of the transaction exists when this fails. */
  public void begin() {
    open.run("begin the apply transaction", () -> side.begin(next.before, true));
  }

  /** The same for change sets of this node that change no row. */
  public void beginEchoes() {
    open.run("begin the apply transaction", () -> side.begin(next.before, false));
  }

  /** Runs another part of the transaction; {@code what} completes "cannot ...". */
  public void run(String what, OpenTransaction.Action part) {
    open.run(what, part);
  }

  /** The same with a result. */
  public <T> T get(String what, OpenTransaction.Source<T> part) {
    return open.get(what, part);
  }

  @Override
  public ReplicaRow row(RowImage image) {
    return find(image);
  }

  @Override
  public Optional<MergeTarget> merging() {
    return Optional.of(merging);
  }

  private SqliteRow find(RowImage written) {
    ImageFit fit = side.images().of(written);
    if (fit.isGone()) {
      return new RowWithoutTable(rows, written); // another table may have its name now
    }
    RowImage image = fit.apply(written);
    TableWriter table;
    try {
      table = side.tables().named(image.table());
    } catch (SQLException e) {
      throw open.failed(SqliteReplicationException.cannot("prepare for table " + image.table(), e));
    }
    return table == null ? new RowWithoutTable(rows, image) : TableRow.of(rows, table, image, fit);
  }

  @Override
  public void expect(List<RowImage> images) {
    if (!images.isEmpty()) {
      side.merging().foreignWrite();
    }
    images.forEach(image -> expected.merge(image.table(), 1, Integer::sum));
    int worthwhile = MANY_ROWS + ROWS_PER_TABLE * side.tables().schema().tables().size();
    open.run(
        "suspend the triggers",
        () -> {
          for (Map.Entry<String, Integer> table : expected.entrySet()) {
            if (table.getValue() >= worthwhile) {
              side.triggers().suspendOwn(table.getKey());
            }
          }
        });
  }

  @Override
  public void writeAhead(List<ReplicaRow> plain) {
    if (side.watcher() == null) { // else each row is read before it is written

      int written = open.get("write rows", () -> NeighbourRows.write(plain));
      neighbours += written;
      others += plain.size() - written;
    }
  }

  /** Tables were written by other statements. */
  public void forgetReadRows() {
    rows.read().clear();
  }

  /** Identity of the image's row by this node's schema. */
  public RowKey key(RowImage image) {
    return find(image).key();
  }

  @Override
  public RowImage under(RowImage image, long key) {
    return image.under(
        key, CanonicalKey.keyHash(NameIds.table(image.shape()), CanonicalKey.ofRowid(key)));
  }

  @Override
  public RowImage under(RowImage image, List<SqliteValue> key) {
    return image.under(
        key,
        CanonicalKey.keyHash(NameIds.table(image.shape()), key(image.under(key, 0)).canonical()));
  }

  @Override
  public List<NewKey> followKeys(List<RowMove> moves, long covered) {
    return open.get(
        "update the references to rows whose key changed",
        () -> new PendingReferences(side, moves).followKeys(covered));
  }

  @Override
  public List<ReplicaRow> referencing(List<RowMove> moves) {
    Map<String, List<Long>> keys = new HashMap<>();
    moves.forEach(
        it -> keys.computeIfAbsent(Sql.fold(it.table()), name -> new ArrayList<>()).add(it.from()));
    return open
        .get("read the rows that reference a row", () -> new ReferencingRows(rows).of(keys))
        .stream()
        .filter(row -> row.pending().isEmpty())
        .toList();
  }

  @Override
  public List<RowImage> shadowed() {
    return open.get("read shadowed rows", side.kept().hidden()::all);
  }

  @Override
  @SuppressWarnings("ReferenceEquality")
  public void keyUsed(RowImage image, boolean own) {
    ImageFit fit = side.images().of(image);
    if (!fit.isGone()) {
      side.keys()
          .ordered(
              fit == ImageFit.UNCHANGED ? image : fit.apply(image.edited(Edit.NONE, false)), own);
    }
  }

  @Override
  public List<KeyReference> references(RowImage image) {
    return open.get(
        "read the schema",
        () -> {
          TableWriter table = side.tables().named(image.table());
          return table == null ? List.of() : table.references().in(image.shape());
        });
  }

  @Override
  public Optional<RowMove> moveOf(int origin, String table, long key) {
    return open.get("read which rows moved", () -> side.kept().moved().get(origin, table, key));
  }

  @Override
  public boolean remembersMoves(int origin) {
    return side.kept().moved().any(origin);
  }

  @Override
  public void followReferences(List<RowMove> moves) {
    open.run(
        "update the references to rows whose key changed",
        () -> new PendingReferences(side, moves).follow(rows.read()::forget));
  }

  @Override
  public void move(RowMove move) {
    open.run("remember a row that moved", () -> side.kept().moved().add(move));
  }

  @Override
  public void keepDropped(RowImage image, int origin, long position) {
    if (side.images().of(image).losesValues(image)
        && side.options().keeps(SchemaRule.DROPPED_IMAGES_ARE_KEPT)) {
      conflict(new Conflict(image, origin, 0, position, Conflict.Reason.DROPPED));
    }
  }

  @Override
  public void forgetMoves(int origin, long position) {
    open.run("forget which rows moved", () -> side.kept().moved().forget(origin, position));
  }

  @Override
  public List<Held> heldBefore(long id, int limit) {
    return open.get("read rejected rows", () -> side.kept().held().before(id, limit));
  }

  @Override
  public void forEachWaiting(int origin, Consumer<Held> visitor) {
    for (Optional<Held> row = waitingBefore(Long.MAX_VALUE, origin);
        row.isPresent();
        row = waitingBefore(row.get().id(), origin)) {
      visitor.accept(row.get());
    }
  }

  private Optional<Held> waitingBefore(long id, int origin) {
    return open.get("read rejected rows", () -> side.kept().held().waitingBefore(id, origin));
  }

  @Override
  public void conflict(Conflict conflict) {
    RowKey key = key(conflict.losing());
    open.run("log a conflict", () -> side.kept().conflicts().add(key, conflict));
    if (conflict.reason() == Conflict.Reason.RENUMBERED) {
      long recently = conflict.position() - MIGRATION_POSITIONS;
      side.merging()
          .warn(
              conflict,
              find(conflict.losing()) instanceof TableRow row
                  && side.tracker().isAlteredAfter(row.table().schema(), 0, recently));
    }
  }

  @Override
  public void learn(Conflict conflict) {
    RowKey key = key(conflict.losing());
    open.run("log a conflict", () -> side.kept().conflicts().add(key, conflict));
    open.run("log a conflict", () -> side.kept().conflicts().raiseWinner(conflict));
  }

  @Override
  public void settleUpTo(long maxSeq) {
    open.run("settle keys", () -> side.pending().settleUpTo(maxSeq));
  }

  @Override
  public void trimChangeLog(long maxSeq) {
    open.run("trim the change log", () -> side.trimChangeLog(maxSeq));
  }

  @Override
  public void last(int origin, LastApplied applied) {
    next.last.put(origin, applied);
    open.run("save the newest change set of a node", () -> side.books().save(origin, applied));
  }

  @Override
  public void minEpoch(int origin, long epoch) {
    next.minEpoch.put(origin, epoch);
    open.run("save the epoch of a node", () -> side.books().saveEpoch(origin, epoch));
  }

  @Override
  public void writerTerm(WriterTerm term) {
    next.writers = term;
    open.run("save the term", () -> StoredTerm.save(side.connection(), term));
  }

  @Override
  public void keyState(KeyState keys, boolean own) {
    side.keys().take(keys, own);
  }

  @Override
  public void changeSettings(String text) {
    open.run("save the settings", () -> side.settings().change(text));
  }

  @Override
  public ReplicaState state() {
    return next.toState();
  }

  @Override
  public boolean hasOneWriter() {
    return next.writers.hasOneWriter();
  }

  @Override
  public boolean cancelRowidResend() {
    return open.get(
        "cancel the resend of rowids", () -> side.cancelRowidResend(state().newestOwnSeq()));
  }

  @Override
  public boolean hasUnsent() {
    return open.get("read the change log", side::hasUnsent);
  }

  @Override
  public void addWriters(WriterEntry entry) {
    writers.add(entry);
  }

  @Override
  public void windowStart(long start) {
    next.windowStart = start;
    open.run("forget old writers", () -> side.books().forgetWritersBelow(start));
  }

  @Override
  public void forgetWriters() {
    writers.clear();
    open.run("forget all writers", side.books()::forgetAllWriters);
  }

  @Override
  public void position(long newTerm, long index) {
    next.term = newTerm;
    next.position = index;
    merging.entryApplied();
  }

  /** All entries up to it are applied. */
  long appliedPosition() {
    return next.position;
  }

  @Override
  public long lockedNanos() {
    return side.lockedNanos();
  }

  @Override
  public long freedNanos() {
    return freedNanos.orElseGet(System::nanoTime);
  }

  @Override
  public void commit() {
    open.run(
        "commit the apply transaction",
        () -> {
          side.books().add(writers);
          side.books().save(next.term, next.position, next.windowStart);
          side.keys().commit(next.before, next.toState());
          if (neighbours > MANY_ROWS + others) {
            WriteSettings.trimCache(side.connection());
          }
          side.commit(next.toState(), ApplicationTransactions.of(side.connection())::confirmApply);
        });
    freedNanos = OptionalLong.of(System.nanoTime());
    open.committed();
    publish.accept(next.toState());
  }

  @Override
  public void close() {
    open.rollback();
  }
}
