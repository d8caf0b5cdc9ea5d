package dev.marmot.node.replication.order;

import dev.marmot.proto.v1.OrderItem;
import dev.marmot.proto.v1.OrderLogEntry;
import dev.marmot.proto.v1.Record;
import dev.marmot.raft.LogId;
import dev.marmot.raft.OrderedLogs;
import dev.marmot.sqlite.ChangeSetId;
import dev.marmot.sqlite.ReplicaState;
import dev.marmot.sqlite.ReplicaState.LastApplied;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Looks ahead in the order log for the last part of a transaction that travels in several change
 * sets (docs/internals/protocol.md#terms-of-a-primary). The answer is a function of the log alone.
 * Confined to the thread of its planner; {@link #isWaiting} is thread-safe.
 */
public final class Continuations {
  private final OrderedLogs logs;
  private final ChunkIndex chunks;
  private @Nullable Search search;
  private volatile boolean waiting;

  /** What becomes of a part. */
  public enum Fate {
    /** The last part is accepted, so this one is, too. */
    WHOLE,
    /** The epoch ends first. */
    CUT_OFF,
    /** The last part, or a chunk of any part, is not here yet. */
    UNDECIDED
  }

  /** Is kept, so that each entry is read once. */
  private static final class Search {
    private final ChangeSetId first;
    private final long from;
    private final OrderState order;
    private final Deque<Record> incomplete = new ArrayDeque<>();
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
      accepted.ifPresent(
          id ->
              incomplete.add(
                  Record.newBuilder()
                      .setId(id.toWire())
                      .setChunks(item.getRecord().getChunks())
                      .build()));
      if (order.judge(first) == Verdict.DEAD) {
        fate = Fate.CUT_OFF;
      } else if (accepted.isPresent() && !item.getRecord().getContinued()) {
        lastNumber = accepted.get().number();
        fate = Fate.WHOLE;
      }
    }
  }

  public Continuations(OrderedLogs logs, ChunkIndex chunks) {
    this.chunks = chunks;
    this.logs = logs;
  }

  /**
   * Finds out what becomes of a part.
   *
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
    while (!now.incomplete.isEmpty() && isHere(now.incomplete.getFirst())) {
      now.incomplete.removeFirst();
    }
    return now.fate == Fate.WHOLE && !now.incomplete.isEmpty() ? Fate.UNDECIDED : now.fate;
  }

  private boolean isHere(Record part) {
    ChangeSetId id = ChangeSetId.of(part.getId());
    return IntStream.range(0, part.getChunks()).allMatch(i -> chunks.has(id, i));
  }

  /** Whether a state has some parts of the transaction that was found whole last, but not all. */
  public boolean isBetweenParts(Supplier<ReplicaState> state) {
    Search now = search;
    if (now == null || now.fate != Fate.WHOLE) {
      return false;
    }
    LastApplied last = state.get().lastOf(now.first.origin());
    return last.epoch() == now.first.epoch()
        && last.number() >= now.first.number()
        && last.number() < now.lastNumber;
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
