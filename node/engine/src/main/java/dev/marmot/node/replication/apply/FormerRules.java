package dev.marmot.node.replication.apply;

import dev.marmot.node.replication.apply.Resolver.Effect;
import dev.marmot.node.replication.apply.Resolver.Resolution;
import dev.marmot.node.replication.apply.RowWrites.Step;
import dev.marmot.node.replication.order.ChangeSet;
import dev.marmot.node.replication.order.ProtocolRules;
import dev.marmot.sqlite.ApplyTransaction;
import dev.marmot.sqlite.Conflict;
import dev.marmot.sqlite.Decision;
import dev.marmot.sqlite.ReplicaRow;
import dev.marmot.sqlite.RowImage;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/**
 * Applies the rows of one change set to the mirror as format 5 and its predecessors did, so that it
 * agrees with their nodes (docs/internals/merging.md#phases). A row that loses a UNIQUE value is
 * rejected, and an orphan stays, until a repair of such a node or a settlement arrives. Confined to
 * that change set.
 */
final class FormerRules {
  private final ApplyTransaction tx;
  private final WriterWindow window;
  private final ProtocolRules rules;
  private final Applying sent;
  private final Applying applying;

  FormerRules(ApplyTransaction tx, WriterWindow window, ProtocolRules rules, Applying applying) {
    this.tx = tx;
    this.window = window;
    this.rules = rules;
    this.sent = applying;
    this.applying = new Applying(applying.changes().withoutDeferred(), false, applying.position());
  }

  Decision decide(List<RowImage> rows) {
    ChangeSet changes = applying.changes();
    RowStates states = new RowStates(tx, window, rules, applying);
    Resolver resolver =
        new Resolver(changes.origin(), applying.position(), tx.merging().orElseThrow()::keeps);
    List<RowImage> merged = new ArrayList<>();
    List<RowImage> kept = new ArrayList<>();
    List<Conflict> conflicts = new ArrayList<>();
    List<Step> steps = new ArrayList<>();
    List<Change> written = new ArrayList<>();
    for (RowImage image : rows) {
      ReplicaRow row = tx.row(image);
      RowImage before = Decider.ordered(tx, row);
      RowState key = new RowState(states.race(image, row), before);
      Resolution one = resolver.resolve(row.image(), key, states.checks(row, key));
      RowImage result = Objects.requireNonNull(one.result());
      conflicts.addAll(one.losses());
      if (one.effect() == Effect.DROPPED) {
        kept.add(before);
        continue;
      }
      if (!Change.same(result, row.image())) {
        merged.add(result.content());
      }
      steps.add(new Step(tx.row(result), false, false, false, one.claims()));
      written.add(new Change(before, result.content(), Change.Source.WRITE));
    }
    Collisions collisions = new Collisions(tx, window, rules, applying, 0);
    new RowWrites(tx, rules, changes, collisions).write(steps);
    conflicts.addAll(collisions.entries());
    List<RowImage> displaced =
        collisions.entries().stream().map(it -> it.losing().keyOnly()).toList();
    collisions
        .entries()
        .forEach(
            it -> written.add(new Change(it.losing(), it.losing().keyOnly(), Change.Source.WRITE)));
    new Unsettled(tx, window).note(sent, written);
    return new Decision(merged, kept, displaced, conflicts, List.of());
  }
}
