package dev.marmot.sqlite.mirror;

import dev.marmot.sqlite.ChangeSet;
import dev.marmot.sqlite.Conflict;
import dev.marmot.sqlite.Conflict.Reason;
import dev.marmot.sqlite.Decision;
import dev.marmot.sqlite.Edit;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.RowPatches;
import dev.marmot.sqlite.apply.ApplyTransaction;
import dev.marmot.sqlite.apply.MissingValues;
import dev.marmot.sqlite.apply.MissingValues.Gap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Completes the rows of a change set whose origin did not know that a column needs a value
 * (docs/internals/schema.md#rows-that-lack-a-value). Confined to that change set.
 */
final class IncompleteWrites {
  private final ApplyTransaction tx;
  private final MissingValues missing;
  private final ChangeSet changes;
  private final long position;
  private final Draft draft;
  private final RowHistory history;

  /** By key hash, the rows that differ from what a file makes of the sent ones. */
  private final Map<Long, RowImage> completed;

  /** By key hash, the sent rows for which there is no value. */
  private final Map<Long, RowImage> lacking;

  private final Map<Long, Conflict> undone;

  IncompleteWrites(ApplyTransaction tx, Applying applying, Draft draft, RowHistory history) {
    this.tx = tx;
    this.missing = tx.merging().missingValues();
    this.changes = applying.changes();
    this.position = applying.position();
    this.draft = draft;
    this.history = history;
    this.completed = tx.merging().scratch().map();
    this.lacking = tx.merging().scratch().map();
    this.undone = tx.merging().scratch().map();
  }

  /** Call before anything is written. */
  List<RowImage> complete(List<RowImage> rows) {
    if (rows.stream().allMatch(it -> missing.gaps(it).isEmpty())) {
      return rows;
    }
    Map<Long, RowImage> formerKeys = tx.merging().scratch().map();
    rows.stream()
        .filter(it -> !it.edit().newKey().isEmpty())
        .forEach(it -> formerKeys.put(tx.under(it, it.edit().newKey()).keyHash(), it));
    return tx.merging().scratch().list(rows.stream().map(it -> complete(it, formerKeys)));
  }

  private RowImage complete(RowImage sent, Map<Long, RowImage> formerKeys) {
    List<Gap> gaps = missing.gaps(sent);
    if (gaps.isEmpty()) {
      return sent;
    }
    RowImage fitted = tx.row(sent).image();
    Optional<RowImage> row =
        Optional.ofNullable(formerKeys.get(sent.keyHash()))
            .or(() -> Optional.of(sent).filter(it -> it.edit().kind() != Edit.Kind.INSERT))
            .filter(key -> sent.edit().isPatch() || !history.isInserted(key))
            .map(key -> Decider.ordered(tx, tx.row(key)))
            .filter(it -> it.values().size() == fitted.values().size())
            .map(it -> MissingValues.takenFrom(it, fitted, gaps))
            .or(() -> missing.withDefaults(fitted, gaps, changes.file(), changes.capturedMillis()));
    if (row.isEmpty()) {
      lacking.put(sent.keyHash(), sent);
    } else {
      completed.put(sent.keyHash(), row.get());
      logNulls(sent, row.get(), gaps);
    }
    return RowPatches.without(row.orElse(fitted), gaps.stream().map(Gap::place).toList());
  }

  /** A patch does not write the NULLs that its row had before. */
  private void logNulls(RowImage sent, RowImage row, List<Gap> gaps) {
    List<Gap> before =
        sent.edit().hasBeforeImage() && sent.edit().kind() != Edit.Kind.UPSERT
            ? missing.gaps(RowPatches.before(sent))
            : List.of();
    List<Gap> nulls = gaps.stream().filter(it -> it.wasNull() && !before.contains(it)).toList();
    if (!nulls.isEmpty()) {
      RowImage lost = MissingValues.lostNulls(row, nulls);
      undone.put(sent.keyHash(), new Conflict(lost, changes.origin(), 0, position, Reason.UNDONE));
    }
  }

  /** Takes back a change whose row lacks a value. A patch of a stored row needs none. */
  void refuseIfLacking(Change change) {
    RowImage sent = lacking.get(change.wanted().keyHash());
    if (sent != null && !change.row().tombstone() && (change.isNew() || !sent.edit().isPatch())) {
      draft.log(change, sent.content(), Reason.DROPPED, 0, Optional.empty());
      draft.set(change, change.former());
    }
  }

  /** Adds what the file cannot tell from the sent rows. */
  Decision addTo(Decision decision) {
    if (completed.isEmpty() && lacking.isEmpty()) {
      return decision;
    }
    Stream.of(decision.merged(), decision.kept(), decision.derived())
        .flatMap(List::stream)
        .forEach(it -> completed.remove(it.keyHash()));
    List<RowImage> merged = tx.merging().scratch().list(decision.merged().stream());
    completed.values().forEach(it -> merged.add(it.content()));
    List<Conflict> conflicts = tx.merging().scratch().list();
    for (Conflict entry : decision.conflicts()) {
      long key = entry.losing().keyHash();
      boolean own = entry.losingOrigin() == changes.origin();
      if (own && entry.reason() == Reason.UNDONE && undone.containsKey(key)) {
        undone.merge(key, entry, Draft::united);
      } else if (own && entry.reason() == Reason.DELETED && lacking.containsKey(key)) {
        conflicts.add(entry.with(lacking.get(key), Reason.DELETED)); // a restore writes no fill
      } else {
        conflicts.add(entry);
      }
    }
    conflicts.addAll(undone.values());
    return new Decision(
        merged,
        decision.kept(),
        decision.derived(),
        decision.outdated(),
        conflicts,
        decision.notUndone());
  }
}
