package dev.marmot.node.replication.apply;

import dev.marmot.node.replication.order.ChangeSet;
import dev.marmot.node.replication.order.ProtocolRules;
import dev.marmot.sqlite.ApplyTransaction;
import dev.marmot.sqlite.Conflict;
import dev.marmot.sqlite.Edit;
import dev.marmot.sqlite.MergeRule;
import dev.marmot.sqlite.MergeTarget;
import dev.marmot.sqlite.ReplicaRow;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.RowPatches;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Joins the steps of merging for one change set: {@link Patches} before its rows are written, then
 * {@link UniqueRepair}, {@link PendingRebase} and {@link ForeignKeyRepair}. Confined to that change
 * set.
 */
final class MergeRules {
  private final ApplyTransaction tx;
  private final MergeTarget target;
  private final Applying applying;
  private final Patches patches;
  private final WriterWindow window;
  private final EarlierVersions earlier;
  private final ForeignKeyRepair repair;
  private final UniqueRepair unique;
  private final PendingRebase rebase;
  private final List<Patches.Resolved> resolved = new ArrayList<>();
  private final List<RowImage> unedited = new ArrayList<>();

  /** By table, the columns outside the key that are in one group with a reference. */
  private final Map<String, List<Integer>> references = new HashMap<>();

  private MergeRules(
      ApplyTransaction tx, WriterWindow window, ProtocolRules rules, Applying applying, int self) {
    ChangeSet changes = applying.changes();
    this.tx = tx;
    this.target = tx.merging().orElseThrow();
    this.applying = applying;
    this.patches = new Patches(tx, window, rules, applying);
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
                || target.hasPendingKeys()
                || !target.keeps(MergeRule.REPAIR_ONLY_CONCURRENT));
    this.unique = new UniqueRepair(applying, repairs, earlier, repair);
    this.rebase = new PendingRebase(tx, target, self, repair);
  }

  /** Null if no row says what was done to it, and none can need a repair. */
  static @Nullable MergeRules of(
      ApplyTransaction tx, WriterWindow window, ProtocolRules rules, Applying applying, int self) {
    ChangeSet changes = applying.changes();
    return changes.hasEdits() || tx.merging().filter(it -> repairs(it, changes)).isPresent()
        ? new MergeRules(tx, window, rules, applying, self)
        : null;
  }

  private static boolean repairs(MergeTarget target, ChangeSet changes) {
    return (changes.undoable() || target.foreignKeys().any())
        && changes.rows().stream().anyMatch(row -> target.policyMerges(row.table()));
  }

  UniqueRepair unique() {
    return unique;
  }

  /** Call for each row that does not say what was done to it, before any is written. */
  void unedited(ReplicaRow row) {
    if (!target.merges(row.image().table()) || !target.keeps(MergeRule.REPAIR_UNEDITED)) {
      return;
    }
    if (!row.image().tombstone()) {
      unedited.add(row.image());
      keepEarlier(row, null);
    } else if (row.pending().isEmpty()) {
      repair.removing(row, false);
    }
  }

  /** Call for each row that says what was done to it, before any is written. */
  Patches.Resolved resolve(ReplicaRow row) {
    Patches.Resolved one = patches.resolve(row);
    resolved.add(one);
    if (!row.image().tombstone() && one.effect() != Patches.Effect.DROPPED) {
      keepEarlier(row, one.before());
    }
    ReplicaRow result = one.row();
    if (applying.own() && one.before() != null && result != null && one.sent().edit().claims()) {
      unique.merged(one.before(), result);
    }
    boolean stays = one.effect() == Patches.Effect.DROPPED && !applying.own();
    if (result != null && !stays && one.local() == null && result.image().tombstone()) {
      repair.removing(result, applying.own());
    }
    if (row.image().reusesKey()
        && !applying.own()
        && (one.local() == null || !one.local().inserts())) {
      repair.reusing(row);
    }
    if (result == null && !stays) {
      orderedIsUnknown(row);
    }
    return one;
  }

  /**
   * Notes what a write replaces, in case it has to be undone.
   *
   * @param ordered the ordered row that a concurrent patch has changed
   */
  private void keepEarlier(ReplicaRow row, @Nullable RowImage ordered) {
    RowImage sent = row.image();
    List<Integer> moved = references.computeIfAbsent(sent.table(), table -> references(row));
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
    if (sent.edit().isWhole()
        && !moved.isEmpty()
        && target.keeps(MergeRule.WHOLE_MOVES_ARE_CHECKED)) {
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

  private List<Integer> references(ReplicaRow row) {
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
    if (applying.own() && target.keeps(MergeRule.UNKNOWN_GOES_WHOLE)) {
      target.send(row);
    }
  }

  /** Whether the origin's patches keep a write of another node out of the conflict log. */
  boolean hidesConflict(RowImage sent, ReplicaRow row) {
    return target.keeps(MergeRule.LOOK_PAST_PATCHES)
        ? patches.overwroteOthers(sent, row)
        : patches.wroteLast(sent);
  }

  /**
   * The rows whose unique values take effect, although this node cannot tell their other values.
   */
  List<ReplicaRow> unknownClaims() {
    return resolved.stream()
        .filter(
            one ->
                one.effect() == Patches.Effect.UNKNOWN
                    && (one.sent().edit().claims()
                        || !target.keeps(MergeRule.ONLY_CLAIMS_DISPLACE)))
        .map(one -> tx.row(one.sent()))
        .toList();
  }

  /**
   * Call after the rows are written.
   *
   * @return the old rows that were removed, because a write could not be undone
   */
  List<Conflict> finish(List<RowImage> displaced) {
    unique.run();
    displaced.forEach(repair::displaced);
    unedited.forEach(repair::written);
    for (Patches.Resolved one : resolved) {
      PendingRebase.Local local = one.local();
      ReplicaRow row = one.row();
      if (one.effect() == Patches.Effect.DROPPED && !applying.own()) {
        continue;
      }
      if (local != null && applying.own()) {
        rebase.afterOwn(one, local);
      } else if (local != null && tx.row(one.sent()).pending().isPresent()) {
        rebase.afterForeign(one, local, applying);
      } else if (row != null
          && !row.image().tombstone()
          && applying.own()
          && one.sent().tombstone()) {
        repair.revealed(row.image());
      } else if (row != null && !row.image().tombstone()) {
        repair.written(row.image());
      }
    }
    repair.run();
    return unique.removed();
  }
}
