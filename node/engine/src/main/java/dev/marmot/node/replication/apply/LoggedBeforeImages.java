package dev.marmot.node.replication.apply;

import dev.marmot.node.replication.order.ChunkIndex;
import dev.marmot.raft.OrderedLogs;
import dev.marmot.sqlite.ChangeSet;
import dev.marmot.sqlite.Edit;
import dev.marmot.sqlite.KnownRows;
import dev.marmot.sqlite.Plan;
import dev.marmot.sqlite.ProtocolRules;
import dev.marmot.sqlite.ReplicaState;
import dev.marmot.sqlite.ReplicaState.LastApplied;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.RowPatches;
import dev.marmot.sqlite.WriterTerm;
import dev.marmot.sqlite.capture.patch.MirrorLink;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The ordered rows that a node without a mirror can tell from the next entries of the order log. A
 * patch whose origin had applied all that this file has tells the row which it changes
 * (docs/internals/merging.md#before-images). Thread-safe.
 */
public final class LoggedBeforeImages implements KnownRows {
  private static final int MAX_ROWS = 20_000;

  private final Planner planner;
  private final Supplier<ReplicaState> file;

  /** By key hash, its first write in those entries; empty unless that tells the row. */
  private final Map<Long, Optional<RowImage>> rows = new HashMap<>();

  /** No row is applied without a mirror, so the file has had its rows since this position. */
  private long since;

  /** The first entry with rows. Only a snapshot takes the file there. */
  private long until = Long.MAX_VALUE;

  /** Where the entries end that have been read; null before the first one. */
  private @Nullable ReplicaState read;

  public LoggedBeforeImages(
      OrderedLogs logs, ChunkIndex chunks, ProtocolRules rules, Supplier<ReplicaState> file) {

    this.planner = new Planner(logs, chunks, rules);
    this.file = file;
    this.since = file.get().position();
  }

  /** The file may have got other rows, and has no mirror from now on. */
  public synchronized void restart() {
    since = file.get().position();
    until = Long.MAX_VALUE;
    rows.clear();
    read = null;
  }

  /** The row at the file's position; null if it is not known. */
  public synchronized @Nullable RowImage find(long keyHash) {
    ReplicaState state = file.get();
    if (state.position() >= until) {
      return null;
    }
    ReplicaState from = read == null || read.position() < state.position() ? state : read;
    while (!rows.containsKey(keyHash) && rows.size() < MAX_ROWS) {
      Optional<Plan> plan = planner.next(from, MAX_ROWS).filter(LoggedBeforeImages::showsItsRows);
      if (plan.isEmpty()) {
        break;
      }
      plan.get().entries().forEach(this::read);
      from = after(from, plan.get());
      read = from;
    }
    return rows.getOrDefault(keyHash, Optional.empty()).orElse(null);
  }

  @Override
  public List<RowImage> find(List<RowImage> keys) {
    return keys.stream().flatMap(key -> Stream.ofNullable(find(key.keyHash()))).toList();
  }

  private Optional<Plan> next(ReplicaState from) {
    return planner.next(from, MAX_ROWS).filter(LoggedBeforeImages::showsItsRows);
  }

  /** Gives the outbox this file's change sets that are committed and not applied. */
  public synchronized void fillOutbox(MirrorLink link) {
    ReplicaState from = file.get();
    long sent = from.newestOwnSeq();
    for (Optional<Plan> plan = next(from); plan.isPresent(); plan = next(from)) {
      for (ChangeSet changes : plan.get().actions().flatMap(it -> it.written().stream()).toList()) {
        if (changes.file() == from.file() && changes.maxSeq() > sent) {
          link.ordered(sent, changes.maxSeq(), changes.base(), changes.rows());
          sent = changes.maxSeq();
        }
      }
      from = after(from, plan.get());
    }
  }

  /** The reading ends before a large transaction, which may write any key. */
  private static boolean showsItsRows(Plan plan) {
    return plan.actions().noneMatch(Plan.Action.ApplyParts.class::isInstance);
  }

  /** What the planner needs to judge the entries after a plan. */
  private static ReplicaState after(ReplicaState before, Plan plan) {
    Map<Integer, LastApplied> last = new HashMap<>(before.last());
    Map<Integer, Long> epochs = new HashMap<>(before.minEpoch());
    WriterTerm writers = before.writers();
    for (Plan.Action action : plan.actions().toList()) {
      if (action instanceof Plan.Action.OpenEpoch open) {
        epochs.put(open.origin(), open.epoch());
      } else if (action instanceof Plan.Action.BeginTerm begin) {
        writers = begin.term();
      } else if (action instanceof Plan.Action.Fire fire) {
        last.put(fire.changes().origin(), fire.changes().applied());
      }
      action.written().ifPresent(changes -> last.put(changes.origin(), changes.applied()));
    }
    return new ReplicaState(
        plan.last().term(),
        plan.last().index(),
        before.file(),
        before.schemaVersion(),
        last,
        epochs,
        before.windowStart(),
        writers);
  }

  private void read(Plan.Entry entry) {
    until = entry.rows() > 0 ? Math.min(until, entry.index()) : until;
    entry.actions().stream()
        .flatMap(action -> action.written().stream())
        .forEach(changes -> changes.rows().forEach(row -> note(changes, row)));
  }

  private void note(ChangeSet changes, RowImage row) {
    boolean tells =
        row.edit().hasBeforeImage()
            && row.edit().kind() != Edit.Kind.UPSERT
            && !row.tombstone()
            && !row.over()
            && changes.shownOrOthers(row.keyHash()) >= since;
    rows.putIfAbsent(row.keyHash(), tells ? Optional.of(RowPatches.before(row)) : Optional.empty());
  }
}
