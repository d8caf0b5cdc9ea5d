package dev.marmot.sqlite.mirror;

import dev.marmot.sqlite.ChangeSet;
import dev.marmot.sqlite.Conflict;
import dev.marmot.sqlite.Edit;
import dev.marmot.sqlite.MergeRule;
import dev.marmot.sqlite.ProtocolRules;
import dev.marmot.sqlite.ProtocolRules.Rule;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.WriterEntry;
import dev.marmot.sqlite.apply.ApplyTransaction;
import dev.marmot.sqlite.apply.MergeTarget;
import dev.marmot.sqlite.apply.ReplicaRow;
import dev.marmot.sqlite.mirror.RowState.Race;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Reads the {@link RowState} of the rows of one change set, before any of them is written. A row
 * without a race is not read. Confined to that change set.
 */
public record RowStates(
    ApplyTransaction tx, WriterWindow window, ProtocolRules rules, Applying applying) {
  private ChangeSet changes() {
    return applying.changes();
  }

  private MergeTarget target() {
    return tx.merging();
  }

  /** What the writer window says of a row, which is sent in the columns of its origin. */
  public Race race(RowImage sent, ReplicaRow row) {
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

  /** Logs the ordered row that a whole one replaces, if its origin had not seen it. */
  public void logReplaced(ReplicaRow row, Race race) {
    if (race.overwrites()) {
      for (Conflict entry : replaced(row, race.writer())) {
        tx.conflict(entry.onlyIfWrittenIn(window.forgotten(changes(), row.image())));
      }
    }
  }

  /** The entry of the row that a whole one replaces in this file; none if that is not known. */
  public List<Conflict> replaced(ReplicaRow row, int writer) {
    boolean shadows =
        row.held().isEmpty() && (row.pending().isPresent() || target().deferrals().contains(row));
    Resolver resolver = new Resolver(changes().origin(), applying.position(), target()::keeps);
    Race race = new Race(false, true, writer, null);
    return (shadows ? target().ordered(row) : Optional.of(Decider.ordered(tx, row)))
        .map(ordered -> resolver.replaced(row.image(), new RowState(race, ordered)))
        .orElse(List.of());
  }

  /** Null if the row is not merged, or cannot violate a CHECK by that. */
  Resolver.@Nullable Checks checks(ReplicaRow row, RowState key) {
    if (!Resolver.isMerged(row.image(), key.race())
        || !target().keeps(MergeRule.SUMS_ARE_CHECKED)) {
      return null;
    }
    return target()
        .groups(row)
        .filter(it -> !it.counters().isEmpty() || target().hasExpressions(row))
        .map(
            groups -> new Resolver.Checks(groups, merged -> target().violatesCheck(tx.row(merged))))
        .orElse(null);
  }
}
