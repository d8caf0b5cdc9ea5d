package dev.marmot.sqlite.machine;

import dev.marmot.sqlite.ChangeSet;
import dev.marmot.sqlite.Held;
import dev.marmot.sqlite.Migration;
import dev.marmot.sqlite.Plan;
import dev.marmot.sqlite.ProtocolRules;
import dev.marmot.sqlite.ReplicaState;
import dev.marmot.sqlite.StateMachine.Applied;
import dev.marmot.sqlite.StateMachine.Following;
import dev.marmot.sqlite.StateMachine.Needs;
import dev.marmot.sqlite.StateMachine.Observer;
import dev.marmot.sqlite.StateMachine.Step;
import dev.marmot.sqlite.StateMachine.UnsentCommitsException;
import dev.marmot.sqlite.StateMachine.Unwritten;
import dev.marmot.sqlite.WriteYieldedException;
import dev.marmot.sqlite.apply.ApplyTarget;
import dev.marmot.sqlite.apply.ApplyTransaction;
import dev.marmot.sqlite.apply.FeedStore;
import dev.marmot.sqlite.apply.PreparedMigration;
import dev.marmot.sqlite.mirror.WriterLog;
import dev.marmot.sqlite.mirror.WriterWindow;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The one way of ordered entries into a file: the application's, a copy of it, or the mirror. It
 * owns what is kept in memory between two transactions. Confined to the thread that applies.
 */
public final class PlanWriter {
  /** No node has this id: every change set is another node's. */
  static final int NOBODY = 0;

  private static final int HELD_PAGE = 100;
  private static final Observer UNOBSERVED = new Observer() {};

  private final int self;
  private final ApplyTarget store;
  private final @Nullable FeedStore mirror;
  private final ProtocolRules rules;
  private final Migrations migrations;
  private final EchoRules echoes;
  private @Nullable WriterWindow window;

  PlanWriter(int self, ApplyTarget store, ProtocolRules rules) {
    this(
        self,
        store,
        null,
        new Migrations(store.state().file(), store.hasPendingRows(), store.state().position()),
        rules);
  }

  /** For a mirror, which notes what happens at each position. It is of no use after a failure. */
  public PlanWriter(FeedStore mirror, ProtocolRules rules) {
    this(
        NOBODY,
        mirror.replica(),
        mirror,
        new Migrations(0, !mirror.isSeeded(), mirror.replica().state().position()),
        rules);
  }

  private PlanWriter(
      int self,
      ApplyTarget store,
      @Nullable FeedStore mirror,
      Migrations migrations,
      ProtocolRules rules) {
    this.self = self;
    this.store = store;
    this.mirror = mirror;
    this.migrations = migrations;
    this.rules = rules;
    this.echoes = new EchoRules(self, store, rules);
  }

  Needs inspect(Plan plan, Unwritten before) {
    echoes.look();
    List<Migration> schema = migrations.of(plan, window());
    boolean write = !echoes.accepts(plan, before, window());
    boolean decision = write && !(schema.isEmpty() && needsNoDecision(plan, before.position()));
    return new Needs(write, decision, schema);
  }

  /**
   * Whether a plan has only change sets whose origins had seen all ordered rows. A wrong answer
   * costs time only, because the mirror catches up when it is asked for a decision.
   */
  private boolean needsNoDecision(Plan plan, long unwritten) {
    long file = store.state().file();
    long newest = unwritten;
    long ofOtherFiles = -1;
    for (Plan.Entry entry : plan.entries()) {
      for (Plan.Action action : entry.actions()) {
        ChangeSet changes = action.written().orElse(null);
        if (changes == null) {
          return false;
        }
        ofOtherFiles = changes.file() == file ? ofOtherFiles : newest;
        if (changes.base() < ofOtherFiles || window().isContended(changes)) {
          return false;
        }
        file = changes.file();
        newest = entry.index();
      }
    }
    return true;
  }

  /** Applies a plan to a mirror. */
  public void apply(Plan plan) {
    apply(plan, UNOBSERVED);
  }

  /** Applies a plan to a file that no application writes, so that nothing waits. */
  void apply(Plan plan, Observer observer) {
    var unused =
        write(
            new Step(List.of(), plan.entries(), migrations.of(plan, window()), true),
            null,
            observer);
  }

  Applied apply(Step step, Following following, Observer observer) {
    echoes.look();
    return write(step, following, observer);
  }

  /** Schema and rows are one transaction. An origin gives such a change set an entry of its own. */
  private Applied write(Step step, @Nullable Following following, Observer observer) {
    List<Migration> schema = step.migrations();
    WriterWindow writers = window(); // it may have to be read, and not under the write lock
    if (schema.isEmpty()) {
      return write(step, writers, null, following, observer);
    }
    Plan.Entry last = step.entries().get(step.entries().size() - 1);
    echoes.schemaChanged(last.index());
    Step onlySchema = new Step(List.of(), List.of(), List.of(), true);
    Applied all = new Applied(0, 0, 0, 0);
    for (int i = 0; i < schema.size(); i++) {
      try (PreparedMigration migration =
          mirror == null
              ? store.prepare(schema.get(i))
              : mirror.prepare(schema.get(i), newest(last).orElseThrow().capturedMillis())) {
        Applied one =
            write(i == schema.size() - 1 ? step : onlySchema, writers, migration, null, observer);
        all =
            new Applied(
                one.changeSets(), one.rows(), all.heldNanos() + one.heldNanos(), one.freedNanos());
      }
    }
    return all;
  }

  private Applied write(
      Step step,
      WriterWindow writers,
      @Nullable PreparedMigration migration,
      @Nullable Following following,
      Observer observer) {
    if (store.hasPendingRows()) {
      writers.log().mark(); // only the application's file yields
    }
    Written written;
    try {
      written = transact(step, writers, migration, following, observer);
    } catch (WriteYieldedException e) {
      window = writers.log().rollBack() ? window : null;
      throw e;
    } catch (RuntimeException e) {
      window = null; // the transaction is rolled back: start again from what is stored
      throw e;
    }
    writers.log().committed();
    Batch batch = written.batch();
    if (mirror == null) {
      int entries = step.echoes().size() + step.entries().size();
      batch.log(store.state().position(), entries, written.heldNanos());
    }
    batch.tell(observer);
    return new Applied(batch.changeSets(), batch.rows(), written.heldNanos(), written.freedNanos());
  }

  private record Written(Batch batch, long heldNanos, long freedNanos) {}

  private Written transact(
      Step step,
      WriterWindow writers,
      @Nullable PreparedMigration migration,
      @Nullable Following following,
      Observer observer) {
    List<Plan.Entry> entries = step.entries();
    boolean keepsAside = store.hasPendingRows() && store.outlook().keepsAside();
    boolean onlyEchoes = migration == null && !keepsAside && echoes.needNoKeys(entries, writers);
    List<OwnPart> read =
        onlyEchoes && !entries.isEmpty() ? LargeApply.readOwn(entries.get(0), rules) : List.of();
    try (ApplyTransaction tx =
        migration != null ? migration.begin() : onlyEchoes ? store.beginEchoes() : store.begin()) {
      RowRules rowRules = new RowRules(tx, writers, self, store.state().file(), rules);
      LargeApply large =
          new LargeApply(
              tx,
              rowRules,
              writers,
              rules,
              new LargeApply.Context(
                  migrations, observer, part -> echoes.acceptsPart(part, writers), read));
      Batch batch = new Batch(tx, rowRules, writers, large);
      batch.echoes(step.echoes(), keepsAside);
      if (!step.allowsUnsent() && tx.hasUnsent() && !cancelIfOnlyRowids(tx)) {
        throw new UnsentCommitsException();
      }
      for (Plan.Entry entry : entries) {
        if (mirror == null) {
          batch.apply(entry);
        } else {
          begin(mirror, entry);
          batch.apply(entry);
          if (migration != null) {
            retryHeld(tx, rowRules);
          }
          mirror.end();
        }
      }
      batch.finish();
      if (following != null) {
        LaterEntries later = new LaterEntries(following, migrations, writers);
        if (!store.state().writers().mayWrite(self)) {
          later.addParts(batch, tx);
        } else if (!entries.isEmpty() && !new Plan(entries).standsAlone()) {
          later.addPendingWrites(batch, tx, observer);
        }
      }
      if (migration != null) {
        migration.finish();
      }
      tx.commit();
      long freed = tx.freedNanos();
      return new Written(batch, freed - tx.lockedNanos(), freed);
    }
  }

  /** Resent rowids are no commits: the next primary sends its own. If false, do not commit. */
  static boolean cancelIfOnlyRowids(ApplyTransaction tx) {
    return tx.cancelRowidResend() && !tx.hasUnsent();
  }

  private static void begin(FeedStore mirror, Plan.Entry entry) {
    Optional<ChangeSet> changes = newest(entry);
    mirror.begin(
        entry.index(),
        changes.map(ChangeSet::origin).orElse(NOBODY),
        changes.map(ChangeSet::capturedMillis).orElse(0L));
  }

  /** An origin proposes entries with only its own change sets. */
  private static Optional<ChangeSet> newest(Plan.Entry entry) {
    return entry.actions().stream()
        .flatMap(
            action ->
                action instanceof Plan.Action.Fire fire
                    ? Stream.of(fire.changes())
                    : action.written().stream())
        .reduce((older, newer) -> newer);
  }

  /** What the former schema refused may fit now. */
  private static void retryHeld(ApplyTransaction tx, RowRules rules) {
    List<Held> page = tx.heldBefore(Long.MAX_VALUE, HELD_PAGE);
    while (!page.isEmpty()) {
      for (Held row : page) {
        var unused = rules.retry(row);
      }
      page = tx.heldBefore(page.get(page.size() - 1).id(), HELD_PAGE);
    }
  }

  /** Notes which rows are kept aside, before a transaction that may release them. */
  void noteKeptRows() {
    echoes.look();
  }

  /** A snapshot is about to be installed. Whatever comes of it, what is stored counts. */
  void skipTo(long position) {
    echoes.look();
    migrations.installed(position);
    window = null;
  }

  RowRules rowRules(ApplyTransaction tx) {
    return new RowRules(tx, window(), self, store.state().file(), rules);
  }

  private WriterWindow window() {
    WriterWindow current = window;
    ReplicaState state = store.state();
    // The store's window begins later than this one when it has lost its writers.
    if (current == null || current.log().start() < state.windowStart()) {
      current = new WriterLog(rules, store.writers(), state).window();
      window = current;
    }
    return current;
  }
}
