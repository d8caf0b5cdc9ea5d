package dev.marmot.sqlite.mirror;

import com.google.common.base.Predicates;
import com.google.common.collect.Maps;
import dev.marmot.sqlite.ChangeSet;
import dev.marmot.sqlite.ColumnGroups;
import dev.marmot.sqlite.Conflict;
import dev.marmot.sqlite.Edit;
import dev.marmot.sqlite.MergeRule;
import dev.marmot.sqlite.ProtocolRules;
import dev.marmot.sqlite.ProtocolRules.Rule;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.RowPatches;
import dev.marmot.sqlite.WriterEntry;
import dev.marmot.sqlite.apply.ApplyTransaction;
import dev.marmot.sqlite.apply.MergeTarget;
import dev.marmot.sqlite.apply.ReplicaRow;
import dev.marmot.sqlite.capture.patch.StoredTimes.Write;
import dev.marmot.sqlite.mirror.RowState.Race;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Reads the {@link RowState} of the rows of one change set, before any of them is written. A row
 * without a race is not read. Confined to that change set.
 */
public final class RowStates {
  private final ApplyTransaction tx;
  private final WriterWindow window;
  private final ProtocolRules rules;
  private final Applying applying;
  private final WriteTimes times;
  private final StaleSweeps sweeps;

  public RowStates(
      ApplyTransaction tx, WriterWindow window, ProtocolRules rules, Applying applying) {
    this.tx = tx;
    this.window = window;
    this.rules = rules;
    this.applying = applying;
    this.times = new WriteTimes(tx, window, applying);
    this.sweeps = new StaleSweeps(times, window, rules, applying.changes());
  }

  public Applying applying() {
    return applying;
  }

  public ProtocolRules rules() {
    return rules;
  }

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
                || row.hasTable()
                || row.held().isPresent());
    return new Race(
        concurrent, overwrites && !isLogged(sent, row), writer, concurrent ? replacer : null);
  }

  private @Nullable WriterEntry replacer(RowImage sent) {
    return (sent.edit().kind() == Edit.Kind.INSERT || sent.edit().kind() == Edit.Kind.UPSERT)
        ? null
        : window.unseenReplacer(
            sent.keyHash(), changes().shown(sent), changes().origin(), changes().file());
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
        tx.conflict(entry);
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
        .map(ordered -> resolver.overwrittenRow(row.image(), new RowState(race, ordered)))
        .orElse(List.of());
  }

  /** In a mirror; null if nothing can keep the write from taking effect. */
  Resolver.@Nullable Checks checks(ReplicaRow row, RowState key) {
    return checks(row, key, () -> times.rivals(row.image(), key));
  }

  /** The same with the concurrent writes that the caller finds. */
  Resolver.@Nullable Checks checks(
      ReplicaRow row, RowState key, Supplier<Map<Integer, Write>> concurrent) {
    Race race = key.race();
    ColumnGroups groups =
        race.concurrent() && race.replacer() == null ? target().groups(row).orElse(null) : null;
    if (groups == null) {
      return null;
    }
    RowImage sent = row.image();
    Map<Integer, Write> rivals = concurrent.get();
    List<Integer> added = List.of();
    if (!rivals.isEmpty() && isMigrated(row) && replacer(sent) == null) {
      // No other write supplies a new column, and a row that was only converted has no time.
      added = target().addedColumns(sent);
      groups = groups.apart(added);
      rivals =
          sent.writtenMillis() == 0
              ? Map.of()
              : Maps.filterKeys(rivals, Predicates.not(added::contains));
    }
    boolean checked =
        target().keeps(MergeRule.SUMS_ARE_CHECKED)
            && (!groups.counters().isEmpty() || !added.isEmpty() || target().hasExpressions(row));
    boolean outdated = isOutdated(sent, key, rivals);
    return checked || outdated || !rivals.isEmpty()
        ? new Resolver.Checks(
            groups, merged -> checked && target().violatesCheck(tx.row(merged)), rivals, outdated)
        : null;
  }

  /**
   * Where the last writer wins, a migration's patch of new columns is not a write of the whole row.
   */
  Optional<RowImage> asBackfill(ReplicaRow row) {
    RowImage patch = row.image();
    if (patch.tombstone()
        || !patch.edit().hasBeforeImage()
        || !isMigrated(row)
        || !target().overwrites(patch.table())) {
      return Optional.empty();
    }
    List<Integer> added = target().addedColumns(patch);
    List<Edit.Former> filled =
        patch.edit().former().stream().filter(it -> added.contains(it.column())).toList();
    Edit.Kind kind = patch.edit().claims() ? Edit.Kind.PATCH_KEEPING_UNIQUE : patch.edit().kind();
    return Optional.of(patch.edited(new Edit(kind, filled), patch.over()))
        .filter(_ -> added.containsAll(RowPatches.differing(RowPatches.before(patch), patch)));
  }

  private boolean isMigrated(ReplicaRow row) {
    return !changes().schema().isEmpty()
        && target().isAlteredAfter(row, 0, applying.position() - 1);
  }

  /**
   * A delete wins over an update, except as part of a stale sweep, or where the newest row wins.
   */
  private boolean isOutdated(RowImage sent, RowState key, Map<Integer, Write> rivals) {
    boolean overwrites = target().overwrites(sent.table());
    if (key.ordered().tombstone()) {
      return overwrites
          && !sent.tombstone()
          && sent.edit().kind() != Edit.Kind.INSERT
          && times.isDeletedAfter(sent);
    }
    return WriteTimes.isTimedDelete(sent)
        && ((overwrites && rivals.values().stream().anyMatch(it -> it.isAfter(sent)))
            || (target().keeps(MergeRule.STALE_SWEEPS_YIELD)
                && !target().isDisposable(sent.table())
                && sweeps.includes(sent)));
  }

  /** Whether the row that a new row would replace has a newer write. */
  boolean isOlder(RowImage inserted, RowImage other) {
    return times.isOlder(inserted, other);
  }
}
