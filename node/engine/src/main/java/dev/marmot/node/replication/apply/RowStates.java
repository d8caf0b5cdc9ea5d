package dev.marmot.node.replication.apply;

import dev.marmot.node.replication.apply.RowState.Race;
import dev.marmot.node.replication.order.ChangeSet;
import dev.marmot.node.replication.order.ProtocolRules;
import dev.marmot.node.replication.order.ProtocolRules.Rule;
import dev.marmot.sqlite.ApplyTransaction;
import dev.marmot.sqlite.ApplyTransaction.Held;
import dev.marmot.sqlite.ApplyTransaction.Parked;
import dev.marmot.sqlite.Edit;
import dev.marmot.sqlite.MergeRule;
import dev.marmot.sqlite.MergeTarget;
import dev.marmot.sqlite.ReplicaRow;
import dev.marmot.sqlite.ReplicaStore.WriterEntry;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.RowPatches;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Reads the {@link RowState} of the rows of one change set, before any of them is written. A row
 * without a race is not read. Confined to that change set.
 */
record RowStates(ApplyTransaction tx, WriterWindow window, ProtocolRules rules, Applying applying) {
  private ChangeSet changes() {
    return applying.changes();
  }

  private MergeTarget target() {
    return tx.merging().orElseThrow();
  }

  /**
   * @param sent in the columns of its origin
   */
  Race race(RowImage sent, ReplicaRow row) {
    if (!sent.over() && !window.hasUnseen(changes())) {
      return Race.NONE;
    }
    boolean unseen = window.isUnseen(changes(), sent, rules);
    WriterEntry other = window.lastWriter(sent.keyHash(), changes().origin(), changes().file());
    int writer = other == null ? 0 : other.origin();
    boolean overwrites = unseen && rules.keep(Rule.CONFLICTS_EVERYWHERE);
    Edit.Kind kind = sent.edit().kind();
    if (kind == Edit.Kind.NONE) {
      return new Race(false, overwrites, writer, null);
    }
    WriterEntry replacer = replacer(sent);
    // A displaced row leaves no trace in the window.
    boolean concurrent =
        (sent.over() || kind == Edit.Kind.PATCH_KEEPING_UNIQUE || unseen || replacer != null)
            && (replacer != null
                || !sent.edit().isPatch()
                || row.pending().isPresent()
                || isReadable(row));
    return new Race(
        concurrent, overwrites && !isLogged(sent, row), writer, concurrent ? replacer : null);
  }

  private @Nullable WriterEntry replacer(RowImage sent) {
    return (sent.edit().kind() == Edit.Kind.INSERT || sent.edit().kind() == Edit.Kind.UPSERT)
        ? null
        : window.unseenReplacer(
            sent.keyHash(), changes().shown(sent.keyHash()), changes().origin(), changes().file());
  }

  /** Not if the table is missing here, or the stored row is too large to be read. */
  private static boolean isReadable(ReplicaRow row) {
    return row.held().isPresent()
        || (row.hasTable()
            && row.stored()
                .filter(stored -> stored.values().isEmpty() && !row.image().values().isEmpty())
                .isEmpty());
  }

  /** The origin's patches have logged the other write if they have set every column since. */
  private boolean isLogged(RowImage sent, ReplicaRow row) {
    return window.hasPatchedAll(sent.keyHash(), changes().origin(), changes().file())
        && sent.shape().columns().containsAll(row.image().shape().columns());
  }

  RowState of(ReplicaRow row, Race race) {
    return race.concurrent() || race.overwrites()
        ? new RowState(race, ordered(row, race).orElse(null))
        : RowState.UNCONTENDED;
  }

  private Optional<RowImage> ordered(ReplicaRow row, Race race) {
    boolean pending = row.pending().isPresent();
    Optional<RowImage> kept = row.parked().map(Parked::image).or(() -> row.held().map(Held::image));
    if (kept.isPresent() || tx.merging().isEmpty()) {
      return kept.map(it -> tx.row(it).image().content()).or(pending ? row::hidden : row::stored);
    }
    if (pending || target().deferrals().contains(row)) {
      return target()
          .ordered(row)
          .or(() -> Resolver.isMerged(row.image(), race) ? estimate(row) : Optional.empty());
    }
    // Under a key that was cancelled, this file has the node's own patch already.
    boolean unknown =
        race.concurrent() && (target().isCopy() ? target().isLeftOut(row) : applying.own());
    return unknown ? Optional.empty() : Optional.of(row.stored().orElse(row.image().keyOnly()));
  }

  /**
   * The ordered row as far as its counters are known. In other columns the pending writes are going
   * to replace its values, and the patch's former values keep it from logging a conflict with them.
   */
  private Optional<RowImage> estimate(ReplicaRow row) {
    if (!target().isUntouched(row)) {
      return Optional.empty();
    }
    RowImage patch = row.image();
    return target()
        .withoutIncrements(row)
        .filter(it -> it.shape().equals(patch.shape()) && !patch.tombstone())
        .map(it -> RowPatches.withFormerValues(it, patch));
  }

  /** Null if the row is not merged, or cannot violate a CHECK by that. */
  Resolver.@Nullable Checks checks(ReplicaRow row, RowState key) {
    if (key.ordered() == null
        || !Resolver.isMerged(row.image(), key.race())
        || !target().keeps(MergeRule.SUMS_ARE_CHECKED)) {
      return null;
    }
    return target()
        .groups(row)
        .filter(it -> !it.counters().isEmpty() || target().hasGeneratedColumns(row))
        .map(
            groups -> new Resolver.Checks(groups, merged -> target().violatesCheck(tx.row(merged))))
        .orElse(null);
  }
}
