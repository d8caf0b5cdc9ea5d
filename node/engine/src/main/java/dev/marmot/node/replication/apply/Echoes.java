package dev.marmot.node.replication.apply;

import dev.marmot.sqlite.ChangeSet;
import dev.marmot.sqlite.KeyHashMap;
import dev.marmot.sqlite.Plan;
import dev.marmot.sqlite.Plan.Action;
import dev.marmot.sqlite.ReplicaState;
import dev.marmot.sqlite.ReplicaState.LastApplied;
import dev.marmot.sqlite.StateMachine;
import dev.marmot.sqlite.StateMachine.Unwritten;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Change sets of this node that have come back through the order log, and entries without effect:
 * they change no row here, so what they say waits in memory until something else is written, or
 * until the application is quiet. A transaction for each of them would be in the way of an
 * application that reads first and writes later (docs/internals/protocol.md#echoes). Confined to
 * the applier thread, {@link #state} excepted, which is thread-safe.
 */
final class Echoes {
  /** So many are written in about a millisecond. */
  private static final int MOST_IN_TRANSACTION = 500;

  private static final int MOST_ENTRIES = 20_000;
  private static final int MOST_ROWS = 20_000;

  private final int self;
  private final int mostInTransaction;
  private final StateMachine machine;
  private final Deque<Plan.Entry> waiting = new ArrayDeque<>();
  private KeyHashMap<Boolean> keys = new KeyHashMap<>();
  private int rows;
  private long sinceNanos;
  private volatile @Nullable ReplicaState ahead;

  /**
   * @param maxRows rows after which a transaction takes no further entry
   */
  Echoes(int self, StateMachine machine, int maxRows) {
    this.self = self;
    this.mostInTransaction = Math.min(maxRows, MOST_IN_TRANSACTION);
    this.machine = machine;
  }

  /** What is decided: the state of the file once everything that waits is written. */
  ReplicaState state() {
    ReplicaState decided = ahead; // read first: what is written is in the file's state before
    ReplicaState written = machine.state();
    return decided != null && decided.position() > written.position() ? decided : written;
  }

  Unwritten unwritten() {
    return new Unwritten(isEmpty() ? -1 : state().position(), rows, key -> keys.get(key) != null);
  }

  boolean isEmpty() {
    return waiting.isEmpty();
  }

  /** Whether some must be written before the plan can wait, too. */
  boolean isFullFor(Plan plan) {
    return !isEmpty()
        && (waiting.size() + plan.entries().size() > MOST_ENTRIES
            || rows + plan.rows() > MOST_ROWS);
  }

  /** Keeps an accepted plan for later. */
  void add(Plan plan) {
    if (isEmpty()) {
      sinceNanos = System.nanoTime();
    }
    ReplicaState now = state();
    Map<Integer, LastApplied> last = new HashMap<>(now.last());
    for (Plan.Entry entry : plan.entries()) {
      List<Action> actions = new ArrayList<>();
      for (Action action : entry.actions()) {
        ChangeSet changes = ((Action.Apply) action).changes().keysOnly();
        changes.rows().forEach(row -> keys.put(row.keyHash(), true));
        last.put(self, changes.applied());
        actions.add(new Action.Apply(changes));
      }
      waiting.add(new Plan.Entry(entry.index(), entry.term(), actions));
    }
    rows += plan.rows();
    ahead =
        new ReplicaState(
            plan.last().term(),
            plan.last().index(),
            now.file(),
            now.schemaVersion(),
            last,
            now.minEpoch(),
            now.windowStart(),
            now.writers());
  }

  /** For how long the oldest of them has waited. */
  Duration age() {
    return isEmpty() ? Duration.ZERO : Duration.ofNanos(System.nanoTime() - sinceNanos);
  }

  /** The oldest of them, as many as one transaction should have. */
  List<Plan.Entry> next() {
    return waiting.stream().limit(mostInTransaction).toList();
  }

  /** Whether one transaction is enough for all of them. */
  boolean areFew() {
    return waiting.size() <= mostInTransaction;
  }

  /** A transaction is over; a failure may have come after its commit. */
  void tried() {
    long written = machine.state().position();
    while (!isEmpty() && waiting.getFirst().index() <= written) {
      rows -= waiting.removeFirst().rows();
    }
    if (isEmpty()) {
      keys = new KeyHashMap<>();
      ahead = null;
    }
  }
}
