package dev.marmot.node.simulation;

import dev.marmot.sqlite.ApplyTransaction.Held;
import dev.marmot.sqlite.ApplyTransaction.Parked;
import dev.marmot.sqlite.ApplyTransaction.WriteResult;
import dev.marmot.sqlite.ReplicaRow;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.RowKey;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;

/** A row of a {@link MemoryApplyTransaction}. Confined to the simulation's thread. */
final class MemoryRow implements ReplicaRow {
  private final MemoryApplyTransaction tx;
  private final MemoryFile next;
  private final RowKey key;
  private final RowImage image;

  MemoryRow(MemoryApplyTransaction tx, MemoryFile next, RowImage image) {
    this.tx = tx;
    this.next = next;
    this.key = SampleTable.key(image);
    this.image = image;
  }

  @Override
  public RowImage image() {
    return image;
  }

  @Override
  public OptionalLong pending() {
    Long seq = tx.pending.get(key);
    return seq == null ? OptionalLong.empty() : OptionalLong.of(seq);
  }

  @Override
  public void settle() {
    tx.settle(key);
  }

  @Override
  public void skip() {
    next.skipped.add(key);
  }

  @Override
  public void unskip() {
    next.skipped.remove(key);
  }

  @Override
  public boolean hasUniqueIndexes() {
    return SampleTable.of(image).uniqueColumns() > 0;
  }

  @Override
  public Optional<RowImage> stored() {
    return Optional.ofNullable(next.rows.get(key));
  }

  @Override
  public void vacate() {
    tx.checkChange("vacate", key);
    RowImage stored = next.rows.get(key);
    if (stored != null && !SampleTable.sameUniqueValues(stored, image)) {
      next.rows.remove(key);
      tx.vacated.add(key);
    }
  }

  @Override
  public List<ReplicaRow> colliders() {
    return next.colliders(image).stream().map(tx::row).toList();
  }

  @Override
  public WriteResult write() {
    tx.checkChange("write", key);
    Violation.check(!image.tombstone(), "a tombstone is written to %s", SampleTable.show(key));
    tx.checkEcho(key, Optional.of(image));
    List<RowImage> colliders = next.colliders(image);
    Violation.check(
        colliders.isEmpty(),
        "UNIQUE is broken: %s is written beside %s",
        image.values(),
        colliders);
    next.rows.put(key, SampleTable.withOver(image, false));
    tx.vacated.remove(key);
    return WriteResult.Stored.STORED;
  }

  @Override
  public void delete() {
    tx.checkChange("delete", key);
    if (image.tombstone()) {
      tx.checkEcho(key, Optional.empty());
    }
    next.rows.remove(key);
    tx.vacated.remove(key);
  }

  @Override
  public void moveTo(RowImage there, long covered) {
    tx.move(key, there);
  }

  @Override
  public Optional<Parked> parked() {
    return Optional.ofNullable(next.parked.get(key));
  }

  @Override
  public List<Parked> parkedColliders() {
    return next.parked.values().stream()
        .filter(other -> !other.key().equals(key) && SampleTable.collide(other.image(), image))
        .toList();
  }

  @Override
  public void park(int origin) {
    tx.checkChange("park", key);
    next.parked.remove(key);
    next.parked.put(key, new Parked(key, SampleTable.withOver(image, false), origin));
    tx.vacated.remove(key);
  }

  @Override
  public void unpark() {
    next.parked.remove(key);
  }

  @Override
  public Optional<RowImage> hidden() {
    return Optional.ofNullable(next.hidden.get(key));
  }

  @Override
  public List<RowImage> hiddenColliders() {
    return next.hidden.entrySet().stream()
        .filter(other -> !other.getKey().equals(key))
        .map(Map.Entry::getValue)
        .filter(other -> SampleTable.collide(other, image))
        .toList();
  }

  @Override
  public void hide() {
    Violation.check(
        tx.pending.containsKey(key), "%s hides, and is not pending", SampleTable.show(key));
    next.hidden.put(key, image);
  }

  @Override
  public void unhide() {
    next.hidden.remove(key);
  }

  @Override
  public Optional<Held> held() {
    return Optional.ofNullable(next.held.get(key));
  }

  @Override
  public void hold(int origin, String reason) {
    long id = 1 + next.held.values().stream().mapToLong(Held::id).max().orElse(0);
    next.held.put(key, new Held(id, image, origin, reason));
  }

  @Override
  public void unhold() {
    next.held.remove(key);
  }

  @Override
  public void stillHeld(String reason) {
    next.held.computeIfPresent(
        key, (same, held) -> new Held(held.id(), held.image(), held.origin(), reason));
  }
}
