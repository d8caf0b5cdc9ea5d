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
import java.util.function.ObjIntConsumer;
import java.util.function.Predicate;
import java.util.stream.IntStream;

/**
 * Applies the parts of a large transaction, in bounded memory
 * (docs/internals/protocol.md#large-transactions). Confined to the apply transaction of their
 * entry.
 */
final class LargeApply {
  private final ApplyTransaction tx;
  private final RowRules rowRules;
  private final WriterWindow writers;
  private final ProtocolRules rules;
  private final Context context;

  /** Further keys that the writer window can take. */
  private long room;

  private boolean echoes = true;

  /**
   * What the entry meets outside its transaction.
   *
   * @param echo whether a part is this node's own and changes no row
   * @param read the first parts, as {@link #readOwn} gives them
   */
  record Context(
      Migrations migrations, Observer observer, Predicate<ChangeSet> echo, List<OwnPart> read) {}

  LargeApply(
      ApplyTransaction tx,
      RowRules rowRules,
      WriterWindow writers,
      ProtocolRules rules,
      Context context) {
    this.tx = tx;
    this.rowRules = rowRules;
    this.writers = writers;
    this.rules = rules;
    this.context = context;
    this.room = rules.maxWindowKeys();
  }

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
  void apply(Action.ApplyParts action, long position, Consumer<ChangeSet> applied) {
    int count = action.parts().size();
    ObjIntConsumer<Placed> done =
        (part, slot) -> {
          applied.accept(part.changes());
          context.observer().appliedPart(part, slot + 1, count);
        };
    boolean own = rowRules.isOwn(action.summary());
    boolean independent =
        !tx.merging().usesMirror()
            || PartGroup.areIndependent(action, tx, writers, own)
            || (context.read().size() == count && context.read().stream().allMatch(this::isEcho));

    for (int slot = 0; slot < count; ) {
      PartGroup group =
          independent
              ? new PartGroup(action.summary(), slot, count, 0, false)
              : PartGroup.read(it -> next(action, it), slot, count, tx, writers, own);
      if (group.asOne() && rules.keep(Rule.PARTS_ARE_DECIDED_AS_ONE)) {
        applyAsOne(action, group, position, done);
      } else {
        IntStream.range(slot, group.end())
            .forEach(it -> done.accept(applyAlone(action, it, position), it));
      }
      slot = group.end();
    }

    rowRules.rememberWriters(true);
    if (room < 0 && rules.keep(Rule.OVERFLOW_FORGETS_WRITERS)) {
      writers.log().forgetThrough(position);
      tx.forgetWriters();
    }
  }

  private boolean isEcho(OwnPart part) {
    return !writers.hasUnseen(part.largest()) && context.echo().test(part.largest());
  }

  private void applyAsOne(
      Action.ApplyParts action, PartGroup group, long position, ObjIntConsumer<Placed> done) {
    echoes = false;
    room -= group.rows();
    rowRules.rememberWriters(room >= 0);
    JoinedRows rows = new JoinedRows(tx, rules, group.header().origin(), position);
    for (int slot = group.first(); slot < group.end(); slot++) {
      ChangeSet part = group.header().with(next(action, slot).rows());
      context.migrations().note(part, position);
      Placed placed = rowRules.place(part, position);
      rows.add(placed);
      done.accept(placed, slot);
    }
    rowRules.applyPlaced(group.header().with(rows.all()), position, group.first());
  }

  private Placed applyAlone(Action.ApplyParts action, int slot, long position) {
    OwnPart own = echoes && slot < context.read().size() ? context.read().get(slot) : null;
    if (own != null && !isEcho(own)) {
      own = null;
    }
    ChangeSet part = own == null ? next(action, slot) : own.counted();
    context.migrations().note(own == null ? part : own.largest(), position);
    room -= part.rows().size();
    rowRules.rememberWriters(room >= 0);
    echoes = own != null || (echoes && context.echo().test(part));
    if (!echoes) {
      return rowRules.apply(part, position, slot);
    }

    new Phases(tx, writers).advance(part);
    tx.settleUpTo(part.maxSeq());
    if (own == null) {
      rowRules.echo(part, position, slot, false);
    } else {
      rowRules.echo(own);
    }
    return new Placed(part, List.of());
  }
}
