package dev.marmot.node.simulation;

import static dev.marmot.node.simulation.TwinStore.same;

import dev.marmot.sqlite.ApplyTransaction;
import dev.marmot.sqlite.ApplyTransaction.Held;
import dev.marmot.sqlite.ApplyTransaction.Parked;
import dev.marmot.sqlite.ApplyTransaction.WriteResult;
import dev.marmot.sqlite.ReplicaRow;
import dev.marmot.sqlite.RowImage;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/** One row in both stores of a {@link TwinStore}. */
final class TwinRow implements ReplicaRow {
  private final ApplyTransaction realTransaction;
  private final ReplicaRow memory;
  private final ReplicaRow real;

  /**
   * @param memory the row of the simulated store; the image is the same in both
   */
  TwinRow(ReplicaRow memory, ApplyTransaction realTransaction) {
    this.realTransaction = realTransaction;
    this.memory = memory;
    this.real = realTransaction.row(memory.image());
  }

  static List<String> text(Collection<RowImage> rows) {
    return rows.stream().map(Trace::text).sorted().toList();
  }

  static List<String> parkedText(Collection<Parked> parked) {
    return parked.stream().map(one -> Trace.text(one.image()) + one.origin()).sorted().toList();
  }

  static List<String> heldText(Collection<Held> held) {
    return held.stream().map(h -> h.origin() + " " + Trace.text(h.image())).toList();
  }

  @Override
  public RowImage image() {
    return memory.image();
  }

  @Override
  public OptionalLong pending() {
    OptionalLong seq = memory.pending();
    same("pending " + Trace.text(image()), seq, real.pending());
    return seq;
  }

  @Override
  public void settle() {
    memory.settle();
    real.settle();
  }

  @Override
  public void skip() {
    memory.skip();
    real.skip();
  }

  @Override
  public void unskip() {
    memory.unskip();
    real.unskip();
  }

  @Override
  public boolean hasUniqueIndexes() {
    same("indexes", memory.hasUniqueIndexes(), real.hasUniqueIndexes());
    return memory.hasUniqueIndexes();
  }

  @Override
  public Optional<RowImage> stored() {
    Optional<RowImage> row = memory.stored();
    same("stored", TwinStore.text(row), TwinStore.text(real.stored()));
    return row;
  }

  @Override
  public void vacate() {
    memory.vacate();
    real.vacate();
  }

  @Override
  public List<ReplicaRow> colliders() {
    List<ReplicaRow> rows = memory.colliders();
    same("colliders", text(images(rows)), text(images(real.colliders())));
    return rows.stream().<ReplicaRow>map(row -> new TwinRow(row, realTransaction)).toList();
  }

  private static List<RowImage> images(List<ReplicaRow> rows) {
    return rows.stream().map(ReplicaRow::image).toList();
  }

  @Override
  public WriteResult write() {
    WriteResult result = memory.write();
    same("write of " + Trace.text(image()), result, real.write());
    return result;
  }

  @Override
  public void delete() {
    memory.delete();
    real.delete();
  }

  @Override
  public void moveTo(RowImage there, long covered) {
    memory.moveTo(there, covered);
    real.moveTo(there, covered);
  }

  @Override
  public Optional<Parked> parked() {
    Optional<Parked> parked = memory.parked();
    same(
        "parked",
        parkedText(parked.stream().toList()),
        parkedText(real.parked().stream().toList()));
    return parked;
  }

  @Override
  public List<Parked> parkedColliders() {
    List<Parked> parked = memory.parkedColliders();
    same("parked colliders", parkedText(parked), parkedText(real.parkedColliders()));
    return parked;
  }

  @Override
  public void park(int origin) {
    memory.park(origin);
    real.park(origin);
  }

  @Override
  public void unpark() {
    memory.unpark();
    real.unpark();
  }

  @Override
  public Optional<RowImage> hidden() {
    Optional<RowImage> hidden = memory.hidden();
    same("hidden", TwinStore.text(hidden), TwinStore.text(real.hidden()));
    return hidden;
  }

  @Override
  public List<RowImage> hiddenColliders() {
    List<RowImage> hidden = memory.hiddenColliders();
    same("hidden colliders", text(hidden), text(real.hiddenColliders()));
    return hidden;
  }

  @Override
  public void hide() {
    memory.hide();
    real.hide();
  }

  @Override
  public void unhide() {
    memory.unhide();
    real.unhide();
  }

  @Override
  public Optional<Held> held() {
    Optional<Held> held = memory.held();
    same("held", heldText(held.stream().toList()), heldText(real.held().stream().toList()));
    return held;
  }

  @Override
  public void hold(int origin, String reason) {
    memory.hold(origin, reason);
    real.hold(origin, reason);
  }

  @Override
  public void unhold() {
    memory.unhold();
    real.unhold();
  }

  @Override
  public void stillHeld(String reason) {
    memory.stillHeld(reason);
    real.stillHeld(reason);
  }
}
