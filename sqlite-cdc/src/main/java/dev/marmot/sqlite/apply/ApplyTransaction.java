package dev.marmot.sqlite.apply;

import dev.marmot.proto.v1.KeyState;
import dev.marmot.sqlite.Conflict;
import dev.marmot.sqlite.Edit;
import dev.marmot.sqlite.Held;
import dev.marmot.sqlite.KeyReference;
import dev.marmot.sqlite.ReplicaState;
import dev.marmot.sqlite.ReplicaState.LastApplied;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.RowKey;
import dev.marmot.sqlite.RowMove;
import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.WriterEntry;
import dev.marmot.sqlite.WriterTerm;
import dev.marmot.sqlite.file.bookkeeping.NextState;
import dev.marmot.sqlite.file.bookkeeping.SchemaRule;
import dev.marmot.sqlite.file.bookkeeping.StoredTerm;
import dev.marmot.sqlite.file.db.ApplicationTransactions;
import dev.marmot.sqlite.file.db.SqliteReplicationException;
import dev.marmot.sqlite.file.ddl.ImageFit;
import dev.marmot.sqlite.file.table.RowsRead;
import dev.marmot.sqlite.schema.CanonicalKey;
import dev.marmot.sqlite.schema.NameIds;
import dev.marmot.sqlite.schema.Sql;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Consumer;

/**
 * One apply transaction: rows, position and all bookkeeping become visible together or not at all.
 * Confined to the applier thread. The methods, and those of {@link ReplicaRow}, are the primitives
 * of docs/internals/protocol.md#apply; the state machine's rules decide which of them to call.
 */
public final class ApplyTransaction implements AutoCloseable {
  /** A renumbering so soon after a change of its table is blamed on that. */
  private static final int MIGRATION_POSITIONS = 1_000;

  private static final int MANY_ROWS = 500;

  /**
   * Marmot's triggers cost as much for so many rows as parsing the declaration of one table again.
   */
  private static final int ROWS_PER_TABLE = 100;

  /** Positions whose writers are deleted in one commit, so that the others write a page fewer. */
  private static final int FORGOTTEN_TOGETHER = 64;

  private final WriteSide side;
  private final Consumer<ReplicaState> publish;
  private final NextState next;
  private final OpenTransaction open;
  private final RowContext rows;
  private final MergeTarget merging;
  private final List<WriterEntry> writers = new ArrayList<>();
  private final Map<String, Integer> expected = new HashMap<>();
  private OptionalLong freedNanos = OptionalLong.empty();
  private int neighbours;
  private int others;

  public ApplyTransaction(WriteSide side, ReplicaState before, Consumer<ReplicaState> publish) {
    this.side = side;
    this.publish = publish;
    this.next = new NextState(before);
    this.open = new OpenTransaction(side);
    this.rows = new RowContext(open, side, new RowsRead(), new Vacated());
    this.merging = new MergeTarget(this, rows, before.newestOwnSeq());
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

  /** The row that the image is for, by this node's schema. */
  public ReplicaRow row(RowImage image) {
    return find(image);
  }

  public MergeTarget merging() {
    return merging;
  }

  private ReplicaRow find(RowImage written) {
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

  /** See {@link ReplicaRow#left}. */
  public void rowsHaveLeft() {
    open.run("note changed keys", side.triggers().local()::applyMoves);
  }

  /** These rows of another node are about to be written; many of one table suspend its triggers. */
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

  /**
   * These rows are about to be {@linkplain ReplicaRow#write written}, whatever becomes of the
   * others. Some of them may be written now, together.
   */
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

  /** The image under another key, where that is one integer. */
  public RowImage under(RowImage image, long key) {
    return image.under(
        key, CanonicalKey.keyHash(NameIds.table(image.shape()), CanonicalKey.ofRowid(key)));
  }

  /** The image under a key that differs in references. */
  public RowImage under(RowImage image, List<SqliteValue> key) {
    return image.under(
        key,
        CanonicalKey.keyHash(NameIds.table(image.shape()), key(image.under(key, 0)).canonical()));
  }

  /**
   * The pending rows whose own keys hold one of the old keys, each to be {@linkplain
   * ReplicaRow#rekey given} its new key.
   *
   * @param covered newest row of the change log that the ordered change set covers
   */
  public List<NewKey> followKeys(List<RowMove> moves, long covered) {
    return open.get(
        "update the references to rows whose key changed",
        () -> new PendingReferences(side, moves).followKeys(covered));
  }

  /** The stored rows, not pending, that hold one of the old keys by a declared foreign key. */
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

  /** All that is {@linkplain ReplicaRow#hide shadowed} by pending rows. */
  public List<RowImage> shadowed() {
    return open.get("read shadowed rows", side.kept().hidden()::all);
  }

  /** The key of this image is used, by this file or another, so SQLite must not choose it again. */
  @SuppressWarnings("ReferenceEquality")
  public void keyUsed(RowImage image, boolean own) {
    ImageFit fit = side.images().of(image);
    if (!fit.isGone()) {
      side.keys()
          .ordered(
              fit == ImageFit.UNCHANGED ? image : fit.apply(image.edited(Edit.NONE, false)), own);
    }
  }

  /** Where the image holds keys of other rows that may get others. */
  public List<KeyReference> references(RowImage image) {
    return open.get(
        "read the schema",
        () -> {
          TableWriter table = side.tables().named(image.table());
          return table == null ? List.of() : table.references().in(image.shape());
        });
  }

  /** Where a row went that this origin inserted under a key. */
  public Optional<RowMove> moveOf(int origin, String table, long key) {
    return open.get("read which rows moved", () -> side.kept().moved().get(origin, table, key));
  }

  /** Whether rows of this origin may have moved that it does not know of yet. */
  public boolean remembersMoves(int origin) {
    return side.kept().moved().any(origin);
  }

  /**
   * Rows that are pending here, and hold the key of a row of this node that moves, follow it;
   * before that one does.
   */
  public void followReferences(List<RowMove> moves) {
    open.run(
        "update the references to rows whose key changed",
        () -> new PendingReferences(side, moves).follow(rows.read()::forget));
  }

  /** Remembers that a row moved, until {@link #forgetMoves}. */
  public void move(RowMove move) {
    open.run("remember a row that moved", () -> side.kept().moved().add(move));
  }

  /**
   * Adds an image to the conflict log if a schema change has taken its table, or a column in which
   * it has a value: what it says there is nowhere any more.
   */
  public void keepDropped(RowImage image, int origin, long position) {
    if (side.images().of(image).losesValues(image)
        && side.options().keeps(SchemaRule.DROPPED_IMAGES_ARE_KEPT)) {
      conflict(new Conflict(image, origin, 0, position, Conflict.Reason.DROPPED));
    }
  }

  /** The origin has seen which rows moved up to a position. */
  public void forgetMoves(int origin, long position) {
    open.run("forget which rows moved", () -> side.kept().moved().forget(origin, position));
  }

  /** Held images that came before this one, at most so many, the newest first. */
  public List<Held> heldBefore(long id, int limit) {
    return open.get("read rejected rows", () -> side.kept().held().before(id, limit));
  }

  /**
   * Visits the rows that {@linkplain Held#waiting wait} for this origin or are {@linkplain
   * Held#CONTESTED contested}, newest first.
   */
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

  /** Adds to the conflict log, unless it is there. */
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

  /** The same for another node's entry. Of two winners, all nodes keep the higher. */
  public void learn(Conflict conflict) {
    RowKey key = key(conflict.losing());
    open.run("log a conflict", () -> side.kept().conflicts().add(key, conflict));
    open.run("log a conflict", () -> side.kept().conflicts().raiseWinner(conflict));
  }

  /** No key is pending any more whose newest change log row is not behind this one. */
  public void settleUpTo(long maxSeq) {
    open.run("settle keys", () -> side.pending().settleUpTo(maxSeq));
  }

  /** Deletes change log rows up to this one; the newest row of the log is always kept. */
  public void trimChangeLog(long maxSeq) {
    open.run("trim the change log", () -> side.trimChangeLog(maxSeq));
  }

  public void last(int origin, LastApplied applied) {
    next.last.put(origin, applied);
    open.run("save the newest change set of a node", () -> side.books().save(origin, applied));
  }

  public void minEpoch(int origin, long epoch) {
    next.minEpoch.put(origin, epoch);
    open.run("save the epoch of a node", () -> side.books().saveEpoch(origin, epoch));
  }

  /** A term begins. */
  public void writerTerm(WriterTerm term) {
    next.writers = term;
    open.run("save the term", () -> StoredTerm.save(side.connection(), term));
  }

  /**
   * Takes over what a single writer's file has besides its rows.
   *
   * @param own whether that is this file
   */
  public void keyState(KeyState keys, boolean own) {
    side.keys().take(keys, own);
  }

  /** Replaces the cluster's settings, unless the text is of an outdated version. */
  public void changeSettings(String text) {
    open.run("save the settings", () -> side.settings().change(text));
  }

  /** The state that a commit would leave now. */
  public ReplicaState state() {
    return next.toState();
  }

  /** Whether only the primary writes, as far as this transaction has come. */
  public boolean hasOneWriter() {
    return next.writers.hasOneWriter();
  }

  /**
   * Cancels the unchanged rows that this node has logged as the primary, to send their rowids.
   *
   * @return whether there were any
   */
  public boolean cancelRowidResend() {
    return open.get(
        "cancel the resend of rowids", () -> side.cancelRowidResend(state().newestOwnSeq()));
  }

  /** Whether rows or schema changes of this file are not in the order log yet. */
  public boolean hasUnsent() {
    return open.get("read the change log", side::hasUnsent);
  }

  public void addWriters(WriterEntry entry) {
    writers.add(entry);
  }

  /** Forgets writer entries below this position. */
  public void windowStart(long start) {
    if (start / FORGOTTEN_TOGETHER != next.windowStart / FORGOTTEN_TOGETHER) {
      open.run("forget old writers", () -> side.books().forgetWritersBelow(start));
    }
    next.windowStart = start;
  }

  /** Forgets the writer entries of this transaction. */
  public void forgetWriters() {
    writers.clear();
  }

  public void position(long newTerm, long index) {
    next.term = newTerm;
    next.position = index;
    merging.entryApplied();
  }

  /** All entries up to it are applied. */
  long appliedPosition() {
    return next.position;
  }

  /** {@link System#nanoTime} of when the write lock was taken; waiting for it came before. */
  public long lockedNanos() {
    return side.lockedNanos();
  }

  /** The same of when the commit had given it back; now until then. */
  public long freedNanos() {
    return freedNanos.orElseGet(System::nanoTime);
  }

  /** Commits. The transaction is over. */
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

  /** Rolls back unless committed. */
  @Override
  public void close() {
    open.rollback();
  }

  /** A pending row under its present key and its new one, without values. */
  public record NewKey(RowImage from, RowImage to) {}
}
