package dev.marmot.sqlite;

import dev.marmot.proto.v1.Fence;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongPredicate;
import java.util.function.Supplier;

/**
 * What the order log replicates. It captures local writes, applies ordered change sets, makes
 * snapshots and installs them. The protocol decides which change sets count, and in which order;
 * only the state machine knows what a row does (docs/internals/protocol.md#apply).
 *
 * <p>Rows and {@link ReplicaState} change together or not at all. Methods belong to the applier
 * thread unless they say otherwise.
 */
public interface StateMachine {
  /** The committed bookkeeping. Thread-safe. */
  ReplicaState state();

  /** The local writes. They stay pending until their own change set is applied. */
  ChangeSource source();

  /** Finds out what a plan needs, without a lock. Every plan is inspected before it is applied. */
  Needs inspect(Plan plan, Unwritten before);

  /**
   * Applies entries in one transaction.
   *
   * @throws UnsentCommitsException if the step allows none and there are some; nothing is applied
   */
  Applied apply(Step step, Following following, Observer observer);

  /** Tries rejected rows again, in one transaction; empty if that is not due. */
  Optional<Applied> retryHeld(Observer observer);

  /** Copies the state without its pending rows. Takes as long as that takes. Any thread. */
  Copy snapshot();

  /**
   * Takes over a snapshot. Pending rows stay, unless the snapshot covers their change sets.
   *
   * @param inDoubt whether the rows here may not be those of their position
   */
  void install(Snapshot snapshot, boolean inDoubt);

  /** Whether a standby has commits that are not in the order log. Takes the write lock. */
  boolean hasUnsent();

  /**
   * Removes the unsent commits, and then installs the snapshot.
   *
   * @param removed is told of them before the installation
   */
  void rollBackTo(Snapshot snapshot, boolean inDoubt, Consumer<RolledBack> removed);

  /**
   * The earliest position of the snapshot that an unfinished rollback needs, also across restarts.
   * Thread-safe.
   */
  OptionalLong awaitedSnapshot();

  /**
   * This node's own change sets that are decided and wait in memory.
   *
   * @param position of the last one; -1 if there is none
   * @param hasKey whether one of their rows has this key hash
   */
  record Unwritten(long position, int rows, LongPredicate hasKey) {}

  /**
   * What a plan needs.
   *
   * @param write false if it changes no row here, so that it may wait in memory
   * @param decision whether the mirror must apply it first
   */
  record Needs(boolean write, boolean decision, List<Migration> migrations) {}

  /**
   * The entries of one transaction.
   *
   * @param echoes the entries that have waited in memory; they come first
   * @param migrations those of the entries
   * @param allowsUnsent false if the entries must not meet commits that are not ordered
   */
  record Step(
      List<Plan.Entry> echoes,
      List<Plan.Entry> entries,
      List<Migration> migrations,
      boolean allowsUnsent) {}

  /**
   * What a step has done.
   *
   * @param heldNanos for how long it held the write lock
   * @param freedNanos {@link System#nanoTime} of when it gave the lock back
   */
  record Applied(int changeSets, int rows, long heldNanos, long freedNanos) {}

  /** The order log behind a step, for a transaction that cannot end yet. */
  interface Following {
    /** The entry after a state; empty if it is not here, or needs a transaction of its own. */
    Optional<Plan> next(ReplicaState state);

    /** Whether a state has some parts of a primary's transaction, but not all. */
    boolean isBetweenParts(Supplier<ReplicaState> state);

    /** How many committed entries follow a state. */
    long lag(ReplicaState state);
  }

  /** Paces the transactions, and sees on the applier thread what they did. */
  interface Observer {
    /** A transaction is about to begin: whoever knows a better moment returns then. */
    default void writing() {}

    /**
     * The file still defers a row of this position, at the end of a transaction. That keeps the
     * write lock for as long as the result is true, so that the pending writes are ordered.
     */
    default BooleanSupplier patienceFor(long position) {
      return () -> false;
    }

    /** A change set is applied; what is told of its rows is where they belong. */
    default void applied(Placed placed) {}

    /** The same for a part of a large transaction, which is not committed yet. */
    default void appliedPart(Placed placed, int done, int parts) {
      applied(placed);
    }

    /** A fence was passed; nothing behind it is applied yet. */
    default void fired(Fence fence, long position) {}
  }

  /**
   * A copy on its way to a snapshot. Further entries bring back the rows that were pending.
   * Confined to the thread that made it.
   */
  interface Copy extends AutoCloseable {
    ReplicaState state();

    /** The key hashes of the rows that it still lacks; a view. */
    Set<Long> missing();

    /**
     * Applies the next entries, if there are any.
     *
     * @throws IllegalStateException if the copy cannot be completed any more
     */
    boolean advance(Supplier<Optional<Plan>> next);

    /** Completes the copy. Call it once. */
    Snapshot seal();

    /** Gives the copy up, unless it is sealed. */
    @Override
    void close();
  }

  /** Ends a step that has met unsent commits. */
  final class UnsentCommitsException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    public UnsentCommitsException() {
      super("unsent commits must be rolled back", null, false, false);
    }
  }
}
