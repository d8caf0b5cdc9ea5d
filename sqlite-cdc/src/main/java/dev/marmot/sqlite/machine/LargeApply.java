package dev.marmot.sqlite.machine;

import dev.marmot.sqlite.ChangeSet;
import dev.marmot.sqlite.Placed;
import dev.marmot.sqlite.Plan;
import dev.marmot.sqlite.Plan.Action;
import dev.marmot.sqlite.ProtocolRules;
import dev.marmot.sqlite.ProtocolRules.Rule;
import dev.marmot.sqlite.StateMachine.Observer;
import dev.marmot.sqlite.apply.ApplyTransaction;
import dev.marmot.sqlite.mirror.WriterWindow;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * Applies the parts of a large transaction, one in memory at a time
 * (docs/internals/protocol.md#large-transactions). Confined to the applier thread.
 *
 * @param echo whether a part is this node's own and changes no row
 * @param read the first parts, as {@link #readOwn} gives them
 */
record LargeApply(
    Migrations migrations,
    Observer observer,
    Predicate<ChangeSet> echo,
    List<OwnPart> read,
    ProtocolRules rules) {

  /** Reads the parts of an own transaction before the write lock is taken, as far as it can. */
  static List<OwnPart> readOwn(Plan.Entry entry, ProtocolRules rules) {
    List<OwnPart> read = new ArrayList<>();
    if (entry.actions().get(0) instanceof Action.ApplyParts action) {
      long room = rules.maxWindowKeys();
      for (int slot = 0; slot == read.size() && slot < action.parts().size(); slot++) {
        ChangeSet part = next(action, slot);
        room -= part.rows().size();
        OwnPart.of(part, entry.index(), slot, room >= 0).ifPresent(read::add);
      }
    }
    return read;
  }

  private static ChangeSet next(Action.ApplyParts action, int slot) {
    if (Thread.currentThread().isInterrupted()) {
      throw new CancellationException(
          "cannot finish a large transaction: the node stops; it is applied after the next start");
    }
    return action.parts().get(slot).get();
  }

  /**
   * @param applied is told of each part
   */
  void apply(
      Action.ApplyParts action,
      long position,
      ApplyTransaction tx,
      RowRules rowRules,
      WriterWindow writers,
      Consumer<ChangeSet> applied) {
    long room = rules.maxWindowKeys();
    boolean echoes = true;
    for (int slot = 0; slot < action.parts().size(); slot++) {
      OwnPart own = echoes && slot < read.size() ? read.get(slot) : null;
      if (own != null && (writers.hasUnseen(own.largest()) || !echo.test(own.largest()))) {
        own = null;
      }
      ChangeSet part = own == null ? next(action, slot) : own.counted();
      migrations.note(own == null ? part : own.largest(), position);
      room -= part.rows().size();
      rowRules.rememberWriters(room >= 0);
      echoes = own != null || (echoes && echo.test(part));
      Placed placed = new Placed(part, List.of());
      if (echoes) {
        new Phases(tx, writers).advance(part);
        tx.settleUpTo(part.maxSeq());
        if (own == null) {
          rowRules.echo(part, position, slot, false);
        } else {
          rowRules.echo(own);
        }
      } else {
        placed = rowRules.apply(part, position, slot);
      }
      applied.accept(part);
      observer.appliedPart(placed, slot + 1, action.parts().size());
    }
    rowRules.rememberWriters(true);
    if (room < 0 && rules.keep(Rule.OVERFLOW_FORGETS_WRITERS)) {
      writers.log().forgetThrough(position);
      tx.forgetWriters();
    }
  }
}
