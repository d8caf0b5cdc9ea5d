package dev.marmot.node.replication.apply;

import com.google.common.base.Suppliers;
import dev.marmot.node.replication.apply.Resolver.Effect;
import dev.marmot.node.replication.apply.Resolver.Resolution;
import dev.marmot.node.replication.apply.RowState.Local;
import dev.marmot.node.replication.order.ChangeSet;
import dev.marmot.sqlite.ApplyTransaction;
import dev.marmot.sqlite.Conflict;
import dev.marmot.sqlite.Edit;
import dev.marmot.sqlite.MergeTarget;
import dev.marmot.sqlite.ReplicaRow;
import dev.marmot.sqlite.ReplicaStore.WriterEntry;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.RowPatches;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * What follows from the {@link Resolver}'s decisions once the rows of a change set are written:
 * {@link CheckRepair}, {@link UniqueRepair}, {@link KeyChanges}, {@link PendingRebase} and {@link
 * ForeignKeyRepair}. Confined to that change set.
 */
final class MergeRules {
  private final ApplyTransaction tx;
  private final MergeTarget target;
  private final Applying applying;

  private final WriterWindow window;
  private final EarlierVersions earlier;
  private final ForeignKeyRepair repair;
  private final UniqueRepair unique;
  private final PendingRebase rebase;
  private final KeyChanges keys;
  private final CheckRepair checks;
  private final Supplier<Boolean> claims;
  private final List<Resolution> resolved = new ArrayList<>();

  /** The patches that have told the before-image of a pending row, and so whether it was moved. */
  private final List<RowImage> taught = new ArrayList<>();

  /** By table, the columns outside the key that are in one group with a reference. */
  private final Map<String, List<Integer>> references = new HashMap<>();

  private MergeRules(ApplyTransaction tx, WriterWindow window, Applying applying, int self) {
    ChangeSet changes = applying.changes();
    this.tx = tx;
    this.target = tx.merging().orElseThrow();
    this.applying = applying;
    this.claims =
        Suppliers.memoize(
            () ->
                changes.rows().stream()
                    .anyMatch(row -> row.edit().isPatch() && row.edit().claims()));

    ForeignKeyRepair.Cause cause =
        new ForeignKeyRepair.Cause(
            changes.origin(),
            changes.file(),
            changes.base(),
            applying.position(),
            applying.own(),
            self);
    Repairs repairs = new Repairs(tx, target, changes.undoable());
    this.window = window;
    this.earlier = new EarlierVersions(tx, window, cause);
    this.repair =
        new ForeignKeyRepair(
            repairs,
            earlier,
            window,
            cause,
            window.hasUnseen(changes)
                || (applying.own() && changes.rows().stream().anyMatch(RowImage::over))
                || target.hasPendingKeys());
    this.unique = new UniqueRepair(applying, window, repairs, earlier, repair);
    this.checks = new CheckRepair(applying, repairs, repair);
    this.rebase = new PendingRebase(tx, target, self, repair, checks);
    this.keys = new KeyChanges(applying, self, window, repairs, unique, repair);
  }

  /** Null if no row says what was done to it, and none can need a repair. */
  static @Nullable MergeRules of(
      ApplyTransaction tx, WriterWindow window, Applying applying, int self) {
    ChangeSet changes = applying.changes();
    return changes.hasEdits()
            || tx.merging()
                .filter(it -> changes.rows().stream().anyMatch(row -> it.policyMerges(row.table())))
                .isPresent()
        ? new MergeRules(tx, window, applying, self)
        : null;
  }

  UniqueRepair unique() {
    return unique;
  }

  KeyChanges keys() {
    return keys;
  }

  CheckRepair checks() {
    return checks;
  }

  /** Call for each row before its state is read. */
  void arrives(ReplicaRow row) {
    if (!applying.own()) {
      rebase.beforeForeign(row);
    }
  }

  /** Call for each row before any is written. */
  void resolved(ReplicaRow row, Resolution one) {
    RowImage sent = one.sent();
    if (sent.edit().kind() == Edit.Kind.NONE && !target.merges(sent.table())) {
      return;
    }
    keys.note(row, one);
    if (one.effect() == Effect.DROPPED && !applying.own()) {
      return;
    }
    resolved.add(one);
    if (!sent.edit().newKey().isEmpty() && one.effect() != Effect.DROPPED && repair.watches(sent)) {
      earlier.rekeyed(
          (applying.own() ? target.ordered(row) : row.stored()).orElse(sent.keyOnly()),
          tx.under(sent, sent.edit().newKey()));
    }
    RowImage before = one.effect() == Effect.MERGED ? one.key().ordered() : null;
    if (!sent.tombstone() && one.effect() != Effect.DROPPED) {
      keepEarlier(row, before);
    }
    RowImage result = one.result();
    Local local = one.key().local();
    if (sent.isRepair()
        && result != null
        && !result.sameContent(sent)
        && (before == null || one.hasYielded())) {
      unique.yielded(sent);
    }
    if (result != null && !target.isCopy() && unique.decides(row)) {
      unique.arrives(row, result);
    }
    if (result == null) {
      if (!applying.own() && !sent.edit().former().isEmpty() && !target.isCopy()) {
        window.unmerged().add(sent, window.positionOf(sent), applying.position());
      }
      orderedIsUnknown(row);
    } else if (result.tombstone() && local == null) {
      repair.removing(tx.row(result), applying.own(), claims.get());
    } else if (applying.own() && before != null && sent.edit().claims()) {
      unique.merged(before, tx.row(result));
    } else if (!applying.own()
        && !result.tombstone()
        && sent.edit().claims()
        && !sent.edit().replaces()) {
      repair.changing(row);
    }
    if (local != null
        && local.seen() != null
        && !applying.own()
        && repair.watches(sent)
        && target.seen(row).isEmpty()) {
      taught.add(sent);
    }
    if (sent.reusesKey() && !applying.own() && (local == null || !local.inserts())) {
      repair.reusing(row);
    }
  }

  /**
   * Notes what a write replaces, in case it has to be undone.
   *
   * @param ordered the ordered row that a concurrent patch has changed
   */
  private void keepEarlier(ReplicaRow row, @Nullable RowImage ordered) {
    RowImage sent = row.image();
    List<Integer> moved = references(row);
    boolean moves =
        !moved.isEmpty()
            && sent.edit().hasBeforeImage()
            && sent.edit().former().stream().anyMatch(former -> moved.contains(former.column()));
    if (moves && !applying.own() && !sent.isRepair()) {
      window
          .moves()
          .add(
              RowPatches.part(sent, moved::contains),
              applying.position(),
              applying.changes().file());
    }
    if (moves || sent.edit().kind() == Edit.Kind.INSERT) {
      repair.attached(sent);
    }
    if (sent.edit().isWhole() && !moved.isEmpty()) {
      moves = row.stored().filter(it -> differ(it, sent, moved)).isPresent();
      if (moves) {
        repair.movedWhole(sent);
      }
    }
    if (!moves && !unique.decides(row) && !repair.watches(sent)) {
      return;
    }
    if (sent.edit().kind() == Edit.Kind.INSERT || creates(row, ordered)) {
      earlier.add(sent.keyOnly());
      return;
    }
    Optional<RowImage> stored =
        row.stored().filter(it -> it.values().size() == sent.values().size());
    stored.ifPresent(earlier::add);
    if (ordered != null && !ordered.tombstone()) {
      earlier.add(ordered);
    }
    if (sent.edit().hasBeforeImage()) {
      earlier.add(sent);
    } else if (sent.inserted() && row.stored().isEmpty()) {
      earlier.add(sent.keyOnly());
    }
  }

  private static boolean creates(ReplicaRow row, @Nullable RowImage ordered) {
    return row.image().edit().kind() == Edit.Kind.UPSERT
        && (ordered == null || ordered.tombstone());
  }

  private static boolean differ(RowImage stored, RowImage sent, List<Integer> columns) {
    return stored.shape().equals(sent.shape())
        && stored.values().size() == sent.values().size()
        && columns.stream().anyMatch(i -> !stored.values().get(i).equals(sent.values().get(i)));
  }

  /** No lambda for each row: Java's first compiler makes them slowly. */
  private List<Integer> references(ReplicaRow row) {
    List<Integer> known = references.get(row.image().table());
    if (known == null) {
      known = readReferences(row);
      references.put(row.image().table(), known);
    }
    return known;
  }

  private List<Integer> readReferences(ReplicaRow row) {
    int keys = row.image().key().size();
    List<Integer> columns =
        target.foreignKeys().any()
            ? target.foreignKeys().references(row.image()).stream()
                .map(place -> place - keys)
                .toList()
            : List.of();
    return columns.isEmpty()
        ? columns
        : target.groups(row).stream()
            .flatMap(it -> it.around(columns).stream())
            .flatMap(List::stream)
            .toList();
  }

  /** The key must not be settled. A whole row makes the ordered row known again, on all nodes. */
  private void orderedIsUnknown(ReplicaRow row) {
    if (target.isCopy()) {
      return;
    }
    row.unhide();
    row.skip();
    if (applying.own()) {
      target.send(row);
    }
  }

  /**
   * The rows whose unique values take effect, although this node cannot tell their other values.
   */
  List<ReplicaRow> unknownClaims() {
    return resolved.stream()
        .filter(one -> one.effect() == Effect.UNKNOWN && one.sent().edit().claims())
        .map(one -> tx.row(one.sent()))
        .toList();
  }

  /**
   * Call after the rows are written.
   *
   * @return the old rows that were removed, because a write could not be undone
   */
  List<Conflict> finish(List<RowImage> displaced) {
    checks.run();
    keys.undo();
    unique.run();
    keys.moveChildren();
    displaced.forEach(repair::displaced);
    for (Resolution one : resolved) {
      Local local = one.key().local();
      RowImage result = one.result();
      boolean rebased = false;
      if (local != null && applying.own()) {
        rebase.afterOwn(one, local);
        rebased = local.seen() == null && one.effect() != Effect.DROPPED;
      } else if (local != null && tx.row(one.sent()).pending().isPresent()) {
        rebased =
            rebase.afterForeign(
                tx.row(one.sent()),
                local,
                WriterEntry.Sort.of(one.sent()),
                applying.changes().origin(),
                applying.position());
      } else if (result != null
          && !result.tombstone()
          && applying.own()
          && one.sent().tombstone()) {
        repair.revealed(result);
      } else if (result != null && !result.tombstone()) {
        repair.written(result);
        if (applying.own() && one.hasYielded() && !result.sameContent(one.sent())) {
          repair.yieldedTo(result);
        }
      }
      if (!rebased
          || !one.sent().edit().hasBeforeImage()
          || one.sent().isRepair()
          || !one.losses().isEmpty()) {
        window.unmerged().endRebasing(one.sent());
      }
    }
    taught.forEach(row -> tx.row(row).stored().ifPresent(repair::movedWhole));
    repair.run();
    return unique.removed();
  }
}
