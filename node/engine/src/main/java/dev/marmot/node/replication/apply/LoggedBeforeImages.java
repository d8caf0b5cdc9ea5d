package dev.marmot.node.replication.apply;

import dev.marmot.node.replication.order.ChangeSet;
import dev.marmot.node.replication.order.ChunkIndex;
import dev.marmot.node.replication.order.ProtocolRules;
import dev.marmot.raft.LogId;
import dev.marmot.raft.OrderedLogs;
import dev.marmot.sqlite.Edit;
import dev.marmot.sqlite.ReplicaState;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.RowPatches;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The ordered rows that a node without a mirror can tell from the next entries of the order log. A
 * patch whose origin had applied all that this file has tells the row which it changes
 * (docs/internals/merging.md#before-images). Thread-safe.
 */
public final class LoggedBeforeImages {
  private static final int MAX_ROWS = 20_000;

  private final OrderedLogs logs;
  private final Planner planner;
  private final Supplier<ReplicaState> file;

  /** By key hash, its first write in those entries; empty unless that tells the row. */
  private final Map<Long, Optional<RowImage>> rows = new HashMap<>();

  /** No row is applied without a mirror, so the file has had its rows since this position. */
  private long since;

  /** The first entry with rows. Only a snapshot takes the file there. */
  private long until = Long.MAX_VALUE;

  private List<Long> readAt = List.of();

  public LoggedBeforeImages(
      OrderedLogs logs, ChunkIndex chunks, ProtocolRules rules, Supplier<ReplicaState> file) {
    this.logs = logs;
    this.planner = new Planner(logs, chunks, rules);
    this.file = file;
    this.since = file.get().position();
  }

  /** The file may have got other rows, and has no mirror from now on. */
  public synchronized void restart() {
    since = file.get().position();
    until = Long.MAX_VALUE;
    rows.clear();
    readAt = List.of();
  }

  /** The row at the file's position; null if it is not known. */
  public synchronized @Nullable RowImage find(long keyHash) {
    ReplicaState state = file.get();
    if (state.position() >= until) {
      return null;
    }
    List<Long> now = List.of(state.position(), logs.committed(LogId.ORDER));
    if (!rows.containsKey(keyHash) && rows.size() < MAX_ROWS && !now.equals(readAt)) {
      readAt = now;
      planner.next(state, MAX_ROWS).ifPresent(plan -> plan.entries().forEach(this::read));
    }
    return rows.getOrDefault(keyHash, Optional.empty()).orElse(null);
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
