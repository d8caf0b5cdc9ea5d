package dev.marmot.node.simulation;

import dev.marmot.sqlite.ChangeSet;
import dev.marmot.sqlite.ChangeSource;
import dev.marmot.sqlite.Plan;
import dev.marmot.sqlite.Plan.Action;
import dev.marmot.sqlite.ProtocolRules;
import dev.marmot.sqlite.ProtocolRules.Rule;
import dev.marmot.sqlite.ReplicaState;
import dev.marmot.sqlite.ReplicaState.LastApplied;
import dev.marmot.sqlite.RolledBack;
import dev.marmot.sqlite.Snapshot;
import dev.marmot.sqlite.StateMachine;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * A state machine in memory, for one life of a node's process. The write that is ordered last wins.
 * It has no schema, no constraints and no primary. Confined to the simulation's thread.
 */
final class MemoryMachine implements StateMachine {
  private final int self;
  private final MemoryDisk disk;
  private final Hazard hazard;
  private final World world;
  private final MemorySource source;
  private boolean writing;

  MemoryMachine(int self, MemoryDisk disk, Hazard hazard, World world) {
    this.self = self;
    this.disk = disk;
    this.hazard = hazard;
    this.world = world;
    this.source =
        new MemorySource(
            disk, hazard, (changes, file) -> world.captures().captured(self, changes, file));
  }

  /** Whether a transaction holds the write lock. */
  boolean isWriting() {
    return writing;
  }

  @Override
  public ReplicaState state() {
    return source.state();
  }

  @Override
  public ChangeSource source() {
    return source;
  }

  /** An own change set changes nothing where its keys are still pending. */
  @Override
  public Needs inspect(Plan plan, Unwritten before) {
    hazard.switchThreads();
    MemoryFile file = disk.current();
    Set<Integer> pending = file.pending();
    boolean echo =
        plan.actions()
            .allMatch(
                action ->
                    action instanceof Action.Apply apply
                        && apply.changes().file() == file.file
                        && apply.changes().rows().stream()
                            .allMatch(row -> pending.contains(OpaqueRows.key(row))));
    return new Needs(!echo, false, List.of());
  }

  @Override
  public Applied apply(Step step, Following following, Observer observer) {
    List<Plan.Entry> all = Stream.concat(step.echoes().stream(), step.entries().stream()).toList();
    transact(
        next -> {
          step.echoes().forEach(next::echo);
          for (Plan.Entry entry : step.entries()) {
            hazard.pass();
            next.apply(entry);
          }
        },
        (before, after) -> world.checker().applied(self, before, after, all));
    List<ChangeSet> written =
        new Plan(all).actions().flatMap(action -> action.written().stream()).toList();
    return new Applied(written.size(), new Plan(all).rows(), 0, 0);
  }

  /** A failure can strike before the commit, and after it. */
  private void transact(Consumer<MemoryFile> work, BiConsumer<MemoryFile, MemoryFile> committed) {
    hazard.pass();
    writing = true;
    try {
      MemoryFile before = disk.current();
      MemoryFile next = before.copy();
      work.accept(next);
      hazard.pass();
      disk.commit(next, List.of());
      committed.accept(before, next);
      hazard.pass();
    } finally {
      writing = false;
    }
  }

  @Override
  public Optional<Applied> retryHeld(Observer observer) {
    return Optional.empty(); // every row fits
  }

  @Override
  public Copy snapshot() {
    hazard.pass();
    return new MemoryCopy(disk.current(), hazard, world.has(Sabotage.DONOR_SENDS_PENDING));
  }

  @Override
  public void install(Snapshot snapshot, boolean inDoubt) {
    MemoryFile theirs = MemorySnapshot.of(snapshot);
    ProtocolRules rules = world.setup().rules();
    transact(
        next -> {
          if (rules.keep(Rule.INSTALL_WITH_BOOKKEEPING)) {
            next.last.putAll(theirs.last);
            next.minEpoch.putAll(theirs.minEpoch);
          }
          LastApplied own = theirs.state().lastOf(self);
          if (own.file() == next.file && rules.keep(Rule.INSTALL_TRIMS_CHANGE_LOG)) {
            next.trimChangeLog(own.maxSeq());
          }
          Set<Integer> pending = next.pending();
          IntStream.range(0, OpaqueRows.KEYS)
              .filter(key -> !pending.contains(key))
              .forEach(
                  key -> OpaqueRows.write(next.rows, OpaqueRows.image(key, theirs.rows.get(key))));
          next.term = theirs.term;
          next.position = theirs.position;
        },
        (before, after) -> world.checker().installed(self, before, after));
  }

  @Override
  public boolean hasUnsent() {
    return !disk.current().pending().isEmpty();
  }

  @Override
  public void rollBackTo(Snapshot snapshot, boolean inDoubt, Consumer<RolledBack> removed) {
    throw new Violation("n%d rolls back in a cluster without a primary".formatted(self));
  }

  @Override
  public OptionalLong awaitedSnapshot() {
    return OptionalLong.empty();
  }
}
