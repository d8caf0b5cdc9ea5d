package dev.marmot.node.replication.apply;

import dev.marmot.node.replication.apply.Plan.Action;
import dev.marmot.node.replication.order.ChangeSet;
import dev.marmot.node.replication.order.ProtocolRules;
import dev.marmot.node.replication.order.ProtocolRules.Rule;
import dev.marmot.sqlite.ApplyTarget;
import dev.marmot.sqlite.KeyHashMap;
import dev.marmot.sqlite.Outlook;
import dev.marmot.sqlite.ReplicaState;
import dev.marmot.sqlite.ReplicaState.LastApplied;
import dev.marmot.sqlite.RowImage;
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
  private final ApplyTarget store;
  private final Outlook outlook;
  private final ProtocolRules rules;
  private final Deque<Plan.Entry> waiting = new ArrayDeque<>();
  private KeyHashMap<Boolean> keys = new KeyHashMap<>();
  private int rows;
  private long sinceNanos;
  private long keptUntil;
  private long schemaSince;
  private volatile @Nullable ReplicaState ahead;

  /**
   * @param maxRows rows after which a transaction takes no further entry
   */
  Echoes(int self, ApplyTarget store, int maxRows, ProtocolRules rules) {
    this.self = self;
    this.mostInTransaction = Math.min(maxRows, MOST_IN_TRANSACTION);
    this.store = store;
    this.outlook = store.outlook();
    this.rules = rules;
    this.keptUntil = store.state().position(); // who knows what was before this start
    this.schemaSince = keptUntil;
  }

  /** Call before each transaction: what is parked or hidden now may not be any more after it. */
  void look() {
    if (outlook.keepsAside()) {
      keptUntil = store.state().position();
    }
  }

  /** A change of the schema at this position may have taken rows, or values, from the file. */
  void schemaChanged(long position) {
    schemaSince = position;
  }

  /** What is decided: the state of the file once everything that waits is written. */
  ReplicaState state() {
    ReplicaState decided = ahead; // read first: what is written is in the file's state before
    ReplicaState written = store.state();
    return decided != null && decided.position() > written.position() ? decided : written;
  }

  /**
   * Whether a plan changes no row, so that it may wait.
   *
   * @param window at the file's position
   */
  boolean accepts(Plan plan, WriterWindow window) {
    return store.hasPendingRows()
        && plan.actions().allMatch(action -> isEcho(action, window, rows + plan.rows()));
  }

  private boolean isEcho(Action action, WriterWindow window, int unwritten) {
    return action instanceof Action.Apply apply
        && isOwn(apply.changes())
        && (!(changesRows(apply.changes(), window)
                || changesPhase(apply.changes(), window)
                || movesRows(apply.changes(), window, unwritten))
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
        && !outlook.keepsAside()
        && !outlook.remembersMoves(self)
        && !changesRows(part, window);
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
  private boolean changesRows(ChangeSet changes, WriterWindow window) {
    boolean others = changes.base() <= keptUntil || window.hasUnseen(changes);
    if ((outlook.keepsAside() && changes.hasEdits())
        || (outlook.mirrorPhase().isPresent() && DecidedRows.isContended(changes, window))) {
      return true; // the ordered row under one of its keys may not be the one that it sent
    }
    return changes.rows().stream()
        .anyMatch(
            row ->
                row.over()
                    || (window.isUnseen(changes, row, rules) && keys.get(row.keyHash()) == null)
                    || (others && outlook.hasUniqueIndexes(row.table())));
  }

  private boolean changesPhase(ChangeSet changes, WriterWindow window) {
    return outlook
        .mirrorPhase()
        .filter(it -> !it.isDecided() || Phases.endsMerging(it, changes, window))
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
    return (outlook.remembersMoves(self) && !changes.rows().isEmpty())
        || ((outlook.mirrorPhase().isPresent()
                || changes.rows().stream().anyMatch(RowImage::movable))
            && !window.keepsBehind(changes.base(), unwritten));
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
    long written = store.state().position();
    while (!isEmpty() && waiting.getFirst().index() <= written) {
      rows -= waiting.removeFirst().rows();
    }
    if (isEmpty()) {
      keys = new KeyHashMap<>();
      ahead = null;
    }
  }
}
