package dev.marmot.node.replication.order;

import dev.marmot.proto.v1.OrderItem;
import dev.marmot.proto.v1.OrderLogEntry;
import dev.marmot.raft.LogId;
import dev.marmot.raft.OrderedLogs;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Looks ahead in the order log for the last part of a transaction that travels in several change
 * sets (docs/internals/protocol.md#terms-of-a-primary). The answer is a function of the log alone.
 * Confined to the thread of its planner; {@link #isWaiting} is thread-safe.
 */
public final class Continuations {
  private final OrderedLogs logs;
  private @Nullable Search search;
  private volatile boolean waiting;

  /** What becomes of a part. */
  public enum Fate {
    /** The last part is accepted, so this one is, too. */
    WHOLE,
    /** The epoch ends first. */
    CUT_OFF,
    UNDECIDED
  }

  /** Is kept, so that each entry is read once. */
  private static final class Search {
    private final ChangeSetId first;
    private final long from;
    private final OrderState order;
    private long index;
    private long lastNumber;
    private Fate fate = Fate.UNDECIDED;

    private Search(ChangeSetId first, long from, OrderState order) {
      this.first = first;
      this.from = from;
      this.index = from;
      this.order = order;
    }

    private boolean answers(ChangeSetId id, long at) {
      return fate == Fate.WHOLE
          ? id.origin() == first.origin()
              && id.epoch() == first.epoch()
              && at >= from
              && id.number() < lastNumber
          : id.equals(first) && at == from;
    }

    private void take(OrderItem item) {
      if (fate != Fate.UNDECIDED) {
        return;
      }
      Optional<ChangeSetId> accepted = order.take(item).filter(id -> id.origin() == first.origin());
      if (order.judge(first) == Verdict.DEAD) {
        fate = Fate.CUT_OFF;
      } else if (accepted.isPresent() && !item.getRecord().getContinued()) {
        lastNumber = accepted.get().number();
        fate = Fate.WHOLE;
      }
    }
  }

  public Continuations(OrderedLogs logs) {
    this.logs = logs;
  }

  /**
   * @param index of the entry that holds the part
   * @param order before the part, which it would accept; is not changed
   */
  public Fate of(ChangeSetId part, long index, OrderState order) {
    Search now = search;
    if (now == null || !now.answers(part, index)) {
      now = new Search(part, index, order.copy());
      search = now;
    }
    // The part's own entry is read, too: what stands before the part is decided, and has no effect.
    while (now.fate == Fate.UNDECIDED && now.index <= logs.committed(LogId.ORDER)) {
      OrderedLogs.Read read = logs.read(LogId.ORDER, now.index);
      if (read instanceof OrderedLogs.Unavailable) {
        break;
      } else if (read instanceof OrderedLogs.Entry found) {
        EntryParser.orderLogEntry(now.index, found.bytes())
            .map(OrderLogEntry::getItemsList)
            .orElse(List.of())
            .forEach(now::take);
      }
      now.index++;
    }
    waiting = now.fate == Fate.UNDECIDED;
    return now.fate;
  }

  /** Call when a snapshot has passed the part that was asked for last. */
  public void forget() {
    search = null;
    waiting = false;
  }

  /** Whether nothing more can be applied until the last part comes, or a new term. */
  public boolean isWaiting() {
    return waiting;
  }
}
