package dev.marmot.sqlite.machine;

import dev.marmot.proto.v1.Fence;
import dev.marmot.sqlite.ChangeSet;
import dev.marmot.sqlite.Placed;
import dev.marmot.sqlite.Plan;
import dev.marmot.sqlite.Plan.Action;
import dev.marmot.sqlite.ReplicaState;
import dev.marmot.sqlite.ReplicaState.LastApplied;
import dev.marmot.sqlite.StateMachine.Observer;
import dev.marmot.sqlite.apply.ApplyTransaction;
import dev.marmot.sqlite.mirror.WriterWindow;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The entries of one apply transaction, with the bookkeeping that follows from them. Confined to
 * the applier thread.
 */
final class Batch {
  private static final Logger log = LoggerFactory.getLogger(Batch.class);

  private final ApplyTransaction tx;
  private final RowRules rowRules;
  private final WriterWindow writers;
  private final LargeApply large;
  private final Phases phases;
  private final Watermarks watermarks;
  private final long windowStart;
  private final List<Consumer<Observer>> news = new ArrayList<>();
  private final Map<Integer, LastApplied> last = new HashMap<>();
  private boolean forgetsRows;
  private long ownSeq;
  private int changeSets;
  private int rows;

  Batch(ApplyTransaction tx, RowRules rowRules, WriterWindow writers, LargeApply large) {
    this.large = large;
    this.phases = new Phases(tx, writers);
    this.watermarks = new Watermarks(tx, writers.log());
    this.tx = tx;
    this.rowRules = rowRules;
    this.writers = writers;
    this.windowStart = writers.log().start();
  }

  /**
   * Own change sets that change no row; before all others.
   *
   * @param keepsAside whether rows may be hidden or skipped here
   */
  void echoes(List<Plan.Entry> entries, boolean keepsAside) {
    entries.stream()
        .flatMap(entry -> entry.actions().stream())
        .mapToLong(action -> ((Action.Apply) action).changes().maxSeq())
        .max()
        .ifPresent(tx::settleUpTo);
    for (Plan.Entry entry : entries) {
      int slot = 0;
      for (Action action : entry.actions()) {
        ChangeSet changes = ((Action.Apply) action).changes();
        phases.advance(changes);
        rowRules.echo(changes, entry.index(), slot++, keepsAside);
        note(changes);
        news.add(observer -> observer.applied(new Placed(changes, List.of())));
      }
      end(entry);
    }
  }

  /** An entry with all that it does. */
  void apply(Plan.Entry entry) {
    int slot = 0;
    for (Action action : entry.actions()) {
      if (action instanceof Action.OpenEpoch open) {
        tx.minEpoch(open.origin(), open.epoch());
        watermarks.review(open.origin());
        if (open.epoch() == ReplicaState.REMOVED) {
          tx.forgetMoves(open.origin(), Long.MAX_VALUE);
        }
      } else if (action instanceof Action.BeginTerm begin) {
        phases.beginTerm(begin.term(), entry.index());
        watermarks.reviewAll();
      } else if (action instanceof Action.Fire fire) {
        fire(fire, entry.index(), slot++);
        news.add(observer -> observer.fired(fire.fence(), entry.index()));
      } else if (action instanceof Action.ApplyParts parts) {
        large.apply(parts, entry.index(), this::note);
      } else if (action instanceof Action.Apply apply) {
        Placed placed = rowRules.apply(apply.changes(), entry.index(), slot++);
        note(apply.changes());
        Placed told =
            forgetsRows ? new Placed(placed.changes().with(List.of()), List.of()) : placed;
        news.add(observer -> observer.applied(told));
      }
      Optional<ChangeSet> migration = action.written().filter(it -> !it.schema().isEmpty());
      if (migration.isPresent()) {
        rowRules.enforceSchema(migration.get(), entry.index(), slot);
      }
    }
    end(entry);
  }

  private void fire(Action.Fire fire, long position, int slot) {
    Fence fence = fire.fence();
    boolean seeds = fence.hasSeed() && phases.accepts(fence.getSeed());
    rowRules.apply(fire.changes(), position, slot);
    if (fence.hasPolicy()) {
      tx.merging().changePolicy(fence.getPolicy());
    } else if (fence.hasSettings()) {
      tx.changeSettings(fence.getSettings());

    } else if (seeds) {
      phases.seed(position);
    }
    note(fire.changes());
  }

  /** The observer is told of further change sets without their rows. */
  void forgetRows() {
    forgetsRows = true;
  }

  private void note(ChangeSet changes) {
    last.put(changes.origin(), changes.applied());
    watermarks.note(changes);
    tx.keyState(changes.keys(), rowRules.isOwn(changes));
    if (rowRules.isOwn(changes)) {
      ownSeq = Math.max(ownSeq, changes.maxSeq());
    }
    changeSets++;
    rows += changes.rows().size();
  }

  private void end(Plan.Entry entry) {
    watermarks.endEntry(entry.index());
    writers.log().trim(entry.index());
    tx.position(entry.term(), entry.index());
  }

  /** What is done once for all entries so far. */
  void finish() {
    last.forEach(tx::last);
    if (ownSeq > 0) {
      tx.trimChangeLog(ownSeq);
    }
    if (writers.log().start() != windowStart) {
      tx.windowStart(writers.log().start());
    }
    rowRules.finish();
  }

  /** Tells what was done, after the commit. */
  void tell(Observer observer) {
    news.forEach(one -> one.accept(observer));
  }

  void log(long position, int entries, long heldNanos) {
    log.atDebug()
        .addKeyValue("position", position)
        .addKeyValue("entries", entries)
        .addKeyValue("changeSets", changeSets)
        .addKeyValue("rows", rows)
        .addKeyValue("lockedMicros", TimeUnit.NANOSECONDS.toMicros(heldNanos))
        .log("applied");
  }

  int changeSets() {
    return changeSets;
  }

  int rows() {
    return rows;
  }
}
