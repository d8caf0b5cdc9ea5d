package dev.marmot.sqlite.machine;

import dev.marmot.sqlite.Conflict;
import dev.marmot.sqlite.Conflict.Reason;
import dev.marmot.sqlite.Held;
import dev.marmot.sqlite.KeyReference.NewKeys;
import dev.marmot.sqlite.Moved;
import dev.marmot.sqlite.ProtocolRules;
import dev.marmot.sqlite.ProtocolRules.Rule;
import dev.marmot.sqlite.ReplicaState;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.RowMove;
import dev.marmot.sqlite.apply.ApplyTransaction;
import dev.marmot.sqlite.apply.ReplicaRow;
import dev.marmot.sqlite.mirror.Applying;
import dev.marmot.sqlite.mirror.WriterWindow;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Moves ordered rows that have overrun their node's block away from a key whose owner has used it,
 * too (docs/internals/protocol.md#evictions). Confined to one change set.
 *
 * @param covered newest row of this file's change log that is applied
 */
record Evictions(
    ApplyTransaction tx,
    WriterWindow window,
    ProtocolRules rules,
    Applying applying,
    long covered) {
  /**
   * Call before the rows of the change set are written.
   *
   * @param evicted tombstones under the old and the new keys
   */
  void apply(List<Moved> evicted) {
    remember(evicted);
    // Under the keys that are not shown, this file has a new row of its own, which shadows the
    // ordered one.
    List<Moved> shown = new ArrayList<>();
    for (Moved eviction : evicted) {
      boolean isShown = !applying.own() && !tx.row(eviction.from()).isNewAfter(covered);
      log(eviction, isShown);
      if (isShown) {
        shown.add(eviction);
      }
    }
    List<RowImage> shadowed = takeShadowed(RowidRules.newKeys(moves(evicted)));
    if (!shown.isEmpty()) {
      moveStored(shown);
    }
    shadowed.forEach(this::putBack);
  }

  private List<RowMove> moves(List<Moved> evicted) {
    return evicted.stream()
        .map(
            it ->
                new RowMove(
                    RowMove.EVICTED,
                    applying.changes().origin(),
                    it.from().table(),
                    it.from().rowid().orElseThrow(),
                    it.to().rowid().orElseThrow(),
                    applying.position()))
        .toList();
  }

  /** Every other origin names the rows by their old keys until it has applied this position. */
  private void remember(List<Moved> evicted) {
    ReplicaState state = tx.state();
    List<Integer> origins =
        state.minEpoch().keySet().stream()
            .filter(it -> state.minEpochOf(it) != ReplicaState.REMOVED)
            .toList();
    if (origins.stream().allMatch(it -> tx.moveOf(it, "", 0).isEmpty())) {
      tx.forgetMoves(RowMove.EVICTED, Long.MAX_VALUE);
    }
    moves(evicted).forEach(tx::move);
    origins.stream()
        .filter(it -> it != applying.changes().origin())
        .forEach(it -> tx.move(new RowMove(it, 0, "", 0, 0, applying.position())));
  }

  private void log(Moved eviction, boolean shown) {
    ReplicaRow row = tx.row(eviction.from());

    (shown ? row.stored() : row.hidden())
        .filter(it -> !it.tombstone() && rules.keep(Rule.NEW_KEYS_ARE_TOLD))
        .ifPresent(
            image ->
                tx.conflict(
                    new Conflict(
                        image.plain(),
                        window.originOf(eviction.from()),
                        applying.changes().origin(),
                        applying.position(),
                        Reason.RENUMBERED,
                        Optional.of(eviction.to()))));
  }

  /**
   * Gives rejected rows the new keys.
   *
   * @return the shadowed rows that change, with the new keys; they are no longer kept
   */
  private List<RowImage> takeShadowed(NewKeys keys) {
    for (Held held : tx.heldBefore(Long.MAX_VALUE, Integer.MAX_VALUE)) {
      RowImage there = follow(held.image(), keys);
      if (!there.sameContent(held.image())) {
        tx.row(held.image()).unhold();
        noteVacated(held.image(), there);
        tx.row(there).hold(held.origin(), held.reason());
      }
    }
    List<RowImage> taken = new ArrayList<>();
    for (RowImage image : tx.shadowed()) {
      RowImage there = follow(image, keys);
      if (!there.sameContent(image)) {
        tx.row(image).unhide();
        tx.row(image).unskip();
        noteVacated(image, there);
        taken.add(there);
      }
    }
    return taken;
  }

  private void noteVacated(RowImage image, RowImage there) {
    if (image.keyHash() != there.keyHash()) {
      tx.merging().vacated(image);
    }
  }

  private RowImage follow(RowImage image, NewKeys keys) {
    return RowidRules.follow(tx, rules, image, keys, keys);
  }

  private void moveStored(List<Moved> shown) {
    List<RowMove> moves = moves(shown);
    NewKeys keys = RowidRules.newKeys(moves);
    tx.followReferences(moves);
    for (Moved eviction : shown) {
      ReplicaRow row = tx.row(eviction.from());
      if (row.pending().isPresent()) {
        row.moveTo(eviction.to(), covered);
      } else {
        row.stored().ifPresent(image -> rewrite(row, follow(image, keys)));
      }
    }
    tx.followKeys(moves, covered).forEach(it -> tx.row(it.from()).rekey(it.to()));
    if (rules.keep(Rule.ORDERED_REFERENCES_FOLLOW)) {
      for (ReplicaRow row : tx.referencing(moves)) {
        rewrite(row, follow(row.image(), keys));
      }
    }
  }

  private void rewrite(ReplicaRow row, RowImage there) {
    if (!there.key().equals(row.image().key())) {
      row.delete();
    }
    putBack(there);
  }

  /** Stores an ordered row, or shadows it if its key is pending. */
  private void putBack(RowImage image) {
    ReplicaRow row = tx.row(image);
    if (row.pending().isPresent()) {
      row.hide();
      row.skip();
    } else if (!image.tombstone()) {
      new MoveRules(tx, window, rules).comeBack(image, applying.position());
    }
  }
}
