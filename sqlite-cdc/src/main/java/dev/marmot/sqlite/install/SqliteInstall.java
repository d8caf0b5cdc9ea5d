package dev.marmot.sqlite.install;

import dev.marmot.proto.v1.IndexState;
import dev.marmot.sqlite.ApplyTransaction;
import dev.marmot.sqlite.ApplyTransaction.Held;
import dev.marmot.sqlite.DecisionLog;
import dev.marmot.sqlite.ForgottenRange;
import dev.marmot.sqlite.InstallTransaction;
import dev.marmot.sqlite.InstallTransaction.PendingKey;
import dev.marmot.sqlite.InstallTransaction.Since;
import dev.marmot.sqlite.MergePhase;
import dev.marmot.sqlite.ReplicaState;
import dev.marmot.sqlite.ReplicaState.LastApplied;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.RowList;
import dev.marmot.sqlite.RowMove;
import dev.marmot.sqlite.WriterTerm;
import dev.marmot.sqlite.apply.SqliteTransaction;
import dev.marmot.sqlite.apply.TableWriter;
import dev.marmot.sqlite.apply.WriteSide;
import dev.marmot.sqlite.bookkeeping.StoreOptions;
import dev.marmot.sqlite.bookkeeping.WriterHistory;
import dev.marmot.sqlite.db.SqliteReplicationException;
import dev.marmot.sqlite.db.Statements;
import dev.marmot.sqlite.ddl.model.FileSchema;
import dev.marmot.sqlite.kept.MovedRows;
import dev.marmot.sqlite.patch.MergePolicy;
import dev.marmot.sqlite.patch.ScratchRows;
import dev.marmot.sqlite.schema.Autoincrement;
import dev.marmot.sqlite.schema.DatabaseSchema;
import dev.marmot.sqlite.schema.TableSchema;
import dev.marmot.sqlite.search.IndexFollower;
import dev.marmot.sqlite.snapshot.CarriedHistory;
import dev.marmot.sqlite.snapshot.FittingSnapshot;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.LongFunction;

/**
 * Takes a snapshot into the live file, in one transaction of the write connection. Confined to the
 * applier thread.
 */
public final class SqliteInstall implements InstallTransaction {
  private final WriteSide side;
  private final SqliteTransaction transaction;
  private final Differences differences;
  private final PendingRows pending;
  private final RefusedRows refused;
  private final FittingSnapshot snapshot;
  private final WriterHistory history;
  private final InstalledDocuments documents;
  private final List<ScratchRows> lists = new ArrayList<>();
  private List<IndexState> indexes = List.of();
  private boolean attached = true;
  private long covered;

  private SqliteInstall(
      WriteSide side,
      FittingSnapshot snapshot,
      SqliteTransaction transaction,
      Differences differences,
      InstalledDocuments documents) {
    this.side = side;
    this.documents = documents;
    this.snapshot = snapshot;
    this.transaction = transaction;
    this.differences = differences;
    this.history = new WriterHistory(differences.reading());
    this.pending = new PendingRows(side, transaction, differences);
    this.refused = new RefusedRows(side, transaction, differences, pending);
  }

  /**
   * Compares, then takes the write lock; again when the schema changed in between.
   *
   * @param snapshot closed with the installation; by the caller when this fails
   */
  public static SqliteInstall begin(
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
        SqliteTransaction transaction = new SqliteTransaction(side, state, publish);
        transaction.begin();
        if (side.tables().schema().equals(schema)) {
          transaction.run("compare the documents", () -> documents.keepChanged(sendsDocuments));
          done = true;
          SqliteInstall install =
              new SqliteInstall(side, snapshot, transaction, differences, documents);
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

  @Override
  public void trimChangeLog(long maxSeq) {
    covered = maxSeq;
    transaction.trimChangeLog(maxSeq);
    transaction.run("settle keys", () -> side.pending().settleUpTo(maxSeq));
  }

  @Override
  public void keepUnseenWrites(long position, LongFunction<Since> byKeyHash) {
    transaction.run(
        "compare the rebuilt tables",
        () -> new UncertainRows(side, differences, pending, byKeyHash).keep(position));
  }

  @Override
  public void forEachPending(Consumer<PendingKey> visitor) {
    transaction.run("read the pending keys", () -> pending.forEach(visitor));
  }

  @Override
  public RowList newList() {
    transaction.run("create a temporary file", () -> lists.add(new ScratchRows()));
    return lists.get(lists.size() - 1);
  }

  @Override
  public List<RowMove> movesSince(int origin, long file, long position) {
    List<RowMove> moves = new ArrayList<>();
    transaction.run(
        "read which rows moved",
        () -> moves.addAll(MovedRows.since(differences.reading(), origin, file, position)));
    return moves;
  }

  @Override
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

  @Override
  public void follow(List<RowMove> moves, long covered) {
    transaction.run("give rows other keys", () -> pending.follow(moves, covered));
  }

  @Override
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

  @Override
  public void hide(PendingKey key) {
    transaction.run("read a row of the snapshot", () -> pending.hide(key));
  }

  @Override
  public void skip(PendingKey key) {
    transaction.run("note a skipped key", () -> side.kept().skipped().add(key.key()));
  }

  @Override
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

  @Override
  public boolean mayBeUnseen(PendingKey key, ForgottenRange range) {
    boolean[] unseen = {true};
    transaction.run(
        "read the writers",
        () ->
            unseen[0] =
                history.mayBeUnseen(key.keyHash(), range) && !pending.isUncontested(key.key()));
    return unseen[0];
  }

  @Override
  public void uniteConflicts() {
    transaction.run(
        "merge the conflict logs",
        () -> {
          if (differences.uniteConflicts() > 0) {
            side.kept().conflicts().grown();
          }
        });
  }

  @Override
  public void last(int origin, LastApplied last) {
    transaction.last(origin, last);
  }

  @Override
  public void minEpoch(int origin, long epoch) {
    transaction.minEpoch(origin, epoch);
  }

  @Override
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

  @Override
  public void replaceWriters() {
    transaction.run(
        "take the writers", () -> differences.take("__marmot_writers", "position,entries"));
    transaction.windowStart(differences.snapshot().state().windowStart());
  }

  @Override
  public void replaceMoves() {
    transaction.run(
        "take the moves",
        () -> {
          differences.take("__marmot_moved", "origin,file,tbl,old_rowid,new_rowid,position");
          side.kept().moved().look();
        });
  }

  @Override
  public Optional<ApplyTransaction> rows() {
    return Optional.of(transaction);
  }

  @Override
  public RowImage local(PendingKey key) {
    List<RowImage> found = new ArrayList<>(1);
    transaction.run("read a pending row", () -> found.add(pending.keyOf(key)));
    return transaction.row(found.get(0)).stored().orElse(found.get(0));
  }

  @Override
  public Optional<RowImage> ordered(RowImage key) {
    return transaction
        .get("read a row of the snapshot", () -> pending.inSnapshot(key))
        .map(row -> transaction.row(row).image());
  }

  @Override
  public List<RowImage> colliders(RowImage row) {
    return transaction.get("read what collides in the snapshot", () -> pending.colliders(row));
  }

  @Override
  public List<DecisionLog.Event> events(long keyHash) {
    return transaction.get(
        "read the snapshot's history", () -> CarriedHistory.events(differences.reading(), keyHash));
  }

  @Override
  public void keep(RowImage key) {
    pending.keep(key);
  }

  @Override
  public void position(long term, long index) {
    transaction.position(term, index);
  }

  @Override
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
            side.merging().changePolicy(policy.orElse(MergePolicy.OVERWRITE));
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

  /** Lets the snapshot go, too. */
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
}
