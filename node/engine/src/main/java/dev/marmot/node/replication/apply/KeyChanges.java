package dev.marmot.node.replication.apply;

import dev.marmot.node.replication.apply.Resolver.Effect;
import dev.marmot.node.replication.apply.Resolver.Resolution;
import dev.marmot.node.replication.apply.RowState.Local;
import dev.marmot.sqlite.ApplyTransaction;
import dev.marmot.sqlite.Conflict;
import dev.marmot.sqlite.Conflict.Reason;
import dev.marmot.sqlite.Edit;
import dev.marmot.sqlite.ForeignKeyChecks.Orphan;
import dev.marmot.sqlite.MergeTarget;
import dev.marmot.sqlite.ReplicaRow;
import dev.marmot.sqlite.ReplicaStore.WriterEntry;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.SqliteValue;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * A changed primary key travels as a delete and an insert, but its row is an old one. This class
 * keeps a conflict from removing or doubling that row (docs/internals/merging.md#changed-keys).
 * Confined to one change set.
 */
final class KeyChanges {
  private final ApplyTransaction tx;
  private final MergeTarget target;
  private final WriterWindow window;
  private final Applying applying;
  private final int self;
  private final Repairs repairs;
  private final UniqueRepair unique;
  private final ForeignKeyRepair references;

  /** By the hash of its new key, the tombstone of each row whose key the change set changes. */
  private final Map<Long, RowImage> formerKeys = new HashMap<>();

  /**
   * The hashes of the keys that its origin had left too when it learnt of another node's change.
   * Their tombstones no longer name a new key.
   */
  private final Set<Long> cancelled = new HashSet<>();

  /** The hashes of the former keys that another node had deleted or changed first. */
  private final Set<Long> late = new HashSet<>();

  /** For the later new key of a row, the one that it has got first. */
  private final Map<RowImage, FirstKey> doubled = new LinkedHashMap<>();

  record FirstKey(RowImage key, long position) {}

  /** By the hash of the key that they have lost. */
  private final Map<Long, Return> returns = new LinkedHashMap<>();

  /** A row under its former key, with the entry that logs its loss and with its children. */
  private record Return(RowImage row, Conflict entry, List<Orphan> children) {}

  KeyChanges(
      Applying applying,
      int self,
      WriterWindow window,
      Repairs repairs,
      UniqueRepair unique,
      ForeignKeyRepair references) {
    this.tx = repairs.tx();
    this.target = repairs.target();
    this.window = window;
    this.applying = applying;
    this.self = self;
    this.repairs = repairs;
    this.unique = unique;
    this.references = references;
    for (RowImage row : applying.changes().rows()) {
      if (!row.edit().newKey().isEmpty()) {
        formerKeys.put(tx.under(row, row.edit().newKey()).keyHash(), row);
      } else if (row.tombstone() && row.edit().isPatch()) {
        cancelled.add(row.keyHash());
      }
    }
  }

  /** Call for each row before any is written. */
  void note(ReplicaRow row, Resolution one) {
    RowImage sent = one.sent();
    if (sent.isRepair() || !repairs.yields()) {
      return;
    }
    WriterEntry replacer = one.key().race().replacer();
    if (sent.tombstone() && replacer != null) {
      noteLate(sent, replacer);
    } else if (sent.edit().kind() == Edit.Kind.DELETE
        && !applying.own()
        && one.key().local() != null
        && row.stored().isEmpty()) {
      notePending(row, one.key().local());
    } else if (!sent.edit().newKey().isEmpty() && row.hasUniqueIndexes()) {
      (row.pending().isPresent() ? target.ordered(row) : row.stored())
          .filter(it -> !it.tombstone())
          .ifPresent(it -> unique.rekeyed(tx.under(it, sent.edit().newKey())));
    } else if (!sent.tombstone() && !one.losses().isEmpty()) {
      Conflict entry = one.losses().get(0);
      Optional<RowImage> former =
          one.effect() == Effect.DROPPED
              ? Optional.ofNullable(formerKeys.get(sent.keyHash()))
              : overwrittenChange(row, one);
      former.ifPresent(
          it ->
              returns.put(
                  sent.keyHash(),
                  new Return(
                      tx.under(entry.losing().plain(), it.key()), entry, new ArrayList<>())));
    }
  }

  /** The row was gone from its key when this tombstone was ordered. */
  private void noteLate(RowImage sent, WriterEntry replacer) {
    late.add(sent.keyHash());
    if (replacer.sort() == WriterEntry.Sort.DELETED) {
      RowImage first =
          window
              .moves()
              .keyChange(sent)
              .filter(move -> move.position() == replacer.position())
              .map(RecentMoves.Move::outline)
              .or(
                  () ->
                      references
                          .storedKeys()
                          .successor(sent)
                          .map(
                              now ->
                                  sent.keyOnly()
                                      .edited(
                                          new Edit(Edit.Kind.DELETE, List.of(), now.key()), false)))
              .orElse(sent.keyOnly());
      decide(
          first,
          replacer.origin(),
          replacer.position(),
          sent.edit().newKey(),
          applying.changes().origin());
    }
  }

  /** This node has deleted the row, too, or has given it another key. */
  private void notePending(ReplicaRow row, Local local) {
    RowImage seen = local.seen();
    if ((seen == null || !seen.tombstone()) && !target.isRepair(row)) {
      decide(
          row.image(),
          applying.changes().origin(),
          applying.position(),
          target.newKey(row).orElse(List.of()),
          self);
    }
  }

  /**
   * The first change of a key wins over a later one, and any change of it over a delete.
   *
   * @param first the tombstone that was ordered first, by that origin and at that position
   * @param laterKey empty if the later write is a delete
   */
  private void decide(
      RowImage first, int origin, long position, List<SqliteValue> laterKey, int later) {
    List<SqliteValue> firstKey = first.edit().newKey();
    if (firstKey.isEmpty() != laterKey.isEmpty()) {
      boolean lost = laterKey.isEmpty();
      tx.conflict(
          new Conflict(
              first.keyOnly(),
              lost ? later : origin,
              lost ? origin : later,
              position,
              Reason.DELETED));
    } else if (!firstKey.isEmpty() && !laterKey.isEmpty() && !firstKey.equals(laterKey)) {
      doubled.put(
          tx.under(first.keyOnly(), laterKey),
          new FirstKey(tx.under(first.keyOnly(), firstKey), position));
    }
  }

  /**
   * The former key of the ordered row, if the image's origin did not know that row under this one.
   */
  private Optional<RowImage> overwrittenChange(ReplicaRow row, Resolution one) {
    RowImage sent = one.sent();
    RowImage own = formerKeys.get(sent.keyHash());
    return window
        .moves()
        .arrival(sent)
        .filter(
            move ->
                one.effect() == Effect.AS_SENT
                    && move.file() != applying.changes().file()
                    && window.unseenReplacer(sent.keyHash(), move.position(), 0, 0) == null
                    && (own == null || own.keyHash() != move.outline().keyHash()))
        .filter(
            move ->
                move.position() > applying.changes().base()
                    || (applying.own()
                        && target.seen(row).filter(RowImage::tombstone).isPresent()
                        && !cancelled.contains(move.outline().keyHash())))
        .map(RecentMoves.Move::outline);
  }

  /** Whether the child of a replaced row goes with that row to its former key. */
  boolean takesAlong(Orphan child) {
    Return parent = returns.get(child.parent().keyHash());
    return parent != null
        && !late.contains(parent.row().keyHash())
        && child.toPrimaryKey()
        && parent.children().add(child);
  }

  /**
   * Call after the rows are written, and before {@link UniqueRepair#run}, which does the writes.
   */
  void undo() {
    for (Return one : target.isCopy() ? List.<Return>of() : returns.values()) {
      ReplicaRow there = tx.row(one.row());
      if (there.stored().isPresent() || there.parked().isPresent()) {
        one.children().forEach(references::keep);
        one.children().clear();
        target.notUndone(one.entry());
      } else if (!late.contains(one.row().keyHash())) {
        unique.returns(there.image());
      }
    }
    if (!target.isCopy()) {
      // Also a copy on its way: if that is lost, its next capture no longer names the former key.
      doubled.forEach(
          (key, first) -> unique.doubled(key, first, formerKeys.containsKey(key.keyHash())));
    }
  }

  /** Call after that. */
  void moveChildren() {
    returns
        .values()
        .forEach(one -> one.children().forEach(child -> references.follow(child, one.row().key())));
  }
}
