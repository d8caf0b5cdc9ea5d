package dev.marmot.node.replication.apply;

import dev.marmot.node.replication.order.ChangeSet;
import dev.marmot.node.replication.order.ChunkIndex;
import dev.marmot.node.replication.order.ProtocolRules;
import dev.marmot.proto.v1.Fence;
import dev.marmot.raft.OrderedLogs;
import dev.marmot.sqlite.ApplyTarget;
import dev.marmot.sqlite.ApplyTransaction;
import dev.marmot.sqlite.ApplyTransaction.Held;
import dev.marmot.sqlite.FeedStore;
import dev.marmot.sqlite.Migration;
import dev.marmot.sqlite.PreparedMigration;
import java.util.List;
import java.util.Optional;
import java.util.function.BiPredicate;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Applies the order log to a mirror, by the rules of the {@link Applier}. No application is in the
 * way there, so nothing waits, and all that happens belongs to a position
 * (docs/internals/merging.md#the-mirror). Confined to one thread; of no use after a failure.
 */
public final class MirrorApplier {
  /** No node has this id: every change set is somebody else's. */
  private static final int NOBODY = 0;

  private static final int MOST_ROWS = 5_000;
  private static final int HELD_PAGE = 100;

  private final FeedStore mirror;
  private final ApplyTarget store;
  private final ProtocolRules protocol;
  private final Planner planner;
  private final WriterWindow window;
  private final Migrations migrations;

  public MirrorApplier(
      OrderedLogs logs, ChunkIndex chunks, FeedStore mirror, ProtocolRules protocol) {
    this.protocol = protocol;
    this.mirror = mirror;
    this.store = mirror.replica();
    this.migrations = new Migrations(0, !mirror.isSeeded(), store.state().position());
    this.planner = new Planner(logs, chunks, protocol);
    this.window =
        new WriterWindow(protocol.windowKeys(), store.writers(), store.state().windowStart());
  }

  /** Applies what is next; false when there is nothing to do now. */
  public boolean step() {
    return step(Long.MAX_VALUE, (seed, position) -> true, fence -> {});
  }

  /**
   * The same with a look at the fences.
   *
   * @param last it applies no entry after this position
   * @param passesSeed whether the mirror may apply a valid seed at a position
   * @param fences is told of each fence while the mirror stands exactly there
   */
  public boolean step(long last, BiPredicate<Fence, Long> passesSeed, Consumer<Fence> fences) {
    Optional<Plan> next =
        planner
            .next(store.state(), MOST_ROWS, last)
            .filter(
                plan ->
                    fences(plan)
                        .filter(this::isValidSeed)
                        .allMatch(it -> passesSeed.test(it, plan.last().index())));
    next.ifPresent(
        plan -> {
          apply(plan);
          fences(plan).forEach(fences);
        });
    return next.isPresent();
  }

  private static Stream<Fence> fences(Plan plan) {
    return plan.actions()
        .filter(Plan.Action.Fire.class::isInstance)
        .map(it -> ((Plan.Action.Fire) it).fence());
  }

  /** A fence is alone in its plan, so the mirror stands just before it. */
  private boolean isValidSeed(Fence fence) {
    return fence.hasSeed()
        && store
            .outlook()
            .mirrorPhase()
            .filter(phase -> phase.acceptsSeed(fence.getSeed().getAfter()))
            .isPresent();
  }

  private void apply(Plan plan) {
    List<Migration> schema = migrations.of(plan, window);
    if (schema.isEmpty()) {
      try (ApplyTransaction tx = store.begin()) {
        write(tx, plan.entries(), false);
        tx.commit();
      }
    }
    for (int i = 0; i < schema.size(); i++) {
      long millis = newest(plan.last()).orElseThrow().capturedMillis();
      try (PreparedMigration migration = mirror.prepare(schema.get(i), millis);
          ApplyTransaction tx = migration.begin()) {
        write(tx, i == schema.size() - 1 ? plan.entries() : List.of(), true);
        migration.finish();
        tx.commit();
      }
    }
  }

  private void write(ApplyTransaction tx, List<Plan.Entry> entries, boolean migrated) {
    RowRules rules = new RowRules(tx, window, NOBODY, store.state().file(), protocol);
    Batch batch =
        new Batch(
            tx,
            rules,
            window,
            new LargeApply(
                migrations, new Applier.Observer() {}, part -> false, List.of(), protocol));
    for (Plan.Entry entry : entries) {
      Optional<ChangeSet> changes = newest(entry);
      mirror.begin(
          entry.index(),
          changes.map(ChangeSet::origin).orElse(NOBODY),
          changes.map(ChangeSet::capturedMillis).orElse(0L));

      batch.apply(entry);
      if (migrated) {
        retryHeld(tx, rules);
      }

      mirror.end();
    }
    batch.finish();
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
}
