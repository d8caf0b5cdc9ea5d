package dev.marmot.sqlite.mirror;

import com.google.common.collect.Iterables;
import dev.marmot.sqlite.Conflict;
import dev.marmot.sqlite.Conflict.Reason;
import dev.marmot.sqlite.Decision;
import dev.marmot.sqlite.Edit;
import dev.marmot.sqlite.ProtocolRules;
import dev.marmot.sqlite.RowEvent;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.RowPatches;
import dev.marmot.sqlite.WriterEntry;
import dev.marmot.sqlite.apply.ApplyTransaction;
import dev.marmot.sqlite.apply.Constraints.Collision;
import dev.marmot.sqlite.apply.MergeTarget;
import dev.marmot.sqlite.apply.ReplicaRow;
import dev.marmot.sqlite.mirror.Resolver.Effect;
import dev.marmot.sqlite.mirror.Resolver.Resolution;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Applies the rows of one change set to the mirror, so that all constraints hold afterwards
 * (docs/internals/merging.md). The result is a function of the order log. Confined to that change
 * set.
 */
public final class Decider {

  private final ApplyTransaction tx;
  private final MergeTarget target;
  private final WriterWindow window;
  private final Applying applying;
  private final boolean contended;
  private final RowStates states;
  private final Resolver resolver;
  private final Draft draft;
  private final RowHistory history;
  private final Outcomes outcomes;
  private final UpdatedRows updatedRows;
  private final OtherKeys otherKeys;
  private final IncompleteWrites incomplete;
  private final SentRows sent;
  private final RowLocator locator;

  /**
   * @param contended false if the origin had seen all ordered rows, so that nothing can lose
   */
  public Decider(
      ApplyTransaction tx,
      WriterWindow window,
      ProtocolRules rules,
      Applying applying,
      boolean contended) {
    this.tx = tx;
    this.target = tx.merging();
    this.window = window;
    this.applying = applying;
    this.contended = contended;
    this.states = new RowStates(tx, window, rules, applying);
    this.resolver = new Resolver(origin(), applying.position(), target::keeps);
    this.draft = new Draft(tx, window, applying);
    this.history = new RowHistory(tx, window, applying);
    this.outcomes = new Outcomes(draft);
    this.otherKeys = new OtherKeys(tx, window, states, resolver, history);
    this.updatedRows = new UpdatedRows(target, draft, history, applying);
    this.sent = new SentRows(tx);
    this.locator =
        new RowLocator(
            tx,
            window,
            states,
            resolver,
            history,
            sent,
            otherKeys,
            updatedRows,
            outcomes,
            contended);
    this.incomplete = new IncompleteWrites(tx, applying, draft, history);
  }

  private int origin() {
    return applying.changes().origin();
  }

  public Decision decide(List<RowImage> written) {
    return contended
        ? incomplete.addTo(decideComplete(incomplete.complete(written)))
        : decideComplete(written);
  }

  private Decision decideComplete(List<RowImage> rows) {
    sent.read(rows);

    // An insert has to know whether the row under its key is leaving. The feed has its events in
    // this order, so a consumer frees a UNIQUE value before it is taken.
    List<RowImage> others = tx.merging().scratch().list();
    for (RowImage row : rows) {
      if (!row.tombstone()) {
        others.add(row);
      } else if (!sent.isPaired(row)) {
        update(row);
      }
    }
    List<RowImage> moved = tx.merging().scratch().list();
    List<RowImage> created = tx.merging().scratch().list();
    for (RowImage row : others) {
      if (!sent.isInsert(row)) {
        update(row);
        continue;
      }
      if (contended && row.reusesKey() && sent.next(row) == null) {
        deleteElsewhere(row);
      }
      (sent.formerKey(row) != null ? moved : created).add(row);
    }
    Map<Change, RowImage> inserts = tx.merging().scratch().map();
    for (RowImage row : Iterables.concat(moved, created)) {
      insert(row).ifPresent(it -> inserts.put(it, row));
    }
    FirstClaims unique = new FirstClaims(tx, window, applying.changes(), draft, history, contended);
    inserts.forEach((insert, image) -> replaceOccupant(insert, image, unique));
    new RepeatedSeeds(tx, window, applying.changes(), draft).join();

    OrphanRules orphans = new OrphanRules(tx, window, origin(), draft, history);
    Set<Change> written = draft.fit().write(unique);
    while (contended && !written.isEmpty()) {
      orphans.check(written);
      written = draft.fit().write(unique);
    }
    history.add(draft, contended ? replacedKeys() : Stream.empty());
    draft.dropped().forEach(history::addToRemains);
    otherKeys.keepTimes();
    if (contended || sent.changesKeys()) {
      new EarlierValues(tx).keepDecided(applying, draft.fit().changes(), contended);
    }
    rows.stream()
        .map(tx::row)
        .filter(
            it ->
                draft.fit().formerly(it.image()).isEmpty()
                    && draft.fit().under(it.image()).isEmpty())
        .filter(it -> it.stored().isEmpty())
        .forEach(ReplicaRow::delete); // the feed learns that the key was used
    if (!contended) {
      return Decision.NONE;
    }
    Decision decision = outcomes.decision();
    new EarlierValues(tx)
        .keepOutdated(applying, decision.conflicts().stream().filter(outcomes::isOutdated));
    return decision;
  }

  /** The row that an insert replaces may no longer be under that key. */
  private void deleteElsewhere(RowImage insert) {
    if (locator.correction(insert).isPresent()) {
      update(SentRows.delete(insert));
      return;
    }
    // A changed key wins over a delete. The entry names the present key, so that it can be
    // restored.
    history
        .departure(insert)
        .filter(it -> Change.moves(it.before(), it.after()))
        .flatMap(history::successor)
        .filter(it -> it.keyHash() != insert.keyHash())
        .ifPresent(
            it -> {
              lostDelete(it, origin(), window.originOf(it));
              history.addLostDelete(it);
            });
  }

  /** The keys of inserts and deletes, and of the patches that bring a removed row back. */
  private Stream<RowImage> replacedKeys() {
    return Stream.concat(
            sent.all().filter(it -> it.edit().replaces() || sent.isInsert(it)),
            draft.fit().changes().stream()
                .filter(it -> it.isNew() && !draft.hasReturned(it))
                .map(Change::wanted))
        .map(RowImage::keyOnly);
  }

  /** The mirror's row or tombstone under a key. A rejected row counts. */
  static RowImage ordered(ApplyTransaction tx, ReplicaRow row) {
    return row.held()
        .map(it -> tx.row(it.image()).image().content())
        .or(row::stored)
        .orElse(row.image().keyOnly());
  }

  private void update(RowImage image) {
    Resolution one = locator.locate(image);
    RowImage written = one.sent();
    Optional<RowEvent> gone = locator.departure(one);
    Optional<RowImage> survivor =
        gone.filter(
                it ->
                    it.kind() == RowEvent.Kind.JOINED
                        && written.edit().isPatch()
                        && !written.tombstone())
            .flatMap(history::successor);
    if (survivor.isPresent() && target.upserts(written.table())) {
      if (draft.absorb(written, survivor.get())) {
        outcomes.ignored(one);
        return;
      }
    } else if (survivor.isPresent() && absorbsIncrements(written, survivor.get())) {
      one = locator.locate(Duplicates.withoutIncrements(image));
    }
    if (written.edit().kind() == Edit.Kind.DELETE
        && gone.filter(it -> it.kind() == RowEvent.Kind.CHANGED && !it.after().tombstone())
            .isPresent()) {
      lostDelete(written, origin(), window.originOf(written));
      gone.flatMap(history::successor).ifPresent(history::addLostDelete);
    }
    if (one.effect() == Effect.DROPPED && !written.tombstone()) {
      draft.dropped(written);
    }
    RowImage result = one.result().content();
    boolean changes = one.effect() != Effect.DROPPED && !Change.same(result, Outcomes.ordered(one));
    Optional<Change> change = yieldReferences(one);
    if (changes && change.isEmpty()) {
      change = Optional.of(add(one, result));
      updatedRows.decide(one, change.get(), gone);
    }
    boolean underItsKey = written.keyHash() == image.keyHash();
    change.filter(_ -> !underItsKey).ifPresent(it -> otherKeys.redirected(it, written));
    outcomes.add(one, change, underItsKey);
  }

  /**
   * A reference or referenced value that loses in a merge counts as undone, so that the origin's
   * other rows find their way. Empty if none loses.
   */
  private Optional<Change> yieldReferences(Resolution one) {
    return one.losses().stream()
            .anyMatch(it -> outcomes.isOutdated(it) || it.reason() == Reason.UNDONE)
        ? instead(one, RowPatches.apply(Outcomes.ordered(one), one.sent()))
        : Optional.empty();
  }

  private Change yieldOrAdd(Resolution one, RowImage wanted) {
    return yieldReferences(one).orElseGet(() -> add(one, wanted));
  }

  /** Empty if a merged row has the references and referenced values that its origin wanted. */
  private Optional<Change> instead(Resolution one, RowImage wanted) {
    RowImage result = resultUnder(one, wanted);
    if (draft.fit().formerly(Outcomes.ordered(one)).isPresent()
        || !history.matters(wanted, result)) {
      return Optional.empty();
    }
    Change change = add(one, wanted);
    draft.set(change, result);
    return Optional.of(checked(change));
  }

  private static RowImage resultUnder(Resolution one, RowImage key) {
    return one.result().content().under(key.key(), key.keyHash());
  }

  /** A patch that changes a UNIQUE value brings its own row back instead. */
  private boolean absorbsIncrements(RowImage patch, RowImage survivor) {
    RowImage increments = Duplicates.increments(patch);
    return !patch.edit().claims()
        && !increments.edit().former().isEmpty()
        && draft.absorb(increments, survivor);
  }

  private void lostDelete(RowImage key, int loser, int winner) {
    outcomes.log(new Conflict(key.keyOnly(), loser, winner, applying.position(), Reason.DELETED));
  }

  /**
   * Makes a change of the ordered row. A rejected one may have left an older version in its table.
   */
  private Change add(Resolution of, RowImage wanted) {
    RowImage ordered = Outcomes.ordered(of);
    ReplicaRow row = tx.row(ordered);
    Optional<Change> absorbing = draft.fit().formerly(ordered);
    if (absorbing.isPresent()) { // it has got the increments of a removed row
      draft.set(absorbing.get(), RowPatches.apply(absorbing.get().row(), of.sent()));
      return absorbing.get();
    }
    Optional<RowImage> stored = row.stored();
    row.unhold();
    return checked(
        draft
            .fit()
            .add(
                stored.orElse(ordered),
                wanted,
                Change.Source.WRITE,
                stored.orElse(ordered.keyOnly())));
  }

  /** Undoes what violates a CHECK that the origin did not know. */
  private Change checked(Change change) {
    incomplete.refuseIfLacking(change);
    RowImage wanted = change.wanted();
    ReplicaRow row = tx.row(wanted);
    if (contended
        && !change.row().tombstone()
        && target.isAlteredAfter(row, origin(), applying.changes().base())
        && target.violatesCheck(row)) {
      if (change.isNew()) {
        draft.log(change, wanted, Reason.DROPPED, 0, Optional.empty());
        draft.set(change, wanted.keyOnly());
      } else {
        draft.undo(change, draft.without(change, List.of(), false), 0);
      }
    }
    return change;
  }

  /** Empty if it only writes the ordered row again. */
  private Optional<Change> insert(RowImage image) {
    RowImage formerKey = sent.formerKey(image);
    Resolution one = locator.resolve(formerKey == null ? image : image.inserted(false));
    RowImage row = one.sent().content();
    RowImage ordered = Outcomes.ordered(one);
    boolean taken = !ordered.tombstone() && isUnseen(ordered, image);
    if (formerKey != null) {
      return Optional.of(changeKey(formerKey, one, taken));
    }
    if (isDuplicate(one)) {
      join(one);
      return Optional.empty();
    }
    boolean another =
        !ordered.tombstone()
            && !ordered.sameContent(row)
            && (taken ? !isUpdate(image, ordered) : image.reusesKey());
    if (ordered.tombstone() || another || draft.fit().formerly(ordered).isPresent()) {
      Change created = checked(draft.fit().add(row.keyOnly(), row, Change.Source.WRITE));
      draft.inserted(created, one.sent());
      outcomes.add(
          taken || sent.hasLeft(image) ? one.withoutLosses() : one, Optional.of(created), true);
      return Optional.of(created);
    }
    if (taken && states.isOlder(row, ordered) && !ordered.sameContent(row)) {
      one = resolver.outdated(one);
      row = ordered;
    }
    Change change = yieldOrAdd(one, row); // REPLACE is an update
    if (taken) {
      draft.replaces(change);
    }
    outcomes.add(one, Optional.of(change), true);
    return Optional.empty();
  }

  /** Whether an insert updates the row that another node has inserted under its key. */
  private boolean isUpdate(RowImage insert, RowImage earlier) {
    return ((insert.reusesKey() && !sent.hasLeft(insert) && locator.correction(insert).isEmpty())
            || target.overwrites(insert.table()))
        && !history.hasMoved(earlier)
        && !history.isMisplaced(earlier);
  }

  /** Whether another node has just inserted the same row, apart from times, counts and defaults. */
  private boolean isDuplicate(Resolution one) {
    RowImage insert = one.sent();
    RowImage ordered = Outcomes.ordered(one);
    return contended
        && !ordered.tombstone()
        && !insert.reusesKey()
        && !(ordered.sameContent(insert) && draft.groups(insert).counters().isEmpty())
        && draft.fit().formerly(ordered).isEmpty()
        && history.isNew(ordered)
        && new Duplicates(tx, applying.changes()).losesNothing(insert, ordered);
  }

  private void join(Resolution insert) {
    RowImage sent = insert.sent();
    RowImage ordered = Outcomes.ordered(insert);
    Resolution one =
        otherKeys.merge(new Duplicates(tx, applying.changes()).asUpdate(sent, ordered), ordered);
    draft.joins(sent);
    outcomes.add(one, Optional.of(add(one, one.result().content())), true);
  }

  /** The first change of a key wins over a later one, and any change of it over a delete. */
  private Change changeKey(RowImage formerKey, Resolution arrived, boolean taken) {
    Resolution left = locator.locate(formerKey);
    RowImage insert = formerKey.over() ? arrived.sent().unseeing() : arrived.sent();
    boolean vacated =
        Objects.requireNonNull(sent.under(formerKey)).tombstone()
            && left.sent().keyHash() == formerKey.keyHash();
    Change change;
    if (left.effect() != Effect.DROPPED && !Outcomes.ordered(left).tombstone()) {
      Optional<Change> merged = mergeMoved(insert, left);
      change = merged.orElseGet(() -> add(left, arrived.sent().content()));
      outcomes.add(merged.isPresent() ? left.withoutLosses() : left, Optional.of(change), vacated);
    } else {
      outcomes.ignored(left);
      change = changeKeyLate(left, arrived, insert);
      if (vacated) {
        outcomes.returned(left, change);
      }
    }
    boolean joins = !change.isNew() && !Change.moves(change.former(), change.wanted());
    if (joins) {
      draft.joins(arrived.sent().content());
    }
    boolean replacesNothing =
        joins ? arrived.sent().edit().hasMovedValues() : taken || sent.hasLeft(arrived.sent());
    outcomes.add(
        replacesNothing ? arrived.withoutLosses() : arrived.asDelete(), Optional.of(change), true);
    return change;
  }

  /** The row keeps the concurrent values under its new key. Empty if it has travelled whole. */
  private Optional<Change> mergeMoved(RowImage key, Resolution found) {
    RowImage ordered = Outcomes.ordered(found);
    RowImage patch = otherKeys.patchOf(key, ordered).orElse(null);
    if (patch == null) {
      return Optional.empty();
    }
    boolean updated = contended && !RowPatches.before(patch).values().equals(ordered.values());
    Change change;
    if (updated) {
      Resolution one = otherKeys.mergeMoving(patch, ordered);
      change = instead(one, key.content()).orElseGet(() -> add(one, resultUnder(one, key)));
      outcomes.add(one, Optional.of(change), false);
    } else {
      change = add(found, key.content());
    }
    otherKeys.moved(change, patch, updated);
    return Optional.of(change);
  }

  /** A change of key that has lost still updates the row. */
  private void mergeValues(RowImage insert, RowImage ordered) {
    otherKeys
        .patchOf(insert, ordered)
        .filter(it -> !it.edit().former().isEmpty())
        .map(it -> otherKeys.merge(it, ordered))
        .ifPresent(
            one -> {
              Change change = yieldOrAdd(one, one.result().content());
              outcomes.add(one, Optional.of(change), false);
              otherKeys.redirected(change, one.sent());
            });
  }

  /**
   * The row had left its former key already. If an application has deleted it, it comes back as a
   * new row.
   */
  private Change changeKeyLate(Resolution left, Resolution arrived, RowImage insert) {
    RowImage row = arrived.sent().content();
    Optional<RowEvent> gone = locator.departure(left);
    Optional<RowImage> first =
        gone.flatMap(history::successor).filter(it -> !ordered(tx, tx.row(it)).tombstone());
    if (first.filter(it -> it.keyHash() == row.keyHash()).isPresent()) {

      return mergeMoved(insert, arrived).orElseGet(() -> add(arrived, row));
    }
    Change change = draft.fit().add(row.keyOnly(), row, Change.Source.WRITE);
    gone.ifPresent(it -> draft.departed(change, it));
    if (first.isPresent()) {
      gone.flatMap(locator::successor).ifPresent(it -> mergeValues(insert, it));
      draft.displace(change, window.originOf(first.get()), first.map(Conflict::absorbing));
    } else if (gone.filter(history::isRemoved).isPresent()
        || locator.isForgotten(left.sent())
        || (gone.isEmpty() && history.isBackElsewhere(left.sent()))) {
      draft.displace(change, 0, Optional.empty());
    } else if (left.effect() == Effect.DROPPED) {
      if (gone.isEmpty()) {
        draft.overwritten(change, left.sent());
      }
      lostDelete(left.sent(), window.originOf(left.sent()), origin());
    }
    return checked(change);
  }

  /**
   * Removes the row whose key the origin has given to another one. A rejected row that it had not
   * seen keeps its key like a stored one.
   */
  private void replaceOccupant(Change insert, RowImage image, FirstClaims claims) {
    ReplicaRow row = tx.row(insert.wanted());
    RowImage rejected = row.held().isPresent() ? ordered(tx, row) : null;
    if (rejected != null && isUnseen(rejected, image)) {
      if (!insert.row().tombstone()) {
        claims.collides(insert, new Collision(rejected, List.of(), true));
      }
      return;
    }
    Optional<RowImage> stored = row.stored();
    row.unhold();
    stored
        .or(() -> Optional.ofNullable(rejected))
        .filter(it -> draft.fit().under(it).isEmpty() && !isUnseen(it, image))
        .ifPresent(
            it ->
                draft
                    .fit()
                    .add(it, it.keyOnly(), Change.Source.WRITE, stored.orElse(it.keyOnly())));
  }

  /** Whether the origin's file has not had this row under the key of its insert. */
  private boolean isUnseen(RowImage stored, RowImage insert) {
    if (!contended) {
      return false;
    }
    boolean forgotten = history.isIncomplete(stored);
    boolean wasFree =
        insert.inserted()
            ? forgotten || insert.over()
            : forgotten && insert.over() && sent.formerKey(insert) != null;
    return history.isInserted(stored)
        || history.isMisplaced(stored)
        || (insert.inserted() && history.isBack(stored))
        || (wasFree && !isOwn(stored));
  }

  private boolean isOwn(RowImage stored) {
    WriterEntry writer = window.lastWriter(stored.keyHash());
    return writer != null && writer.file() == applying.changes().file();
  }
}
