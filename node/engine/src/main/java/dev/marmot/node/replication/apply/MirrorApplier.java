package dev.marmot.node.replication.apply;

import dev.marmot.node.replication.order.ChunkIndex;
import dev.marmot.proto.v1.Fence;
import dev.marmot.raft.OrderedLogs;
import dev.marmot.sqlite.Plan;
import dev.marmot.sqlite.ProtocolRules;
import dev.marmot.sqlite.apply.ApplyTarget;
import dev.marmot.sqlite.apply.FeedStore;
import dev.marmot.sqlite.machine.PlanWriter;
import java.util.Optional;
import java.util.function.BiPredicate;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Applies the order log to a mirror, by the same {@link PlanWriter} as the file. No application is
 * in the way there, so nothing waits, and all that happens belongs to a position
 * (docs/internals/merging.md#the-mirror). Confined to one thread; of no use after a failure.
 */
public final class MirrorApplier {
  private static final int MOST_ROWS = 5_000;

  private final ApplyTarget store;
  private final Planner planner;
  private final PlanWriter writer;

  public MirrorApplier(
      OrderedLogs logs, ChunkIndex chunks, FeedStore mirror, ProtocolRules protocol) {
    this.store = mirror.replica();
    this.planner = new Planner(logs, chunks, protocol);
    this.writer = new PlanWriter(mirror, protocol);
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
          writer.apply(plan);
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
}
