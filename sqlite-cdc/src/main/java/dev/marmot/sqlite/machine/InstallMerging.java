package dev.marmot.sqlite.machine;

import dev.marmot.sqlite.Conflict;
import dev.marmot.sqlite.Edit;
import dev.marmot.sqlite.Held;
import dev.marmot.sqlite.ReplicaState;
import dev.marmot.sqlite.ReplicaState.LastApplied;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.RowList;
import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.WriterEntry;
import dev.marmot.sqlite.apply.ApplyTransaction;
import dev.marmot.sqlite.apply.Constraints;
import dev.marmot.sqlite.apply.MergeTarget;
import dev.marmot.sqlite.apply.Reference;
import dev.marmot.sqlite.apply.ReplicaRow;
import dev.marmot.sqlite.apply.install.InstallTransaction;
import dev.marmot.sqlite.apply.install.InstallTransaction.PendingKey;
import dev.marmot.sqlite.mirror.Change;
import dev.marmot.sqlite.mirror.RowHistory;
import dev.marmot.sqlite.mirror.WriterWindow;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Has the file follow a snapshot (docs/internals/merging.md#snapshots). Most rows are replaced
 * table by table. The {@link Follower} gets those under pending and deferred keys, and those that a
 * constraint ties to them. Confined to one installation.
 */
final class InstallMerging {
  private static final int PAGE_ROWS = 1_000;

  /** Tags a row whose image is what the local row is based on. */
  private static final int HAS_BASE = 1;

  private final InstallTransaction install;
  private final ApplyTransaction tx;
  private final MergeTarget target;
  private final WriterWindow writers;
  private final int self;
  private final ReplicaState mine;
  private final LastApplied own;

  /** The keys whose rows in the snapshot the follower gets. */
  private final RowList followed;

  /** The keys whose local rows may stay. */
  private final RowList local;

  /** Local rows whose resends were cancelled; they may hold writes that no trigger saw. */
  private final List<RowImage> overridden = new ArrayList<>();

  /** By key hash, the replacements that the file had deferred before. */
  private final Map<Long, RowImage> untaken = new HashMap<>();

  /** By the hash of a followed key, the key that its local row has in the snapshot. */
  private final Map<Long, RowImage> newKeys = new HashMap<>();

  /**
   * @param writers the writer window of the snapshot
   * @param own the newest change set of this file in the snapshot
   */
  InstallMerging(
      InstallTransaction install,
      WriterWindow writers,
      int self,
      ReplicaState mine,
      LastApplied own) {
    this.install = install;
    this.tx = install.rows();
    this.target = tx.merging();
    this.writers = writers;
    this.self = self;
    this.mine = mine;
    this.own = own;
    this.followed = install.newList();
    this.local = install.newList();
  }

  /** Call first, unless the rows of this file are in doubt. */
  void keepUnseenWrites() {
    if (writers.start() <= mine.position() + 1) {
      install.keepUnseenWrites(
          mine.position(), hash -> writers.writtenAfter(hash, mine.position()));
    }
  }

  /**
   * Call for each pending key.
   *
   * @param shadow stores what the snapshot has under the key, if another node may have written it;
   *     false if the key is no longer pending
   */
  void pending(PendingKey key, BooleanSupplier shadow) {
    ReplicaRow row = target.usesMirror() ? tx.row(install.local(key)) : null;
    if (row == null || target.groups(row).isEmpty()) {
      var unused = shadow.getAsBoolean();
      return;
    }
    noteUntaken(row);
    Optional<RowImage> seen = target.seenAfter(row, own.maxSeq());
    target.ownApplied(own.maxSeq());
    if (!shadow.getAsBoolean()) {
      if (target.mayHaveUnseenWrites(row)) {
        row.stored().ifPresent(overridden::add);
      }
      return;
    }
    RowImage image = row.image().keyOnly();
    if (row.hasUniqueIndexes() || target.constraints().isRelated(image.table())) {
      local.add(image, 0);
    }
    // The mirror may also have undone this node's own write.
    if (!target.isUntouched(row)
        || seen.flatMap(it -> install.ordered(image).filter(now -> !Change.same(it, now)))
            .isPresent()) {
      followed.add(seen.orElse(image), seen.isPresent() ? HAS_BASE : 0);
      noteNewKey(row);
    }
  }

  private void noteUntaken(ReplicaRow row) {
    if (target.deferrals().contains(row)) {
      row.hidden()
          .filter(it -> it.edit().replaces())
          .ifPresent(it -> untaken.put(it.keyHash(), it.keyOnly().edited(it.edit(), it.over())));
    }
  }

  /** The file must not take a row under its new key while it keeps it under the former one. */
  private void noteNewKey(ReplicaRow row) {
    Optional<RowImage> deferred =
        Optional.ofNullable(untaken.get(row.image().keyHash()))
            .filter(it -> !it.edit().newKey().isEmpty())
            .map(it -> tx.under(row.image().keyOnly(), it.edit().newKey()));
    RowImage key = deferred.orElse(row.image());
    RowHistory.newKey(key, mine.position(), mine.file(), install::events)
        .or(() -> deferred)
        .ifPresent(it -> newKeys.put(row.image().keyHash(), tx.row(it).image()));
  }

  /** Call before the other rows are replaced. */
  void before() {
    Set<Long> found = new HashSet<>();
    Deque<RowImage> next = new ArrayDeque<>();
    Consumer<RowImage> follow =
        key -> {
          ReplicaRow row = tx.row(key);
          if (row.pending().isEmpty() && differs(row) && found.add(key.keyHash())) {
            install.keep(key);
            followed.add(key.keyOnly(), 0);
            next.add(key.keyOnly());
            noteUntaken(row);
            noteNewKey(row);
          }
        };
    for (RowImage key : target.deferrals().keys()) {
      ReplicaRow row = tx.row(key);
      follow.accept(row.image());
      if (row.pending().isEmpty() && !found.contains(key.keyHash())) {
        target.deferrals().remove(row);
      }
    }
    List.copyOf(newKeys.values()).forEach(follow);
    local.forEachPage(PAGE_ROWS, page -> forEachTied(page, follow));
    while (!next.isEmpty()) {
      List<RowImage> page = List.copyOf(next);
      next.clear();
      forEachTied(page, follow);
    }
  }

  private boolean differs(ReplicaRow row) {
    return install
        .ordered(row.image())
        .filter(it -> !Change.same(it, row.stored().orElse(it.keyOnly())))
        .isPresent();
  }

  /** The keys of the snapshot's rows that may not fit while these keep their local rows. */
  private void forEachTied(List<RowImage> keys, Consumer<RowImage> visitor) {
    Constraints constraints = target.constraints();
    Map<Reference, List<List<SqliteValue>>> missing = new LinkedHashMap<>();
    for (RowImage key : keys) {
      ReplicaRow row = tx.row(key);
      RowImage here = row.stored().orElse(key);
      Optional.ofNullable(newKeys.get(key.keyHash())).ifPresent(visitor);
      if (!here.tombstone()) {
        install.colliders(here).forEach(visitor);
      }
      for (Reference reference : constraints.from(key.table())) {
        reference.of(here).flatMap(reference::parent).ifPresent(visitor);
      }
      RowImage there = install.ordered(key).orElse(key);
      if (!there.tombstone() && !there.sameContent(here)) {
        // It may be a row that this file still has under its former key.
        constraints.collisions(there).forEach(it -> visitor.accept(it.other()));
      }
      for (Reference reference : constraints.to(key.table())) {
        reference
            .to(there)
            .filter(values -> !reference.names(values, here) || mayBeAnother(row))
            .ifPresent(
                values -> missing.computeIfAbsent(reference, it -> new ArrayList<>()).add(values));
      }
    }
    missing.forEach((reference, values) -> reference.childrenInSnapshot(values).forEach(visitor));
  }

  private boolean mayBeAnother(ReplicaRow row) {
    return replacer(row.image()) != null || (row.pending().isPresent() && target.reinserts(row));
  }

  private @Nullable WriterEntry replacer(RowImage key) {
    return writers.unseenReplacer(key.keyHash(), mine.position(), self, mine.file());
  }

  /** Call after that, when the conflict log has the snapshot's entries. */
  void after(long position) {
    overridden.forEach(this::logIfReplaced);
    if (target.usesMirror()) {
      followDuplicates();
    }
    // All count as deferred at first, so that no page takes the rows of a later one for final.
    followed.forEach(this::defer);
    Follower follower = new Follower(tx, writers, self);
    followed.forEachPage(
        PAGE_ROWS,
        page ->
            follower.write(
                List.of(),
                page.stream().flatMap(it -> tx.row(it).hidden().stream()).toList(),
                position));
    follower.retry(position);
  }

  /** The mirror must not count a row as seen that this file's new UNIQUE index keeps out. */
  private void followDuplicates() {
    for (List<Held> page = tx.heldBefore(Long.MAX_VALUE, PAGE_ROWS);
        !page.isEmpty();
        page = tx.heldBefore(page.getLast().id(), PAGE_ROWS)) {
      page.stream()
          .map(it -> tx.row(it.image()))
          .filter(it -> it.pending().isEmpty() && target.isIndexedHere(it))
          .forEach(it -> followed.add(it.image().keyOnly(), 0));
    }
  }

  private void defer(RowImage base, int tag) {
    ReplicaRow key = tx.row(base);
    Optional<RowImage> seen =
        key.pending().isPresent()
            ? Optional.of(key.image()).filter(it -> tag == HAS_BASE).map(key::backfilled)
            : Optional.of(key.stored().orElse(base.keyOnly()));
    install
        .ordered(base)
        .ifPresent(
            ordered -> {
              ReplicaRow row = tx.row(linked(marked(ordered, seen)));
              row.unhold();
              target.deferrals().shadow(row, seen);
              target.deferrals().add(row, mine.position() + 1);
            });
  }

  /** Says whether the row replaces the local one, as the follower expects. */
  private RowImage marked(RowImage ordered, Optional<RowImage> seen) {
    WriterEntry replacer = replacer(ordered);
    Edit edit = ordered.tombstone() ? Edit.DELETE : Edit.INSERT;

    if (replacer != null && replacer.sort() != WriterEntry.Sort.OTHER) {
      return ordered.edited(edit, false);
    }
    RowImage earlier = untaken.get(ordered.keyHash());
    if (earlier != null && !hasOwnRow(ordered)) {
      return ordered.edited(edit, earlier.over());
    }
    // Without a trace in the window, this node's own insert has lost, or the trace is forgotten.
    return ordered.tombstone() && seen.filter(it -> !it.tombstone()).isPresent()
        ? ordered.edited(edit, own.maxSeq() > mine.newestOwnSeq())
        : ordered;
  }

  /** Whether this file's insert under the key has been ordered since. */
  private boolean hasOwnRow(RowImage key) {
    return writers.unseenReplacer(key.keyHash(), mine.position(), -1, 0) != null;
  }

  private RowImage linked(RowImage ordered) {
    RowImage newKey = newKeys.get(ordered.keyHash());
    Edit.Kind kind = ordered.tombstone() ? Edit.Kind.DELETE : Edit.Kind.INSERT;
    return newKey == null
        ? ordered
        : ordered.edited(new Edit(kind, List.of(), newKey.key()), ordered.over());
  }

  private void logIfReplaced(RowImage row) {
    Optional<RowImage> now = tx.row(row).stored();
    if (now.filter(row::sameContent).isEmpty()) {
      Conflict.Reason reason =
          now.isEmpty() ? Conflict.Reason.DELETED : Conflict.Reason.OVERWRITTEN;
      target.logPending(
          new Conflict(row.plain(), self, writers.originOf(row), writers.positionOf(row), reason));
    }
  }
}
