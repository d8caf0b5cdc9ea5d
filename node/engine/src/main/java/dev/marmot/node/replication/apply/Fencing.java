package dev.marmot.node.replication.apply;

import dev.marmot.node.replication.order.Continuations;
import dev.marmot.sqlite.Plan;
import dev.marmot.sqlite.Plan.Action;
import dev.marmot.sqlite.ProtocolRules;
import dev.marmot.sqlite.ProtocolRules.Rule;
import dev.marmot.sqlite.RolledBack;
import dev.marmot.sqlite.Snapshot;
import dev.marmot.sqlite.StateMachine;
import dev.marmot.sqlite.WriterTerm;
import dev.marmot.sqlite.machine.ReplicaStore;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps commits that may not be sent any more from meeting the order log's rows. The node stops
 * applying, and a snapshot rolls them back (docs/internals/protocol.md#terms-of-a-primary). Belongs
 * to the applier thread; the public methods that only ask are thread-safe.
 */
public final class Fencing {
  private static final Logger log = LoggerFactory.getLogger(Fencing.class);
  private static final long NEVER = Long.MIN_VALUE;

  private final int self;
  private final StateMachine machine;
  private final Continuations continuations;
  private final ProtocolRules rules;

  /** Raised before commits are removed. */
  private final AtomicLong generation = new AtomicLong();

  private final AtomicLong rows = new AtomicLong();
  private volatile boolean due;
  private volatile boolean suspect;
  private volatile Optional<Rollback> last = Optional.empty();
  private volatile long waivedThrough = NEVER;

  /** A finished rollback. Immutable. */
  public record Rollback(RolledBack commits, long nanos) {}

  Fencing(int self, StateMachine machine, Continuations continuations, ProtocolRules rules) {
    this.continuations = continuations;
    this.self = self;
    this.machine = machine;
    this.rules = rules;
  }

  /** Whether nothing is applied until a snapshot is installed. */
  public boolean isDue() {
    return due || machine.awaitedSnapshot().isPresent();
  }

  /** The earliest position of that snapshot. */
  public OptionalLong snapshotNeeded() {
    return isDue()
        ? OptionalLong.of(
            Math.max(machine.state().position(), machine.awaitedSnapshot().orElse(-1)))
        : OptionalLong.empty();
  }

  /** Holds for as long as everything that the file shows from now on stays in it. */
  public BooleanSupplier receipt() {
    long begun = generation.get();
    boolean sound = !isDue();
    return () -> (sound && generation.get() == begun) || !rules.keep(Rule.ROLLBACK_FAILS_RECEIPTS);
  }

  /**
   * Whether this node has applied all that it can until the primary sends more, or a term begins.
   */
  public boolean awaitsPrimary() {
    return continuations.isWaiting();
  }

  /** Rows rolled back by this process. */
  public long rows() {
    return rows.get();
  }

  public Optional<Rollback> last() {
    return last;
  }

  /** The origin has found commits on a standby. Thread-safe. */
  public void suspect() {
    suspect = true;
  }

  /**
   * Whether a rollback is about to be due. Such a node must not stand for election: it would fence
   * the primary, which may be the last node that can give a snapshot.
   */
  public boolean isSuspected() {
    return suspect && waivedThrough == NEVER;
  }

  /** Call before each step; returns whether it may go on. */
  boolean allowsStep() {
    if (suspect && !isDue()) {
      if (mustBeClean(List.of()) && machine.hasUnsent()) {
        begin();
      }
      suspect = false;
    }
    return !isDue();
  }

  /** Whether entries may be applied over unsent commits. */
  boolean allowsUnsent(List<Plan.Entry> entries) {
    return entries.isEmpty() || !mustBeClean(entries);
  }

  private boolean mustBeClean(List<Plan.Entry> entries) {
    WriterTerm now = machine.state().writers();
    Optional<WriterTerm> next =
        entries.stream()
            .limit(1)
            .flatMap(entry -> entry.actions().stream())
            .filter(Action.BeginTerm.class::isInstance)
            .map(action -> ((Action.BeginTerm) action).term())
            .findAny();
    if (isWaived(next, entries)) {
      return false;
    }
    return now.mayWrite(self)
        ? next.filter(term -> !now.keepsCommits(self, term)).isPresent()
            && rules.keep(Rule.FENCED_NODE_STOPS)
        : rules.keep(Rule.STANDBY_STOPS);
  }

  /** A waiver lasts until the first term that was ordered after it. */
  private boolean isWaived(Optional<WriterTerm> next, List<Plan.Entry> entries) {
    if (waivedThrough == NEVER || next.isEmpty() || entries.get(0).index() <= waivedThrough) {
      return waivedThrough != NEVER;
    }
    waivedThrough = NEVER;
    return next.get().mayWrite(self);
  }

  /** Unsent commits were found where there must be none. */
  void begin() {
    due = true;
    generation.incrementAndGet();
    log.atWarn()
        .addKeyValue("position", machine.state().position())
        .log("this node may not send its last commits: they will be rolled back");
  }

  /** Installs a snapshot, after the rollback of the commits that it fences. */
  void install(Snapshot snapshot, boolean inDoubt) {
    boolean kept = machine.state().writers().keepsCommits(self, snapshot.state().writers());
    if (!isDue() && (kept || !rules.keep(Rule.INSTALL_ROLLS_BACK))) {
      machine.install(snapshot, inDoubt);
      return;
    }
    due = true;
    generation.incrementAndGet();
    machine.rollBackTo(snapshot, inDoubt, this::report);
  }

  private void report(RolledBack commits) {
    if (!commits.isEmpty()) {
      rows.addAndGet(commits.rows());
      last = Optional.of(new Rollback(commits, System.nanoTime()));
      log.atWarn()
          .addKeyValue("rows", commits.rows())
          .addKeyValue("schemaChanges", commits.schemaChanges())
          .addKeyValue("copy", commits.copy().map(String::valueOf).orElse("none"))
          .log("unsent commits rolled back; see marmot conflicts --reason ROLLED_BACK");
    }
  }

  void installed() {
    continuations.forget();
    due = false;
    waivedThrough = NEVER;
  }

  /**
   * The operator lets the unsent commits stay.
   *
   * @param committed newest index of the order log
   */
  public void waive(ReplicaStore file, long committed) {
    if (machine.awaitedSnapshot().isPresent()) {
      throw new IllegalStateException(
          "cannot keep the unsent commits: their rollback has begun, and needs a snapshot; start another node that has a database");
    }
    file.weakenUnsent();
    waivedThrough = committed;
    due = false;
    log.atWarn().log("unsent commits kept by the operator");
  }
}
