package dev.marmot.node.replication.apply;

import dev.marmot.node.replication.order.ChangeSet;
import dev.marmot.node.replication.order.ProtocolRules;
import dev.marmot.sqlite.ApplyTransaction;
import dev.marmot.sqlite.ApplyTransaction.Held;
import dev.marmot.sqlite.ApplyTransaction.Parked;
import dev.marmot.sqlite.ColumnGroups;
import dev.marmot.sqlite.Conflict;
import dev.marmot.sqlite.Conflict.Reason;
import dev.marmot.sqlite.Edit;
import dev.marmot.sqlite.MergeRule;
import dev.marmot.sqlite.MergeTarget;
import dev.marmot.sqlite.ReplicaRow;
import dev.marmot.sqlite.ReplicaStore.WriterEntry;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.RowPatches;
import dev.marmot.sqlite.SqliteValue;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/**
 * What the edited rows of one change set make of the ordered rows
 * (docs/internals/merging.md#ordering). Confined to that change set.
 */
final class Patches {
  /** What becomes of an edited row. */
  enum Effect {
    /** Its image is the ordered row. */
    AS_SENT,
    /** A patch was applied to the ordered row. */
    MERGED,
    /** Its row was deleted or replaced: the ordered row stays. */
    DROPPED,
    /** A patch whose ordered row this node does not know. */
    UNKNOWN
  }

  /**
   * @param sent the edited image
   * @param row with the ordered row from now on; null if that is not known
   * @param concurrent whether the ordered row had a write that the origin had not seen
   * @param before the ordered row that a concurrent patch has changed
   * @param local what was known of the key before, if it was pending
   */
  record Resolved(
      Effect effect,
      RowImage sent,
      @Nullable ReplicaRow row,
      boolean concurrent,
      @Nullable RowImage before,
      PendingRebase.@Nullable Local local) {}

  private final ApplyTransaction tx;
  private final MergeTarget target;
  private final WriterWindow window;
  private final ProtocolRules rules;
  private final Applying applying;
  private final ChangeSet changes;

  Patches(ApplyTransaction tx, WriterWindow window, ProtocolRules rules, Applying applying) {
    this.tx = tx;
    this.target = tx.merging().orElseThrow();
    this.window = window;
    this.rules = rules;
    this.applying = applying;
    this.changes = applying.changes();
  }

  /** Call before any row of the change set is written. Logs what loses. */
  Resolved resolve(ReplicaRow row) {
    RowImage sent = row.image();
    boolean pending = row.pending().isPresent();
    boolean concurrent = isConcurrent(sent);
    WriterEntry replacer = concurrent ? replacer(sent) : null;
    PendingRebase.Local local = pending && !settles(row) ? local(row, !concurrent) : null;
    if (replacer != null || (concurrent && sent.isRepair() && sent.edit().replaces())) {
      if (replacer != null && !sent.isRepair()) {
        logDropped(sent, replacer);
      }
      return new Resolved(
          Effect.DROPPED, sent, ordered(row, pending).map(tx::row).orElse(null), true, null, local);
    }
    if (!sent.edit().isPatch() || !concurrent || (!pending && !isReadable(row))) {
      return new Resolved(Effect.AS_SENT, sent, row, concurrent, null, local);
    }
    Optional<RowImage> ordered =
        ordered(row, pending).or(() -> pending ? estimate(row) : Optional.empty());
    if (ordered.isEmpty()) {
      return new Resolved(Effect.UNKNOWN, sent, null, true, null, local);
    }
    return new Resolved(
        Effect.MERGED, sent, tx.row(merge(ordered.get(), sent)), true, ordered.get(), local);
  }

  private boolean settles(ReplicaRow row) {
    return applying.own() && row.pending().orElseThrow() <= changes.maxSeq();
  }

  /**
   * If not, a patch's image is the resulting row. A displaced row leaves no trace in the window.
   */
  private boolean isConcurrent(RowImage sent) {
    if (!sent.over() && !window.hasUnseen(changes)) {
      return false;
    }
    if (!target.keeps(MergeRule.ALWAYS_PATCH) && sent.edit().isPatch() && wroteLast(sent)) {
      return false;
    }
    return sent.over()
        || sent.edit().kind() == Edit.Kind.PATCH_KEEPING_UNIQUE
        || window.isUnseen(changes, sent, rules)
        || replacer(sent) != null;
  }

  /** Whether the change set's origin is the last writer of the key. */
  boolean wroteLast(RowImage sent) {
    WriterEntry last = window.lastWriter(sent.keyHash());
    return last != null && last.origin() == changes.origin();
  }

  /**
   * Whether the origin's patches have set every column since another node last wrote the row. They
   * have logged that node's write then.
   */
  boolean overwroteOthers(RowImage sent, ReplicaRow row) {
    return (sent.over() || window.hasUnseen(changes))
        && window.hasPatchedAll(sent.keyHash(), changes.origin(), changes.file())
        && sent.shape().columns().containsAll(row.image().shape().columns())
        && target.keeps(MergeRule.OVERWRITTEN_IS_LOGGED_ONCE);
  }

  private @Nullable WriterEntry replacer(RowImage sent) {
    WriterEntry replacer =
        (sent.edit().kind() == Edit.Kind.INSERT || sent.edit().kind() == Edit.Kind.UPSERT)
            ? null
            : window.unseenReplacer(
                sent.keyHash(), changes.base(), changes.origin(), changes.file());
    return replacer != null
            && target.keeps(
                replacer.sort() == WriterEntry.Sort.DELETED
                    ? MergeRule.DELETE_WINS
                    : MergeRule.SAME_ROW_ONLY)
        ? replacer
        : null;
  }

  /**
   * The origin has logged its row just before the write that replaced it, and the first entry here
   * is that one. Of several change sets at one position, the last one's image has all their writes.
   */
  private void logDropped(RowImage sent, WriterEntry replacer) {
    boolean deletedAnyway = sent.tombstone() && replacer.sort() == WriterEntry.Sort.DELETED;
    if (deletedAnyway || (sent.edit().isPatch() && sent.edit().former().isEmpty())) {
      return;
    }
    LongFunction<Conflict> entry =
        position ->
            new Conflict(
                sent.edited(sent.edit().isWhole() ? Edit.of(Edit.Kind.WHOLE) : sent.edit(), false),
                changes.origin(),
                replacer.origin(),
                position,
                Reason.DELETED);
    if (!target.keeps(MergeRule.DROPPED_IS_LOGGED_ONCE)
        || !target.logUnlessTaken(entry.apply(replacer.position() - 1))) {
      target.replaceConflict(entry.apply(applying.position()));
    }
  }

  /** A patch that is not concurrent tells what its origin had, and so what this node had, too. */
  private PendingRebase.Local local(ReplicaRow row, boolean exact) {
    RowImage sent = row.image();
    Optional<RowImage> seen = target.seen(row);
    boolean teaches =
        exact
            && !applying.own()
            && sent.edit().hasBeforeImage()
            && !sent.tombstone()
            && target.keeps(MergeRule.PATCHES_TEACH);
    if (seen.isEmpty() && teaches && target.isUntouched(row) && !mayFollowDisplaced(row)) {
      seen = Optional.of(RowPatches.before(sent));
    }
    return PendingRebase.Local.of(target, row, seen);
  }

  /** Such a patch restores a displaced row, under whose key a local insert would be another row. */
  private boolean mayFollowDisplaced(ReplicaRow row) {
    return row.image().edit().claims()
        && target.mayInsert(row, false)
        && target.keeps(MergeRule.CLAIMS_TEACH_NO_INSERT);
  }

  /** Not if the table is missing here, or the stored row is too large to be read. */
  private boolean isReadable(ReplicaRow row) {
    return row.held().isPresent()
        || (row.hasTable()
            && row.stored()
                .filter(stored -> stored.values().isEmpty() && !row.image().values().isEmpty())
                .isEmpty());
  }

  private Optional<RowImage> ordered(ReplicaRow row, boolean pending) {
    Optional<RowImage> kept = row.parked().map(Parked::image).or(() -> row.held().map(Held::image));
    if (kept.isPresent()) {
      return Optional.of(tx.row(kept.get()).image().content());
    }
    if (pending) {
      return target.ordered(row);
    }
    // Under a key that was cancelled, this file has the node's own patch already.
    boolean unknown = target.isCopy() ? target.isLeftOut(row) : applying.own();
    return unknown || !isReadable(row)
        ? Optional.empty()
        : Optional.of(row.stored().orElse(row.image().keyOnly()));
  }

  /**
   * The ordered row as far as its counters are known. In other columns the pending writes are going
   * to replace its values, and the patch's former values keep it from logging a conflict with them.
   */
  private Optional<RowImage> estimate(ReplicaRow row) {
    if (!target.isUntouched(row) || !target.keeps(MergeRule.ORDERED_COUNTERS_ARE_KNOWN)) {
      return Optional.empty();
    }
    RowImage patch = row.image();
    return target
        .withoutIncrements(row)
        .filter(it -> it.shape().equals(patch.shape()) && !patch.tombstone())
        .map(
            it -> {
              List<SqliteValue> values = new ArrayList<>(it.values());
              patch.edit().former().stream()
                  .filter(former -> !former.counter())
                  .forEach(former -> values.set(former.column(), former.value()));
              return it.with(values);
            });
  }

  private RowImage merge(RowImage ordered, RowImage patch) {
    if (patch.tombstone()) {
      return ordered;
    }
    if (patch.isRepair()) {
      return ordered.tombstone() || !RowPatches.isBasedOn(patch, ordered)
          ? ordered
          : apply(ordered, patch);
    }
    if (!ordered.tombstone()) {
      RowImage valid = withoutViolation(ordered, patch);
      logOverwritten(ordered, valid);
      return apply(ordered, valid);
    }
    if (!patch.edit().claims() || !target.keeps(MergeRule.CLAIM_RESTORES)) {
      if (!patch.edit().former().isEmpty()) {
        Reason reason = patch.edit().kind() == Edit.Kind.PATCH ? Reason.DELETED : Reason.DISPLACED;
        target.replaceConflict(
            new Conflict(
                patch.edited(patch.edit(), false),
                changes.origin(),
                0,
                applying.position(),
                reason));
      }
      return ordered;
    }
    return apply(ordered, patch);
  }

  private static RowImage apply(RowImage ordered, RowImage patch) {
    return RowPatches.apply(ordered, patch).edited(Edit.of(patch.edit().kind()), false);
  }

  /**
   * The patch without the group or counter that would violate a CHECK; without any change if there
   * are several. Only counters can cause that, since a CHECK's other columns form one group.
   */
  private RowImage withoutViolation(RowImage ordered, RowImage patch) {
    ReplicaRow row = tx.row(patch);
    Optional<ColumnGroups> groups = target.groups(row).filter(it -> !it.counters().isEmpty());
    if (!changes.undoable() || groups.isEmpty() || !target.keeps(MergeRule.SUMS_ARE_CHECKED)) {
      return patch;
    }
    if (target.mayCheckDifferently(row)) {
      row.resend(); // other nodes may come to another result
    }
    if (!violates(ordered, patch) || violates(ordered, RowPatches.part(patch, column -> false))) {
      return patch;
    }
    List<Integer> changed = patch.edit().former().stream().map(Edit.Former::column).toList();
    List<Integer> undone =
        groups.get().around(changed).stream()
            .filter(group -> !violates(ordered, RowPatches.part(patch, it -> !group.contains(it))))
            .findFirst()
            .orElse(changed);
    WriterEntry writer = window.lastWriter(patch.keyHash(), changes.origin(), changes.file());
    target.replaceConflict(
        new Conflict(
            RowPatches.part(patch, undone::contains),
            changes.origin(),
            writer == null ? 0 : writer.origin(),
            applying.position(),
            Reason.UNDONE));
    return RowPatches.part(patch, column -> !undone.contains(column));
  }

  private boolean violates(RowImage ordered, RowImage patch) {
    return target.violatesCheck(tx.row(RowPatches.apply(ordered, patch)));
  }

  /** The entry's image names the columns that lost, as a patch names those that it changes. */
  private void logOverwritten(RowImage ordered, RowImage patch) {
    List<Integer> columns = RowPatches.overwritten(ordered, patch);
    if (columns.isEmpty() || !target.keeps(MergeRule.CONFLICT_BY_VALUE)) {
      return;
    }
    List<SqliteValue> values = RowPatches.valuesFor(ordered, patch);
    List<Edit.Former> lost =
        columns.stream()
            .filter(column -> !values.get(column).equals(patch.values().get(column)))
            .map(column -> new Edit.Former(column, SqliteValue.Null.NULL, false))
            .toList();
    WriterEntry writer = window.lastWriter(patch.keyHash(), changes.origin(), changes.file());
    tx.conflict(
        new Conflict(
            patch.plain().with(values).edited(new Edit(Edit.Kind.PATCH, lost), false),
            writer == null ? 0 : writer.origin(),
            changes.origin(),
            applying.position(),
            lost.isEmpty() ? Reason.EQUAL : Reason.OVERWRITTEN));
  }
}
