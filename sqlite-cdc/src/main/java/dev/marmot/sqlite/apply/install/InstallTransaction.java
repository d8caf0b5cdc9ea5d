package dev.marmot.sqlite.apply.install;

import dev.marmot.proto.v1.IndexState;
import dev.marmot.sqlite.Held;
import dev.marmot.sqlite.MergePhase;
import dev.marmot.sqlite.ReplicaState;
import dev.marmot.sqlite.ReplicaState.LastApplied;
import dev.marmot.sqlite.RowEvent;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.RowKey;
import dev.marmot.sqlite.RowList;
import dev.marmot.sqlite.RowMove;
import dev.marmot.sqlite.WriterTerm;
import dev.marmot.sqlite.apply.ApplyTransaction;
import dev.marmot.sqlite.apply.TableWriter;
import dev.marmot.sqlite.apply.WriteSide;
import dev.marmot.sqlite.apply.snapshot.CarriedHistory;
import dev.marmot.sqlite.apply.snapshot.FittingSnapshot;
import dev.marmot.sqlite.capture.patch.MergePolicy;
import dev.marmot.sqlite.capture.patch.ScratchRows;
import dev.marmot.sqlite.file.bookkeeping.StoreOptions;
import dev.marmot.sqlite.file.db.SqliteReplicationException;
import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.file.ddl.FileSchema;
import dev.marmot.sqlite.file.kept.MovedRows;
import dev.marmot.sqlite.file.search.IndexFollower;
import dev.marmot.sqlite.schema.Autoincrement;
import dev.marmot.sqlite.schema.DatabaseSchema;
import dev.marmot.sqlite.schema.TableSchema;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.LongFunction;

/**
 * Takes a snapshot into the live file, in one transaction (docs/internals/protocol.md#install, the
 * receiver's part). Confined to the applier thread. The methods are primitives; the state machine's
 * rules decide what is kept, skipped and logged.
 */
public final class InstallTransaction implements AutoCloseable {
  private final WriteSide side;
  private final ApplyTransaction transaction;
  private final Differences differences;
  private final PendingRows pending;
  private final RefusedRows refused;
  private final FittingSnapshot snapshot;

  private final InstalledDocuments documents;
  private final List<ScratchRows> lists = new ArrayList<>();
  private List<IndexState> indexes = List.of();
  private boolean attached = true;
  private long covered;

  private InstallTransaction(
      WriteSide side,
      FittingSnapshot snapshot,
      ApplyTransaction transaction,
      Differences differences,
      InstalledDocuments documents) {
    this.side = side;
    this.documents = documents;
    this.snapshot = snapshot;
    this.transaction = transaction;
    this.differences = differences;

    this.pending = new PendingRows(side, transaction, differences);
    this.refused = new RefusedRows(side, transaction, differences, pending);
  }

  /**
   * Compares, then takes the write lock; again when the schema changed in between.
   *
   * @param snapshot closed with the installation; by the caller when this fails
   */
  public static InstallTransaction begin(
      WriteSide side,
      FittingSnapshot snapshot,
      StoreOptions options,
      ReplicaState state,
      Consumer<ReplicaState> publish,
      boolean sendsDocuments)
      throws SQLException {
    Differences differences =
        Differences.open(side.connection(), snapshot.file(), options.excluded());
    boolean done = false;
    try {
      while (true) {
        side.refresh();
        DatabaseSchema schema = side.tables().schema();
        differences.find(side);
        InstalledDocuments documents = new InstalledDocuments(side, differences);
        List<IndexState> indexes = inspectIndexes(side, differences);
        ApplyTransaction transaction = new ApplyTransaction(side, state, publish);
        transaction.begin();
        if (side.tables().schema().equals(schema)) {
          transaction.run("compare the documents", () -> documents.keepChanged(sendsDocuments));
          done = true;
          InstallTransaction install =
              new InstallTransaction(side, snapshot, transaction, differences, documents);
          install.indexes = indexes;
          return install;
        }
        transaction.close();
      }
    } finally {
      if (!done) {
        differences.close();
      }
    }
  }

  /** How the snapshot has the search indexes that its schema has created or changed here. */
  private static List<IndexState> inspectIndexes(WriteSide side, Differences differences)
      throws SQLException {
    Optional<FileSchema> schema = side.schema();
    return schema.isEmpty()
        ? List.of()
        : new IndexFollower(side.connection(), schema.get()).inspect(differences.reading());
  }

  /** Deletes change log rows up to this one, so that their keys are no longer pending. */
  public void trimChangeLog(long maxSeq) {
    covered = maxSeq;
    transaction.trimChangeLog(maxSeq);
    transaction.run("settle keys", () -> side.pending().settleUpTo(maxSeq));
  }

  /**
   * In tables that await their comparison, makes the keys pending whose differences from the
   * snapshot only this file's application can have caused. Call it first.
   *
   * @param position of this file
   */
  public void keepUnseenWrites(long position, LongFunction<Since> byKeyHash) {
    transaction.run(
        "compare the rebuilt tables",
        () -> new UncertainRows(side, differences, pending, byKeyHash).keep(position));
  }

  /** Visits the keys of the change log that are still pending. The visitor may settle its key. */
  public void forEachPending(Consumer<PendingKey> visitor) {
    transaction.run("read the pending keys", () -> pending.forEach(visitor));
  }

  /** An empty list that lasts as long as this installation. */
  public RowList newList() {
    transaction.run("create a temporary file", () -> lists.add(new ScratchRows()));
    return lists.get(lists.size() - 1);
  }

  /** The rows of a node's file that moved in the snapshot behind a position. */
  public List<RowMove> movesSince(int origin, long file, long position) {
    List<RowMove> moves = new ArrayList<>();
    transaction.run(
        "read which rows moved",
        () -> moves.addAll(MovedRows.since(differences.reading(), origin, file, position)));
    return moves;
  }

  /** The evictions after a position, of the rows that this file may show under their old keys. */
  public List<RowMove> evictionsSince(int self, long position) {
    List<RowMove> moves = new ArrayList<>();
    transaction.run(
        "read which rows moved",
        () -> {
          for (RowMove move : MovedRows.evictedSince(differences.reading(), self, position)) {
            if (!side.contested(covered).isChosen(move.table(), move.from())) {
              moves.add(move);
            }
          }
        });
    return moves;
  }

  /**
   * Rows of this node have moved: what is pending of them, and of rows that reference them, is so
   * under the new keys.
   *
   * @param covered change log rows behind this one say something newer of the rows
   */
  public void follow(List<RowMove> moves, long covered) {
    transaction.run("give rows other keys", () -> pending.follow(moves, covered));
  }

  /** Settles a key that is pending only because Marmot resends its row; returns whether it was. */
  public boolean cancelResend(PendingKey key) {
    boolean[] cancelled = {false};
    transaction.run(
        "read the change log",
        () -> {
          TableWriter table = side.tables().named(key.key().table());
          cancelled[0] =
              table != null
                  && side.resends().cancel(table.schema(), key.key(), key.keyHash(), covered);
        });
    return cancelled[0];
  }

  /** Remembers what the snapshot has under a pending key: a row, or none. */
  public void hide(PendingKey key) {
    transaction.run("read a row of the snapshot", () -> pending.hide(key));
  }

  /** Marks that a foreign image was kept away from this pending key. */
  public void skip(PendingKey key) {
    transaction.run("note a skipped key", () -> side.kept().skipped().add(key.key()));
  }

  /**
   * Every row that is not pending becomes what the snapshot has, no more, no less. Rows of the
   * snapshot that collide with a pending row on a secondary UNIQUE index are deferred. Keys that
   * are not pending are not skipped any more, and hide nothing. Held rows become the snapshot's. A
   * row of the snapshot that this node cannot store is held.
   */
  public void replaceRows() {
    transaction.run(
        "install the rows",
        () -> {
          differences.take("__marmot_held", "tbl,k,origin,reason,time,image");
          side.kept().held().look();
          side.merging().wroteRows();
          List<Held> newest = side.kept().held().before(Long.MAX_VALUE, 1);
          pending.forgetOthers();
          List<TableDifference> tables = new ArrayList<>(differences.tables());
          tables.sort(Comparator.comparing(table -> table.live().readsOthers()));
          for (TableDifference table : tables) {
            replace(table);
          }
          transaction.forgetReadRows();
          pending.fillVacated();
          side.keys().install(differences.reading());
          side.settings().install(differences.reading());
          documents.noteWritten();
          for (TableSchema table : differences.lacking()) {
            refused.holdAll(table);
          }
          if (!newest.isEmpty()) {
            refused.retry(newest.get(0).id());
          }
        });
  }

  private void replace(TableDifference difference) throws SQLException {
    TableWriter table = side.tables().named(difference.live().name());
    if (table == null) {
      throw new IllegalStateException(
          "cannot install: table " + difference.live().name() + " is gone; start again");
    }
    side.triggers().suspend(table.schema());
    pending.keepOut(difference, table);
    pending.keepOutChildren(difference, table);
    documents.keepReplaced(difference, table);
    difference.apply((key, reason) -> refused.hold(difference, table, key, reason));
  }

  /** Whether a new row of this node has a key that the snapshot has no row for. */
  public boolean isUncontested(PendingKey key) {
    return transaction.get("read the snapshot", () -> pending.isUncontested(key.key()));
  }

  /** The snapshot's conflict log entries that are not here yet are added. */
  public void uniteConflicts() {
    transaction.run(
        "merge the conflict logs",
        () -> {
          if (differences.uniteConflicts() > 0) {
            side.kept().conflicts().grown();
          }
        });
  }

  public void last(int origin, LastApplied last) {
    transaction.last(origin, last);
  }

  public void minEpoch(int origin, long epoch) {
    transaction.minEpoch(origin, epoch);
  }

  /** Takes the snapshot's term, and with a single writer its AUTOINCREMENT sequences. */
  public void writerTerm(WriterTerm term) {
    transaction.writerTerm(term);
    if (term.hasOneWriter()) {
      transaction.run(
          "take the sequences",
          () -> {
            List<String> tables =
                new ArrayList<>(Autoincrement.tables(side.connection(), side.tables().schema()));
            tables.retainAll(Autoincrement.tables(differences.reading()));
            differences.takeSequences(tables);
          });
    }
  }

  /** The writer window becomes the snapshot's. */
  public void replaceWriters() {
    transaction.run(
        "take the writers", () -> differences.take("__marmot_writers", "position,entries"));
    transaction.windowStart(differences.snapshot().state().windowStart());
  }

  /** What is remembered of rows that moved becomes the snapshot's. */
  public void replaceMoves() {
    transaction.run(
        "take the moves",
        () -> {
          differences.take("__marmot_moved", "origin,file,tbl,old_rowid,new_rowid,position");
          side.kept().moved().look();
        });
  }

  /** The same transaction, for single rows. */
  public ApplyTransaction rows() {
    return transaction;
  }

  /** The local row of a pending key, or a tombstone. */
  public RowImage local(PendingKey key) {
    List<RowImage> found = new ArrayList<>(1);
    transaction.run("read a pending row", () -> found.add(pending.keyOf(key)));
    return transaction.row(found.get(0)).stored().orElse(found.get(0));
  }

  /**
   * The snapshot's row or tombstone under a key, in this file's columns; empty if the snapshot's
   * table does not fit.
   */
  public Optional<RowImage> ordered(RowImage key) {
    return transaction
        .get("read a row of the snapshot", () -> pending.inSnapshot(key))
        .map(row -> transaction.row(row).image());
  }

  /** The keys of the snapshot's rows that have a UNIQUE value of this one. The same. */
  public List<RowImage> colliders(RowImage row) {
    return transaction.get("read what collides in the snapshot", () -> pending.colliders(row));
  }

  /** The events in the snapshot's history that concern a key, oldest first. The same. */
  public List<RowEvent> events(long keyHash) {
    return transaction.get(
        "read the snapshot's history", () -> CarriedHistory.events(differences.reading(), keyHash));
  }

  /** {@link #replaceRows} leaves this key alone, although it is not pending. The same. */
  public void keep(RowImage key) {
    pending.keep(key);
  }

  public void position(long term, long index) {
    transaction.position(term, index);
  }

  /** Commits. The transaction is over. */
  public void commit() {
    for (IndexState index : indexes) {
      transaction.run(
          "fill search index " + index.getName(),
          () -> new IndexFollower(side.connection(), side.schema().orElseThrow()).follow(index));
    }
    transaction.run(
        "take the merge policy",
        () -> {
          Optional<MergePolicy> policy = MergePolicy.load(differences.reading());
          if (policy.isPresent() || MergePolicy.load(side.connection()).isPresent()) {
            side.merging().changePolicy(policy.orElse(MergePolicy.MERGE));
          }
          side.merging()
              .changePhase(
                  Statements.text(
                          differences.reading(),
                          "SELECT value FROM main.__marmot_meta WHERE key='" + MergePhase.KEY + "'")
                      .map(MergePhase::parse)
                      .orElse(MergePhase.NONE));
        });
    transaction.run("commit the installation", differences::forgetMustInstall);
    transaction.commit();
  }

  /**
   * Rolls back unless committed.
   *
   * <p>Lets the snapshot go, too.
   */
  @Override
  public void close() {
    transaction.close();
    if (attached) {
      attached = false;
      try (snapshot;
          differences;
          pending) {
        for (ScratchRows list : lists) {
          list.close();
        }
      } catch (SQLException e) {
        throw SqliteReplicationException.cannot("release the snapshot", e);
      }
    }
  }

  /** What the order log has done under a key between this file's position and the snapshot's. */
  public enum Since {
    UNWRITTEN,
    /** Only updates of a row that was there before. */
    UPDATED,
    /** The row may have been created, replaced or deleted. */
    UNKNOWN
  }

  /** All of them, in memory. */
  public List<PendingKey> pending() {
    List<PendingKey> keys = new ArrayList<>();
    forEachPending(keys::add);
    return keys;
  }

  /**
   * A pending key.
   *
   * @param keyHash {@link RowImage#keyHash} of the row
   * @param hidden what the order log had put under the key is remembered
   */
  public record PendingKey(RowKey key, long keyHash, boolean hidden) {}
}
