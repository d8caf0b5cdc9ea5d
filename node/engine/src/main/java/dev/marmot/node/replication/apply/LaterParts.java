package dev.marmot.node.replication.apply;

import dev.marmot.sqlite.ApplyTransaction;
import java.util.Optional;

/**
 * Adds the remaining parts of a single writer's transaction to the apply transaction that has its
 * first ones, so that a standby never shows half of it. One part is in memory at a time. A schema
 * change or a fence between the parts ends the transaction. Confined to the applier thread.
 */
record LaterParts(Planner planner, Migrations migrations, WriterWindow writers) {
  /** Call after {@link Batch#finish}. */
  void addTo(Batch batch, ApplyTransaction tx) {
    while (planner.continuations().isBetweenParts(tx::state)) {
      Optional<Plan> part = planner.next(tx.state(), 1).filter(plan -> !plan.standsAlone());
      if (part.isEmpty()) {
        return;
      }
      var unused = migrations.of(part.get(), writers); // notes the writes
      batch.forgetRows();
      part.get().entries().forEach(batch::apply);
      batch.finish();
    }
  }
}
