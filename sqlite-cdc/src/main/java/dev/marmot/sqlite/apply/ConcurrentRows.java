package dev.marmot.sqlite.apply;

import dev.marmot.sqlite.ApplyTransaction.Held;
import dev.marmot.sqlite.ApplyTransaction.WriteResult;
import dev.marmot.sqlite.Conflict;
import dev.marmot.sqlite.Conflict.Reason;
import dev.marmot.sqlite.MergeTarget;
import dev.marmot.sqlite.OrderedSchema;
import dev.marmot.sqlite.ReplicaRow;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.RowRefusedException;
import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.ddl.apply.RemovedRows.LocalRow;
import dev.marmot.sqlite.table.RowReader;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * Decides at the end of a schema change about the rows that its author had not seen and that the
 * conversion took out of their tables (docs/internals/schema.md#concurrent-writes). Each is stored
 * again or goes to the conflict log. Confined to the transaction of the change.
 */
final class ConcurrentRows {
  private final SqliteTransaction tx;
  private final WriteSide side;
  private final MigrationState migration;
  private final OrderedSchema change;
  private final List<Conflict> removed = new ArrayList<>();

  ConcurrentRows(
      SqliteTransaction tx, WriteSide side, MigrationState migration, OrderedSchema change) {
    this.tx = tx;
    this.side = side;
    this.migration = migration;
    this.change = change;
  }

  /** Rows of the order log that still wait, although the author has nothing to send for them. */
  void dropUnseen(List<RowImage> rows) {
    for (RowImage image : rows) {
      ReplicaRow row = tx.row(image);
      if (row.held().filter(Held::waiting).isPresent()) {
        lost(image);
        row.unhold();
        row.resend();
      }
    }
  }

  /** Stores this node's rows again; the author's rows are in the tables or hidden by them. */
  void restoreLocal() {
    restoreLocal(ReplicaRow::hidden, collider -> false);
    tx.merging().ifPresent(this::rebaseRestored);
  }

  /** They were out of their tables when the other pending rows were rebased. */
  private void rebaseRestored(MergeTarget target) {
    for (LocalRow local : migration.setAside()) {
      ReplicaRow row = tx.row(local.image());
      target.seen(row).map(row::backfilled).ifPresent(seen -> target.keepSeen(row, seen));
    }
  }

  /**
   * The same before a snapshot is installed. The tables still hold old rows, which make room.
   *
   * @param snapshot finds the snapshot's version of a row
   */
  void restoreLocal(Function<ReplicaRow, Optional<RowImage>> snapshot) throws SQLException {
    for (RowImage key : pendingInWidenedTables()) {
      snapshot.apply(tx.row(key)).ifPresent(image -> tx.row(image).backfill());
    }
    restoreLocal(
        snapshot,
        collider ->
            collider.pending().isEmpty()
                && snapshot.apply(collider).filter(collider.image()::sameContent).isEmpty());
  }

  private List<RowImage> pendingInWidenedTables() throws SQLException {
    List<RowImage> keys = new ArrayList<>();
    side.pending()
        .forEach(
            (id, canonical, seq) -> {
              TableWriter table = side.tables().withId(id);
              if (table != null && migration.backfill().widens(table.schema().identity())) {
                List<SqliteValue> key =
                    side.changeLog().keyAt(seq, RowReader.keyArity(table.schema()));
                keys.add(
                    new RowImage(
                        table.schema().shape(),
                        key,
                        List.of(),
                        true,
                        false,
                        table.keys().keyHash(canonical)));
              }
            });
    return keys;
  }

  private void restoreLocal(
      Function<ReplicaRow, Optional<RowImage>> ordered, Predicate<ReplicaRow> outdated) {
    for (LocalRow local : migration.setAside()) {
      ReplicaRow row = tx.row(local.image());
      Optional<RowImage> authors = ordered.apply(row);
      RowImage filled =
          authors
              .filter(image -> !row.image().tombstone())
              .flatMap(image -> migration.backfill().into(row.image(), image))
              .orElse(row.image());
      if (store(filled, outdated)) {
        migration.filled().put(filled.keyHash(), filled);
      } else {
        lost(local.written());
        authors.ifPresent(
            image -> {
              var unused = store(image, outdated);
            });
      }
      if (row instanceof TableRow stored) {
        side.again().add(stored.table().schema(), row.image().key());
      }
    }
  }

  private boolean store(RowImage image, Predicate<ReplicaRow> outdated) {
    ReplicaRow row = tx.row(image);
    try {
      List<ReplicaRow> colliders = row.colliders();
      if (!colliders.stream().allMatch(outdated)) {
        return false;
      }
      for (ReplicaRow collider : colliders) {
        collider.delete();
        collider.hold(change.origin(), Held.WAITING);
      }
      return row.write() instanceof WriteResult.Stored;
    } catch (RowRefusedException e) {
      return false; // an indexed expression fails for it; the caller logs the row
    }
  }

  private void lost(RowImage row) {
    Conflict conflict =
        new Conflict(row.plain(), 0, change.origin(), change.position(), Reason.DROPPED);
    tx.conflict(conflict);
    removed.add(conflict);
  }

  /** The rows that went to the conflict log so far. */
  List<Conflict> removed() {
    return List.copyOf(removed);
  }
}
