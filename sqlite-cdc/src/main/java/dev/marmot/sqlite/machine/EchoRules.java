package dev.marmot.sqlite.machine;

import dev.marmot.sqlite.ChangeSet;
import dev.marmot.sqlite.Plan;
import dev.marmot.sqlite.Plan.Action;
import dev.marmot.sqlite.ProtocolRules;
import dev.marmot.sqlite.ProtocolRules.Rule;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.StateMachine.Unwritten;
import dev.marmot.sqlite.apply.ApplyTarget;
import dev.marmot.sqlite.mirror.WriterWindow;
import java.util.List;
import java.util.function.LongPredicate;

/**
 * Finds the change sets of this node that change no row when they come back through the order log
 * (docs/internals/protocol.md#echoes). Confined to the applier thread.
 */
final class EchoRules {
  private final int self;
  private final ApplyTarget store;
  private final ProtocolRules rules;
  private long keptUntil;
  private long schemaSince;

  EchoRules(int self, ApplyTarget store, ProtocolRules rules) {
    this.self = self;
    this.store = store;
    this.rules = rules;
    this.keptUntil = store.state().position(); // who knows what was before this start
    this.schemaSince = keptUntil;
  }

  /** Call before each transaction: what is parked or hidden now may not be any more after it. */
  void look() {
    if (store.outlook().keepsAside()) {
      keptUntil = store.state().position();
    }
  }

  /** A change of the schema at this position may have taken rows, or values, from the file. */
  void schemaChanged(long position) {
    schemaSince = position;
  }

  /**
   * Whether a plan changes no row, so that it may wait.
   *
   * @param window at the file's position
   */
  boolean accepts(Plan plan, Unwritten before, WriterWindow window) {
    return store.hasPendingRows()
        && plan.actions().allMatch(action -> isEcho(action, window, before, plan.rows()));
  }

  private boolean isEcho(Action action, WriterWindow window, Unwritten before, int rows) {
    return action instanceof Action.Apply apply
        && isOwn(apply.changes())
        && (!(changesRows(apply.changes(), window, before.hasKey())
                || endsMerging(apply.changes(), window)
                || movesRows(apply.changes(), window, before.rows() + rows))
            || !rules.keep(Rule.ECHOES_CHANGE_NOTHING));
  }

  private boolean isOwn(ChangeSet changes) {
    return changes.schema().isEmpty()
        && changes.base() >= schemaSince
        && changes.origin() == self
        && changes.file() == store.state().file();
  }

  /**
   * Whether a part of a large transaction changes no row. The window forgets nothing within an
   * entry.
   */
  boolean acceptsPart(ChangeSet part, WriterWindow window) {
    return store.hasPendingRows()
        && isOwn(part)
        && !store.outlook().keepsAside()
        && !store.outlook().remembersMoves(self)
        && !changesRows(part, window, key -> false);
  }

  /** Whether entries are probably applied without a look at the pending keys. */
  boolean needNoKeys(List<Plan.Entry> entries, WriterWindow window) {
    return entries.stream()
        .allMatch(
            entry ->
                entry.actions().size() == 1
                    && entry.actions().get(0) instanceof Action.ApplyParts large
                    && acceptsPart(large.summary(), window)
                    && !window.hasUnseen(large.summary()));
  }

  /**
   * An own change set has other rows lose that were not in their tables when it was written. Those
   * are under its keys, or have its unique values.
   */
  private boolean changesRows(ChangeSet changes, WriterWindow window, LongPredicate waits) {
    boolean others = changes.base() <= keptUntil || window.hasUnseen(changes);
    if ((store.outlook().keepsAside() && changes.hasEdits())
        || (store.outlook().mirrorPhase().isPresent() && window.isContended(changes))) {
      return true; // the ordered row under one of its keys may not be the one that it sent
    }
    WriterWindow seen = window.seenBy(changes);
    return changes.rows().stream()
        .anyMatch(
            row ->
                row.over()
                    || (seen.isUnseen(changes, row, rules) && !waits.test(row.keyHash()))
                    || (others && store.outlook().hasUniqueIndexes(row.table())));
  }

  private boolean endsMerging(ChangeSet changes, WriterWindow window) {
    return store
        .outlook()
        .mirrorPhase()
        .filter(it -> Phases.endsMerging(it, changes, window))
        .isPresent();
  }

  /**
   * Where a row belongs whose key SQLite chose must be the same on all nodes, and so must be
   * whether the mirror has anything to decide. So it counts what the window will have forgotten by
   * then, too.
   *
   * @param unwritten rows that come into the window before
   */
  private boolean movesRows(ChangeSet changes, WriterWindow window, int unwritten) {
    return (store.outlook().remembersMoves(self) && !changes.rows().isEmpty())
        || ((store.outlook().mirrorPhase().isPresent()
                || changes.rows().stream().anyMatch(RowImage::movable))
            && !window.keepsBehind(changes.base(), unwritten));
  }
}
