package dev.marmot.node.replication.order;

import dev.marmot.proto.v1.Epoch;
import dev.marmot.proto.v1.NewTerm;
import dev.marmot.proto.v1.OrderItem;
import dev.marmot.sqlite.ChangeSetId;
import dev.marmot.sqlite.EpochNumber;
import dev.marmot.sqlite.LogRow;
import dev.marmot.sqlite.ProtocolRules;
import dev.marmot.sqlite.ProtocolRules.Rule;
import dev.marmot.sqlite.ReplicaState;
import dev.marmot.sqlite.ReplicaState.LastApplied;
import dev.marmot.sqlite.WriterTerm;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/**
 * What the order log has decided up to some entry: the newest change set and the lowest live epoch
 * of each origin. A mutable copy that runs ahead of the committed state while entries are planned;
 * confined to the applier thread.
 */
public final class OrderState {
  private final Map<Integer, LastApplied> last;
  private final Map<Integer, Long> minEpoch;
  private final ProtocolRules rules;
  private WriterTerm writers;

  public OrderState(ReplicaState committed, ProtocolRules rules) {
    last = new HashMap<>(committed.last());
    minEpoch = new HashMap<>(committed.minEpoch());
    this.rules = rules;
    writers = committed.writers();
  }

  private OrderState(OrderState other) {
    last = new HashMap<>(other.last);
    minEpoch = new HashMap<>(other.minEpoch);
    rules = other.rules;
    writers = other.writers;
  }

  OrderState copy() {
    return new OrderState(this);
  }

  /** Decides an item, whatever its chunks; returns its change set if that is accepted. */
  Optional<ChangeSetId> take(OrderItem item) {
    if (item.hasTerm()) {
      var unused = beginTerm(item.getTerm());
    } else if (item.hasEpoch()) {
      Epoch epoch = item.getEpoch();
      var unused =
          openEpoch(
              epoch.getOrigin(), epoch.getRemoved() ? ReplicaState.REMOVED : epoch.getEpoch());
    } else {
      ChangeSetId id = ChangeSetId.of(item.getRecord().getId());
      if (judge(id) == Verdict.ACCEPTED) {
        accept(id, item.getRecord().getMaxSeq(), item.getRecord().getFile());
        return Optional.of(id);
      }
    }
    return Optional.empty();
  }

  /** Acceptance: a function of the order log alone. */
  public Verdict judge(ChangeSetId id) {
    if (minEpoch(id.origin()) == 0 && rules.keep(Rule.RECORDS_OF_MEMBERS)) {
      return Verdict.NOBODY;
    }
    if (id.epoch() < minEpoch(id.origin()) && rules.keep(Rule.OLD_EPOCHS_ARE_DEAD)) {
      return Verdict.DEAD;
    }
    LastApplied applied = last(id.origin());
    if (covers(applied, id)) {
      return rules.keep(Rule.EACH_ONCE) ? Verdict.DUPLICATE : Verdict.ACCEPTED;
    }
    long previous = applied.epoch() == id.epoch() ? applied.number() : 0;
    boolean follows = id.number() == previous + 1 || !rules.keep(Rule.NO_GAPS);
    return follows ? Verdict.ACCEPTED : Verdict.GAP;
  }

  /** What judging needs of it; the newest row of the log is none of that. */
  public void accept(ChangeSetId id, long maxSeq, long file) {
    last.put(id.origin(), new LastApplied(id.epoch(), id.number(), maxSeq, LogRow.NONE, file));
  }

  /** Returns the origin's lowest live epoch after an Epoch item. */
  public long openEpoch(int origin, long epoch) {
    return minEpoch.merge(origin, epoch, Math::max);
  }

  /**
   * Begins a term, unless another one came first.
   *
   * @return the new lowest live epoch of each node whose epoch it ends; empty if it has no effect
   */
  public Optional<Map<Integer, Long>> beginTerm(NewTerm item) {
    if (item.getNumber() != writers.number() + 1 && rules.keep(Rule.TERMS_FOLLOW)) {
      return Optional.empty();
    }
    WriterTerm next =
        new WriterTerm(item.getNumber(), item.getPrimary(), item.getStandbyWrites(), Map.of());
    Map<Integer, Long> fenced = new HashMap<>(writers.fenced());
    Map<Integer, Long> ended = new HashMap<>();
    minEpoch.forEach(
        (node, epoch) -> {
          boolean deposed =
              node == writers.primary() && next.hasPrimary() && node != next.primary();
          boolean fences = deposed || (writers.mayWrite(node) && !next.mayWrite(node));
          if (fences) {
            fenced.put(node, next.number());
          }
          // A primary that stays may have left parts of a transaction undecided.
          if ((fences || node == writers.primary())
              && epoch != ReplicaState.REMOVED
              && rules.keep(Rule.TERM_ENDS_EPOCHS)) {
            ended.put(node, EpochNumber.ending(epoch));
          }
        });
    minEpoch.putAll(ended);
    writers = new WriterTerm(next.number(), next.primary(), next.standbyWrites(), fenced);
    return Optional.of(ended);
  }

  public WriterTerm writers() {
    return writers;
  }

  LastApplied last(int origin) {
    return last.getOrDefault(origin, LastApplied.NONE);
  }

  private long minEpoch(int origin) {
    return minEpoch.getOrDefault(origin, 0L);
  }

  /** Whether a change set is consumed or dead: its chunks are of no more use. */
  static boolean settled(ReplicaState state, ChangeSetId id) {
    return id.epoch() < state.minEpochOf(id.origin()) || covers(state.lastOf(id.origin()), id);
  }

  /** Whether this or a later change set of the origin is applied. */
  public static boolean covers(LastApplied applied, ChangeSetId id) {
    return id.epoch() < applied.epoch()
        || (id.epoch() == applied.epoch() && id.number() <= applied.number());
  }
}
