package dev.marmot.node.replication.apply;

import dev.marmot.node.replication.apply.RowWrites.Step;
import dev.marmot.node.replication.order.ChangeSet;
import dev.marmot.sqlite.ApplyTransaction;
import dev.marmot.sqlite.ApplyTransaction.Held;
import dev.marmot.sqlite.ApplyTransaction.Parked;
import dev.marmot.sqlite.ColumnGroups;
import dev.marmot.sqlite.Conflict;
import dev.marmot.sqlite.Conflict.Reason;
import dev.marmot.sqlite.Edit;
import dev.marmot.sqlite.ForeignKeyChecks;
import dev.marmot.sqlite.MergeRule;
import dev.marmot.sqlite.MergeTarget;
import dev.marmot.sqlite.ReplicaRow;
import dev.marmot.sqlite.ReplicaStore.WriterEntry;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.RowPatches;
import dev.marmot.sqlite.RowRefusedException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Undoes the writes of one change set whose UNIQUE values other rows had first
 * (docs/internals/merging.md#unique-values). Confined to that change set.
 */
final class UniqueRepair {
  private final ApplyTransaction tx;
  private final MergeTarget target;
  private final Applying applying;
  private final WriterWindow window;
  private final Repairs repairs;
  private final EarlierVersions earlier;
  private final ForeignKeyRepair references;
  private final Deque<Loss> undecided = new ArrayDeque<>();
  private final Set<Long> lost = new HashSet<>();
  private final Set<Long> yielded = new HashSet<>();

  /** By the key hash of each copy, the key that its row got first. */
  private final Map<Long, KeyChanges.FirstKey> doubles = new HashMap<>();

  /** Key hashes of the rows that had their unique values before this change set. */
  private final Set<Long> unmoved = new HashSet<>();

  /** Key hashes of the deferred and rejected rows that this change set leaves their values. */
  private final Set<Long> waiting = new HashSet<>();

  /** Those of them that were sent whole. */
  private final List<RowImage> updatedWhole = new ArrayList<>();

  /** By key hash, rows as they were before this change set gave them that key. */
  private final Map<Long, RowImage> rekeyed = new HashMap<>();

  /** By key hash, the ordered rows with which this node's own claims were merged. */
  private final Map<Long, RowImage> mergedWith = new HashMap<>();

  /** By key hash, the losses whose rows are stored with unique values that may yet be undone. */
  private final Map<Long, Loss> partial = new HashMap<>();

  /** By key hash, the restorations from versions in flight that are yet to be tried. */
  private final Map<Long, Deque<RowImage>> inFlight = new HashMap<>();

  private final Map<Loss, RowImage> restored = new LinkedHashMap<>();

  private final List<Conflict> removed = new ArrayList<>();

  /**
   * @param row as the file has it, or would have it
   * @param winner has one of its unique values
   * @param restorations the row with the unique values that it had before; a tombstone if it is new
   * @param ordered false if the row has writes of this node that the change set lacks
   */
  private record Loss(
      RowImage row, RowImage winner, List<RowImage> restorations, boolean ordered) {}

  UniqueRepair(
      Applying applying,
      WriterWindow window,
      Repairs repairs,
      EarlierVersions earlier,
      ForeignKeyRepair references) {
    this.tx = repairs.tx();
    this.target = repairs.target();
    this.applying = applying;
    this.window = window;
    this.repairs = repairs;
    this.earlier = earlier;
    this.references = references;
  }

  /** Whether the row's collisions are decided here; otherwise it displaces other rows. */
  boolean decides(ReplicaRow row) {
    return applying.changes().undoable()
        && row.hasUniqueIndexes()
        && (row.image().edit().kind() != Edit.Kind.NONE || target.policyMerges(row.image().table()))
        && target.keeps(MergeRule.FIRST_CLAIM_WINS);
  }

  /**
   * A patch that sets the unique values which the ordered row has already is no new claim. Under a
   * new index it is: the earlier writer may have made a duplicate that it never undoes.
   */
  void merged(RowImage before, ReplicaRow after) {
    if (!before.tombstone()) {
      mergedWith.put(before.keyHash(), before);
    }
    if (!before.tombstone()
        && decides(after)
        && !after.predatesConstraint(0, applying.changes().base())
        && restorations(after.image(), Stream.of(before)).isEmpty()) {
      unmoved.add(before.keyHash());
    }
  }

  /** A repair in this change set has left the ordered row as it was. */
  void yielded(RowImage repair) {
    yielded.add(repair.keyHash());
  }

  /** Call before the image is written. */
  void arrives(ReplicaRow row, RowImage result) {
    if (applying.own()) {
      // A new row was taken back, which claims nothing for the one that it has shadowed.
      RowImage sent = row.image();
      if (sent.tombstone() && sent.edit().isPatch() && !sent.isRepair() && !result.tombstone()) {
        waiting.add(result.keyHash());
      }
      return;
    }
    Optional<RowImage> kept =
        row.parked()
            .map(Parked::image)
            .or(() -> row.held().filter(Held::contested).map(Held::image));
    if (kept.isPresent()
        && !result.tombstone()
        && restorations(result, kept.stream().map(it -> tx.row(it).image())).isEmpty()) {
      Edit edit = row.image().edit();
      if (row.image().isRepair()
          && edit.isPatch()
          && edit.former().isEmpty()
          && canBeUndone(kept.get())) {
        earlier.add(kept.get());
      } else {
        waiting.add(result.keyHash());
        if (edit.isWhole()) {
          updatedWhole.add(result);
        }
      }
    }
  }

  private boolean canBeUndone(RowImage kept) {
    return kept.edit().hasBeforeImage()
        && !restorations(tx.row(kept).image(), Stream.of(tx.row(RowPatches.before(kept)).image()))
            .isEmpty();
  }

  /** A whole row that is deferred keeps the values that it replaces, which its origin lacks. */
  ReplicaRow withFormerValues(ReplicaRow row) {
    RowImage image = row.image();
    return !image.edit().isWhole() || !decides(row)
        ? row
        : replaced(image)
            .findFirst()
            .filter(it -> !it.tombstone())
            .flatMap(
                before -> target.groups(row).map(it -> it.diff(before.values(), image.values())))
            .map(edit -> tx.row(image.edited(edit, image.over())))
            .orElse(row);
  }

  /** Whether the row had its unique values in the version that this change set replaces. */
  boolean keepsValues(RowImage row) {
    return row.edit().isWhole()
        && replaced(row).findAny().isPresent()
        && restorations(row, replaced(row)).isEmpty();
  }

  /**
   * The row's writer had no before-image either, so it may take this node's claim for the first
   * one. An empty repair tells it otherwise.
   */
  private void askForRepair(ReplicaRow first) {
    for (ReplicaRow claim : first.colliders()) {
      if (claim.pending().isEmpty()) {
        repairs.send(claim, claim.image().plain());
      }
    }
  }

  /** Whether the row had its unique values before the stored row that keeps it out. */
  boolean waits(ReplicaRow row) {
    return waiting.contains(row.image().keyHash());
  }

  /** The row had another key, and these values, before this change set. */
  void rekeyed(RowImage before) {
    rekeyed.put(before.keyHash(), before);
  }

  private Stream<RowImage> replaced(RowImage row) {
    RowImage before = rekeyed.get(row.keyHash());
    return before == null ? earlier.replaced(row) : Stream.of(before);
  }

  /** The row is to be stored again, under a key that is free. */
  void returns(RowImage row) {
    repairs.send(tx.row(row), row.keyOnly());
    add(new Loss(row, row, List.of(), true));
  }

  /**
   * The row under the key is a copy of one that another node has given another key first. It is not
   * stored if it has {@link #lost} a value already.
   */
  void doubled(RowImage key, KeyChanges.FirstKey first, boolean ordered) {
    doubles.put(key.keyHash(), first);
    tx.row(key)
        .stored()
        .ifPresent(row -> add(new Loss(row, first.key(), List.of(row.keyOnly()), ordered)));
  }

  /** The row is not stored, because another one has its value. */
  void lost(RowImage row, RowImage winner) {
    // The later writer's stored row may lack the earlier write, which is to stay.
    Stream<RowImage> versions =
        Stream.concat(Stream.ofNullable(mergedWith.get(row.keyHash())), replaced(row));
    add(new Loss(row, winner, restorations(row, versions), true));
  }

  /**
   * Decides a claim of this node, whose row kept the earlier claim out of the table.
   *
   * @param waits whether an ordered row is about to give up its value
   * @return whether the claim has lost, and this node can undo it
   */
  boolean lostOwn(Step step, Predicate<RowImage> waits) {
    RowImage sent = step.row().image();
    Set<Long> winners =
        unmoved.contains(sent.keyHash())
            ? Set.of()
            : earlierClaims(step.row())
                .filter(waits.negate())
                .map(RowImage::keyHash)
                .collect(Collectors.toSet());
    if (winners.isEmpty()) {
      return false;
    }
    // Newer writes are undone with it, if they have kept the value.
    Optional<RowImage> local = step.pending() ? step.row().stored() : Optional.of(sent);
    Optional<Loss> loss =
        local
            .flatMap(
                row ->
                    earlierClaims(tx.row(row))
                        .filter(it -> winners.contains(it.keyHash()))
                        .min(Comparator.comparingLong(window::positionOf))
                        .map(
                            first ->
                                new Loss(
                                    row,
                                    first,
                                    restorations(row, replaced(row)),
                                    row.sameContent(sent))))
            .filter(it -> !it.restorations().isEmpty());
    loss.ifPresent(this::add);
    return loss.isPresent();
  }

  /** Several claims can wait for one pending row, and all but the first are undone as well. */
  private Stream<RowImage> earlierClaims(ReplicaRow row) {
    return Stream.concat(
        row.parkedColliders().stream().map(parked -> tx.row(parked.image()).image()),
        row.hiddenColliders().stream().filter(it -> !target.isRepair(tx.row(it))));
  }

  private List<RowImage> restorations(RowImage row, Stream<RowImage> versions) {
    Optional<ColumnGroups> groups = target.groups(tx.row(row));
    return versions
        .flatMap(
            version ->
                version.tombstone()
                    ? Stream.of(version)
                    : groups.stream().map(it -> it.revert(row, version, it.unique())))
        .filter(it -> !it.sameContent(row))
        .toList();
  }

  private void add(Loss loss) {
    if (lost.add(loss.row().keyHash())) {
      undecided.add(loss);
    }
  }

  /** Call after the other rows are written. */
  void run() {
    undecided.stream()
        .filter(loss -> inFlight(loss).stream().noneMatch(this::mayWin))
        .forEach(loss -> undoPart(loss).ifPresent(row -> storedInPart(loss, row)));
    undecided.removeIf(restored::containsKey);
    while (!undecided.isEmpty()) {
      undoUndecided();
    }
    restored.forEach(
        (loss, row) -> undone(loss, withFreeValues(loss, row).filter(repairs::write).orElse(row)));
    updatedWhole.stream()
        .map(tx::row)
        .filter(it -> it.parked().isPresent())
        .forEach(this::askForRepair);
  }

  /** Values in flight yield to all other restorations; their loss is then undecided again. */
  private void undoUndecided() {
    Map<Loss, RowImage> former = new LinkedHashMap<>();
    Map<Loss, RowImage> sent = new LinkedHashMap<>();
    while (!undecided.isEmpty()) {
      Loss loss = undecided.removeFirst();
      restored.remove(loss);
      Optional<RowImage> next = nextInFlight(loss);
      repairs.send(tx.row(loss.row()), loss.row().plain());
      Optional<RowImage> row = next.or(() -> formerVersion(loss));
      if (row.isEmpty() || row.get().tombstone()) {
        remove(loss, row.isPresent());
      } else {
        (next.isPresent() ? sent : former).put(loss, row.get());
      }
    }
    former.values().forEach(row -> tx.row(row).vacate());
    sent.values().forEach(row -> tx.row(row).vacate());
    former.forEach(
        (loss, row) -> {
          if (repairs.write(row)) {
            restored.put(loss, row);
          } else {
            remove(loss, false);
          }
        });
    sent.forEach(
        (loss, row) -> {
          if (repairs.write(row, true)) {
            storedInPart(loss, row);
          } else {
            undecided.add(loss);
          }
        });
  }

  /** If a write cannot be undone, it is better to undo the winner than to remove an old row. */
  private Optional<RowImage> formerVersion(Loss loss) {
    return Stream.concat(loss.restorations().stream(), Stream.of(loss.row().plain()))
        .filter(it -> it.tombstone() || (tx.row(it).parkedColliders().isEmpty() && makeRoom(it)))
        .findFirst();
  }

  private Deque<RowImage> inFlight(Loss loss) {
    RowImage row = loss.row();
    return inFlight.computeIfAbsent(
        row.keyHash(),
        hash ->
            loss.restorations().isEmpty() || doubles.containsKey(hash)
                ? new ArrayDeque<>(0)
                : new ArrayDeque<>(restorations(row, earlier.inFlight(row))));
  }

  private Optional<RowImage> nextInFlight(Loss loss) {
    Deque<RowImage> versions = inFlight(loss);
    while (!versions.isEmpty()) {
      RowImage version = versions.remove();
      if (mayWin(version) && makeRoom(version)) {
        return Optional.of(version);
      }
    }
    return Optional.empty();
  }

  /**
   * Only this node's writes make room for a version in flight. Its collision with a row outside the
   * table is decided when it is ordered, unless the ordered row has that collision already.
   */
  private boolean mayWin(RowImage version) {
    ReplicaRow row = tx.row(version);
    Set<Integer> unique = target.groups(row).orElseThrow().unique();
    try {
      Set<Long> winners =
          target.ordered(row).stream()
              .flatMap(it -> earlierClaims(tx.row(it)))
              .map(RowImage::keyHash)
              .collect(Collectors.toSet());
      return row.stored().stream()
              .noneMatch(it -> Collections.disjoint(unique, RowPatches.differing(it, version)))
          && earlierClaims(row).noneMatch(it -> winners.contains(it.keyHash()))
          && row.colliders().stream()
              .allMatch(
                  it -> it.pending().isPresent() && !partial.containsKey(it.image().keyHash()));
    } catch (RowRefusedException e) {
      return false; // an index's expression fails for it
    }
  }

  private void storedInPart(Loss loss, RowImage row) {
    lost.remove(loss.row().keyHash());
    partial.put(loss.row().keyHash(), loss);
    restored.put(loss, row);
  }

  /** Stores the row without the values that collide, unless another row has to yield for that. */
  private Optional<RowImage> undoPart(Loss loss) {
    Optional<RowImage> row =
        loss.restorations().stream().findFirst().flatMap(it -> withFreeValues(loss, it));
    if (row.isEmpty()) {
      return row;
    }
    repairs.send(tx.row(loss.row()), loss.row().plain());
    return row.filter(repairs::write);
  }

  /** A restoration with those new values that no other row has; empty if there are none. */
  private Optional<RowImage> withFreeValues(Loss loss, RowImage restoration) {
    return target
        .groups(tx.row(loss.row()))
        .filter(groups -> !restoration.tombstone())
        .map(
            groups ->
                groups.validPart(
                    loss.row(),
                    restoration,
                    it -> it.sameContent(loss.row()) || isTaken(tx.row(it))))
        .filter(it -> !it.sameContent(restoration));
  }

  private boolean isTaken(ReplicaRow row) {
    try {
      return !row.colliders().isEmpty() || earlierClaims(row).findAny().isPresent();
    } catch (RowRefusedException e) {
      return true; // an index's expression fails for this mix of values
    }
  }

  /** Later writes that have taken the former values are undone as well, if all of them can be. */
  private boolean makeRoom(RowImage version) {
    List<Loss> takers = new ArrayList<>();
    for (ReplicaRow other : tx.row(version).colliders()) {
      RowImage row = other.image();
      boolean pending = other.pending().isPresent();
      Loss partly = partial.get(row.keyHash());
      if (partly != null) {
        takers.add(partly);
      } else if (!lost.contains(row.keyHash())) {
        if (pending && target.isRepair(other)) {
          return false; // it would get back the values that have lost
        }
        Stream<RowImage> versions =
            !pending
                ? replaced(row)
                : Stream.concat(
                    earlier
                        .beforePending(row)
                        .map(it -> it.tombstone() ? earlier.underFormerKey(row).orElse(it) : it),
                    applying.own() ? replaced(row) : Stream.empty());
        Loss loss = new Loss(row, version, restorations(row, versions), !pending);
        if (loss.restorations().isEmpty()) {
          return false;
        }
        takers.add(loss);
      }
    }
    takers.forEach(this::add);
    return true;
  }

  private void undone(Loss loss, RowImage row) {
    if (!row.sameContent(loss.row())) {
      Conflict entry =
          log(loss, RowPatches.losing(loss.row(), row), Reason.UNDONE, Optional.empty());
      references.undone(loss.row());
      ForeignKeyChecks checks = target.foreignKeys();
      if (checks.any()
          && (checks.missingParentsOf(row).size() > checks.missingParentsOf(loss.row()).size()
              || (references.lacksValue(row) && !references.lacksValue(loss.row())))) {
        target.notUndone(entry); // its former parent is gone
        checks.missingParentsOf(row).stream()
            .filter(it -> !it.referenceOf(row).equals(it.referenceOf(loss.row())))
            .forEach(references::detach);
      }
    }
    references.written(row);
  }

  /** The entry of a new row says so, since its children may go with it. */
  private void remove(Loss loss, boolean isNew) {
    RowImage row = loss.row().plain();
    repairs.delete(row);
    Optional<RowImage> survivor =
        Optional.ofNullable(doubles.get(row.keyHash()))
            .map(first -> first.key().keyOnly())
            .or(() -> survivor(loss, isNew));
    Conflict entry =
        log(loss, isNew ? row.edited(Edit.INSERT, false) : row, Reason.DISPLACED, survivor);
    references.displaced(row);
    if (!isNew) {
      removed.add(entry);
      target.notUndone(entry);
    }
  }

  /** The key of the winner, if it takes over the loser's children. */
  private Optional<RowImage> survivor(Loss loss, boolean isNew) {
    RowImage key = loss.winner().keyOnly();
    if (!isNew || !applying.changes().validated()) {
      return Optional.of(key)
          .filter(it -> target.foreignKeys().passChildren(loss.row(), loss.winner()));
    }
    if (target.upserts(key.table()) && isOwnInsert(loss.row()) && repairs.upsert(loss.row(), key)) {
      return Optional.of(Conflict.absorbing(key));
    }
    return Optional.of(key).filter(it -> target.areDuplicates(loss.row(), loss.winner()));
  }

  /** Only one node meets that, and only once. */
  private boolean isOwnInsert(RowImage row) {
    return applying.own()
        && !yielded.contains(row.keyHash())
        && earlier.replaced(row).anyMatch(RowImage::tombstone);
  }

  private Conflict log(Loss loss, RowImage image, Reason reason, Optional<RowImage> survivor) {
    Optional<WriterEntry> kept = loss.ordered() ? writeThatStayed(image) : Optional.empty();
    int loser =
        loss.ordered()
            ? kept.map(WriterEntry::origin).orElse(applying.changes().origin())
            : references.writer(loss.row());
    int winner = window.originOf(loss.winner());
    // A copy's origin can log it before it is ordered, so all nodes name the first change.
    long position =
        Optional.ofNullable(doubles.get(image.keyHash()))
            .map(KeyChanges.FirstKey::position)
            .or(() -> kept.map(WriterEntry::position))
            .orElse(applying.position());
    Conflict entry =
        new Conflict(image, loser, winner == loser ? 0 : winner, position, reason, survivor);
    if (loss.ordered()
        || (doubles.containsKey(image.keyHash()) && target.isInFlight(tx.row(loss.row())))) {
      tx.conflict(entry);
    } else {
      target.logPending(entry);
    }
    return entry;
  }

  /**
   * The earlier write of a row whose repair has yielded. The loss is that write's, on every node.
   */
  private Optional<WriterEntry> writeThatStayed(RowImage row) {
    ChangeSet changes = applying.changes();
    return Optional.ofNullable(
        yielded.contains(row.keyHash())
            ? window.lastWriter(row.keyHash(), changes.origin(), changes.file())
            : null);
  }

  /** The old rows whose former values were taken, too. */
  List<Conflict> removed() {
    return removed;
  }
}
