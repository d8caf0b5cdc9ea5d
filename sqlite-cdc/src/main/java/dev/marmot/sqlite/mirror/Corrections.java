package dev.marmot.sqlite.mirror;

import dev.marmot.sqlite.ChangeSet;
import dev.marmot.sqlite.Conflict;
import dev.marmot.sqlite.Conflict.Reason;
import dev.marmot.sqlite.Decision;
import dev.marmot.sqlite.RowEvent;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.RowPatches;
import dev.marmot.sqlite.RowRefusedException;
import dev.marmot.sqlite.apply.ApplyTransaction;
import dev.marmot.sqlite.apply.Constraints;
import dev.marmot.sqlite.apply.MergeTarget;
import dev.marmot.sqlite.apply.MissingValues;
import dev.marmot.sqlite.apply.ReplicaRow;
import dev.marmot.sqlite.mirror.IncompleteRows.Completion;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Makes the mirror valid where ordered rows violate a constraint that a schema change brings
 * (docs/internals/merging.md#new-constraints). Confined to one decision.
 *
 * <p>A row returns to an earlier version, and is removed only if it is new. One without a usable
 * version stays as it is, rejected or in its table, and the status warns of it.
 */
public final class Corrections {
  private final ApplyTransaction tx;
  private final MergeTarget target;
  private final WriterWindow window;
  private final ChangeSet changes;
  private final Draft draft;
  private final RowHistory history;
  private final FirstClaims claims;
  private final OrphanRules orphans;
  private final Deque<Change> waiting = new ArrayDeque<>();
  private final Set<Change> written = new LinkedHashSet<>();

  /** The rows that have got their missing values. */
  private final Map<Change, RowImage> completed = new HashMap<>();

  /** Those that another row has pushed out, and those that none may push out any more. */
  private final Set<Change> pushed = new HashSet<>();

  private final Set<Change> fixed = new HashSet<>();

  /** Those that have pushed out others to return to an earlier version. */
  private final Set<Change> pushing = new HashSet<>();

  /** By key hash. None returns twice, so the correction ends. */
  private final Set<Long> returnedParents = new HashSet<>();

  /**
   * The earlier versions of a row, the newest first; a tombstone if it is new, or has stayed
   * against a delete.
   */
  private interface Earlier {
    List<RowImage> before(RowImage row);
  }

  public Corrections(ApplyTransaction tx, WriterWindow window, Applying applying) {
    this.tx = tx;
    this.target = tx.merging();
    this.window = window;
    this.changes = applying.changes();
    this.draft = new Draft(tx, window, applying);
    this.history = new RowHistory(tx, window, applying);
    this.claims = new FirstClaims(tx, window, changes, draft, history, true);
    this.orphans = new OrphanRules(tx, window, changes.origin(), draft, history);
  }

  /** For the rows that the present transaction's schema change refuses. */
  public Decision ofSchemaChange() {
    List<Completion> incomplete = new IncompleteRows(tx, window, changes, history).find();
    List<RowImage> refused =
        window.isContended(changes)
            ? target.refusedBySchema(changes.origin(), this::isUnseen).stream()
                .filter(row -> !changes.unfinished() || isUnseen(row.keyHash()))
                .toList()
            : List.of();
    if (refused.isEmpty() && incomplete.isEmpty()) {
      return Decision.NONE;
    }
    incomplete.forEach(this::complete);
    long start = Math.max(window.start(), target.phase().decidedSince());
    Function<RowImage, List<RowImage>> inverses =
        new EarlierValues(tx).unseenBy(changes, start, history);
    return ofRows(
        refused,
        row -> {
          List<RowImage> versions = new ArrayList<>();
          RowImage version = row;
          for (RowImage inverse : inverses.apply(row)) {
            version = RowPatches.apply(version, tx.row(inverse).image());
            versions.add(orphans.withPresentParents(version, row));
          }
          if (history.isNew(row) || history.isBack(row)) {
            versions.add(row.keyOnly());
          }
          return versions;
        });
  }

  /** The row is placed with its values, or else waits in the conflict log as it was written. */
  private void complete(Completion row) {
    Change change = takeOut(row.ordered());
    if (row.wanted().isEmpty()) {
      draft.log(change, row.written(), Reason.DROPPED, changes.origin(), Optional.empty());
      return;
    }
    if (!row.nulls().isEmpty()) {
      RowImage lost = MissingValues.lostNulls(row.wanted().get(), row.nulls());
      draft.log(change, lost, Reason.UNDONE, changes.origin(), Optional.empty());
    }
    if (row.keepsFill()) {
      draft.warn(change, Reason.UNDONE);
    }
    completed.put(change, row.wanted().get());
    waiting.add(change);
  }

  private boolean isUnseen(long keyHash) {
    return window.hasUnseenWrite(changes, keyHash);
  }

  /** For ordered rows that are rejected, or violate a CHECK. */
  private Decision ofRows(List<RowImage> invalid, Earlier versions) {
    invalid.stream()
        .filter(row -> draft.fit().formerly(row).isEmpty())
        .sorted(Comparator.comparingLong(window::positionOf).thenComparingLong(RowImage::keyHash))
        .forEach(row -> waiting.add(takeOut(row)));
    while (!waiting.isEmpty()) {
      place(waiting.remove(), versions);
    }
    return finish();
  }

  private Change takeOut(RowImage image) {
    ReplicaRow row = tx.row(image);
    Change change =
        draft
            .fit()
            .formerly(image)
            .orElseGet(
                () ->
                    draft
                        .fit()
                        .add(
                            image,
                            image,
                            Change.Source.CONSTRAINT,
                            row.stored().orElse(image.keyOnly())));
    row.unhold();
    write(change, image.keyOnly());
    return change;
  }

  private void write(Change change, RowImage row) {
    draft.set(change, row);
    written.addAll(draft.fit().write(claims));
  }

  private void place(Change change, Earlier versions) {
    RowImage row = completed.getOrDefault(change, change.former());
    if (!pushed.contains(change)
        && push(row, versions, it -> window.positionOf(it) > window.positionOf(row))) {
      write(change, row);
      return;
    }
    List<RowImage> earlier = versions.before(row);
    if (earlier.stream().anyMatch(RowImage::tombstone) && isRefused(row)) {
      removeNew(change, row);
      return;
    }
    List<RowImage> parts =
        earlier.stream()
            .filter(it -> !it.tombstone())
            .map(it -> draft.groups(row).validPart(row, it, this::isRefused))
            .toList();
    Optional<RowImage> part = parts.stream().filter(it -> !isRefused(it)).findFirst();
    if (part.isEmpty()) {
      part = makeRoom(change, row, parts.isEmpty() ? row : parts.getLast(), versions);
    }
    Optional<RowImage> back =
        part.filter(it -> !isRefused(it)).isEmpty() ? underFormerKey(row) : Optional.empty();
    RowImage next = back.orElse(part.orElse(row));
    if (isRefused(next) && returnParent(row)) {
      place(change, versions);
      return;
    }
    if (back.isPresent()) {
      draft.log(change, row, Reason.UNDONE, winner(row), Optional.empty());
    } else if (!next.sameContent(row)) {
      Optional<Conflict> nulls =
          Optional.ofNullable(draft.entries(change).get(Reason.UNDONE))
              .filter(it -> completed.containsKey(change));
      draft.log(change, RowPatches.losing(row, next), Reason.UNDONE, winner(row), Optional.empty());
      nulls.ifPresent(it -> draft.entries(change).merge(Reason.UNDONE, it, Draft::united));
    } else if (isRefused(row)) {
      fixed.add(change);
      draft.warn(change, Reason.UNDONE);
    }
    write(change, next);
  }

  /**
   * Pushes out the rows that keep a row from its oldest version. The first time, it still keeps the
   * newer values that fit then. Those rows may need them, so the second time is final.
   */
  private Optional<RowImage> makeRoom(
      Change change, RowImage row, RowImage oldest, Earlier versions) {
    boolean last = !pushing.add(change);
    if (last) {
      fixed.add(change);
    }
    return Optional.of(oldest)
        .filter(it -> push(it, versions, _ -> true))
        .map(it -> last ? it : draft.groups(row).validPart(row, it, this::isRefused));
  }

  /** Undoes the update of a parent whose cascade has given a row its refused values. */
  private boolean returnParent(RowImage child) {
    RowImage former =
        orphans
            .formerParents(child)
            .filter(it -> !isRefused(it) && returnedParents.add(it.keyHash()))
            .findFirst()
            .orElse(null);
    if (former != null) {
      RowImage parent = tx.row(former).stored().orElseThrow();
      Change change = draft.of(parent);
      draft.log(
          change,
          RowPatches.losing(parent, former),
          Reason.UNDONE,
          changes.origin(),
          Optional.empty());
      write(change, former);
    }
    return former != null;
  }

  /** The row under a key that it has had, if it fits there. */
  private Optional<RowImage> underFormerKey(RowImage row) {
    return history.steps(row).stream()
        .filter(it -> it.kind() == RowEvent.Kind.CHANGED && Change.moves(it.before(), it.after()))
        .map(it -> tx.under(row, it.before().key()))
        .filter(it -> tx.row(it).stored().isEmpty() && draft.fit().formerly(it).isEmpty())
        .filter(it -> !isRefused(it) && orphans.hasIntactParents(it))
        .findFirst();
  }

  /** Takes out the rows that are in a row's way, if they all have somewhere to return to. */
  private boolean push(RowImage row, Earlier versions, Predicate<RowImage> yields) {
    Optional<List<RowImage>> others = colliders(row);
    boolean possible =
        others.isPresent()
            && others.get().stream()
                .allMatch(
                    it ->
                        yields.test(it)
                            && draft.fit().under(it).filter(fixed::contains).isEmpty()
                            && !versions.before(it).isEmpty());
    if (possible) {
      for (RowImage other : others.get()) {
        Change change = takeOut(other);
        pushed.add(change);
        waiting.add(change);
      }
    }
    return possible;
  }

  private void removeNew(Change change, RowImage row) {
    Optional<RowImage> first = firstCollider(row);
    if (first.isPresent()) {
      draft.set(change, row);
      draft.displace(change, winner(row), claims.survivor(row, first.get()));
    } else {
      draft.log(change, row, Reason.DROPPED, changes.origin(), Optional.empty());
    }
    written.addAll(draft.fit().write(claims));
  }

  private int winner(RowImage row) {
    return firstCollider(row).map(window::originOf).orElse(changes.origin());
  }

  private boolean isRefused(RowImage row) {
    return colliders(row).map(it -> !it.isEmpty()).orElse(true);
  }

  /**
   * Empty if no other row is to blame: it violates a CHECK, or an index's expression fails for it.
   */
  private Optional<List<RowImage>> colliders(RowImage row) {
    try {
      return target.violatesCheck(tx.row(row))
          ? Optional.empty()
          : Optional.of(
              target.constraints().collisions(row).stream()
                  .map(Constraints.Collision::other)
                  .filter(other -> other.keyHash() != row.keyHash())
                  .distinct()
                  .toList());
    } catch (RowRefusedException e) {
      return Optional.empty();
    }
  }

  private Optional<RowImage> firstCollider(RowImage row) {
    return colliders(row).stream().flatMap(List::stream).findFirst();
  }

  private Decision finish() {
    written.addAll(draft.fit().write(claims));
    for (Collection<Change> next = written; !next.isEmpty(); next = draft.fit().write(claims)) {
      orphans.check(next);
    }
    history.add(draft, Stream.empty());
    return new Outcomes(draft).decision();
  }
}
