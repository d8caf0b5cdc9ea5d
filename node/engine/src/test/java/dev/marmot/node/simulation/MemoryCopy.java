package dev.marmot.node.simulation;

import dev.marmot.sqlite.Plan;
import dev.marmot.sqlite.ReplicaState;
import dev.marmot.sqlite.Snapshot;
import dev.marmot.sqlite.StateMachine;
import java.util.Collections;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;

/** A copy of a file in memory that becomes a snapshot. Confined to the simulation's thread. */
final class MemoryCopy implements StateMachine.Copy {
  private final MemoryFile copy;
  private final Hazard hazard;
  private final Set<Long> missing = new HashSet<>();

  /**
   * @param withPending see {@link Sabotage#DONOR_SENDS_PENDING}
   */
  MemoryCopy(MemoryFile live, Hazard hazard, boolean withPending) {
    this.hazard = hazard;
    this.copy = live.copy();
    copy.changeLog.clear();

    if (!withPending) {
      copy.rows.keySet().removeAll(live.pending());
      live.pending().forEach(key -> missing.add(OpaqueRows.hash(key)));
    }
  }

  @Override
  public ReplicaState state() {
    return copy.state();
  }

  @Override
  public Set<Long> missing() {
    return Collections.unmodifiableSet(missing);
  }

  @Override
  public boolean advance(Supplier<Optional<Plan>> next) {
    Optional<Plan> plan = next.get();
    plan.ifPresent(this::apply);
    return plan.isPresent();
  }

  private void apply(Plan plan) {
    hazard.pass();
    plan.entries().forEach(copy::apply);
    plan.actions()
        .flatMap(action -> action.written().stream())
        .filter(changes -> changes.file() == copy.file)
        .forEach(changes -> changes.rows().forEach(row -> missing.remove(row.keyHash())));
  }

  @Override
  public Snapshot seal() {
    return new MemorySnapshot(copy);
  }

  @Override
  public void close() {}
}
