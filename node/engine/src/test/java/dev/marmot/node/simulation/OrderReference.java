package dev.marmot.node.simulation;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.marmot.node.simulation.Captures.Capture;
import dev.marmot.node.simulation.Coverage.Event;
import dev.marmot.proto.v1.Epoch;
import dev.marmot.proto.v1.OrderItem;
import dev.marmot.proto.v1.OrderLogEntry;
import dev.marmot.proto.v1.Record;
import dev.marmot.sqlite.ChangeSetId;
import dev.marmot.sqlite.LogRow;
import dev.marmot.sqlite.ReplicaState;
import dev.marmot.sqlite.ReplicaState.LastApplied;
import dev.marmot.sqlite.RowImage;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * What the order log says, by a second and simpler reading of docs/internals/protocol.md than the
 * one under test: the verdict on each record, and the rows of a node without local writes at each
 * position. Confined to the simulation's thread.
 */
final class OrderReference {
  /** An accepted record, with the sorted keys of its rows. */
  record Accepted(long position, ChangeSetId id, List<Integer> keys) {
    static Accepted of(long position, ChangeSetId id, List<RowImage> rows) {
      return new Accepted(position, id, rows.stream().map(OpaqueRows::key).sorted().toList());
    }
  }

  /** Everything at one position. */
  record Snapshot(
      Map<Integer, LastApplied> last,
      Map<Integer, Long> minEpoch,
      Map<Integer, Long> rows,
      List<Accepted> accepted) {}

  private final Captures captures;
  private final WriteLedger ledger;
  private final Coverage coverage;
  private final Map<Integer, LastApplied> last = new HashMap<>();
  private final Map<Integer, Long> minEpoch = new HashMap<>();
  private final Map<Integer, Long> rows = new HashMap<>();
  private final List<Snapshot> snapshots = new ArrayList<>();

  OrderReference(Captures captures, WriteLedger ledger, Coverage coverage) {
    this.captures = captures;
    this.ledger = ledger;
    this.coverage = coverage;
  }

  /** State after the entry at an index. */
  Snapshot at(long index) {
    return snapshots.get((int) index);
  }

  /** Whether rows of an origin are ordered. */
  boolean hasAccepted(int origin) {
    return last.getOrDefault(origin, LastApplied.NONE).maxSeq() > 0;
  }

  long minEpoch(int origin) {
    return minEpoch.getOrDefault(origin, 0L);
  }

  /** The next entry of the order log is committed. */
  void ordered(@Nullable ByteString bytes, long index) {
    List<Accepted> accepted = new ArrayList<>();
    if (bytes == null) {
      coverage.count(Event.RAFT_ENTRIES);
    } else {
      for (OrderItem item : parse(bytes).getItemsList()) {
        if (item.hasEpoch()) {
          open(item.getEpoch());
        } else {
          judge(item.getRecord(), index, accepted);
        }
      }
    }
    Map<Integer, Long> now =
        snapshots.isEmpty() || !accepted.isEmpty() ? Map.copyOf(rows) : at(index - 1).rows();
    snapshots.add(new Snapshot(Map.copyOf(last), Map.copyOf(minEpoch), now, accepted));
  }

  /** What is no entry says nothing. */
  private static OrderLogEntry parse(ByteString bytes) {
    try {
      OrderLogEntry entry = OrderLogEntry.parseFrom(bytes);
      return entry.getFormat() >= 1 ? entry : OrderLogEntry.getDefaultInstance();
    } catch (InvalidProtocolBufferException e) {
      return OrderLogEntry.getDefaultInstance();
    }
  }

  private void open(Epoch epoch) {
    long opened = epoch.getRemoved() ? ReplicaState.REMOVED : epoch.getEpoch();
    coverage.count(opened > minEpoch(epoch.getOrigin()) ? Event.EPOCHS : Event.DUPLICATES);
    minEpoch.merge(epoch.getOrigin(), opened, Math::max);
  }

  private void judge(Record record, long index, List<Accepted> accepted) {
    ChangeSetId id = Ids.of(record.getId());
    LastApplied newest = last.getOrDefault(id.origin(), LastApplied.NONE);
    if (minEpoch(id.origin()) == 0) {
      coverage.count(Event.RECORDS_OF_NOBODY);
    } else if (id.epoch() < minEpoch(id.origin())) {
      coverage.count(Event.DEAD_RECORDS);
    } else if (id.epoch() < newest.epoch()
        || (id.epoch() == newest.epoch() && id.number() <= newest.number())) {
      coverage.count(Event.DUPLICATES);
    } else if (id.number() != (id.epoch() == newest.epoch() ? newest.number() : 0) + 1) {
      coverage.count(Event.GAPS);
    } else {
      accept(id, record, index, accepted);
    }
  }

  private void accept(ChangeSetId id, Record record, long index, List<Accepted> accepted) {
    Violation.check(
        id.epoch() == minEpoch(id.origin()),
        "change set %s is ordered before its epoch, which is %d",
        id,
        minEpoch(id.origin()));
    Violation.check(record.getBase() < index, "change set %s has base %d", id, record.getBase());
    List<RowImage> written = List.of();
    if (record.hasFence()) {
      coverage.count(Event.FENCES);
    } else {
      Capture capture = captures.named(id);
      checkCauses(id, capture);
      deliver(id, capture);
      written = capture.changes().rows();
      written.forEach(row -> OpaqueRows.write(rows, row));
      coverage.count(Event.INLINE_RECORDS, record.getChunks() == 0 ? 1 : 0);
    }
    last.put(
        id.origin(),
        new LastApplied(
            id.epoch(),
            id.number(),
            record.getMaxSeq(),
            new LogRow(record.getNewestSeq(), record.getMark()),
            record.getFile()));
    accepted.add(Accepted.of(index, id, written));
    coverage.count(Event.ACCEPTED);
    Trace.print("  %s accepted at %d, maxSeq %d", id, index, record.getMaxSeq());
  }

  /** What the origin had applied when it captured comes before it. */
  private void checkCauses(ChangeSetId id, Capture capture) {
    capture
        .seen()
        .forEach(
            (origin, seen) -> {
              LastApplied ordered = last.getOrDefault(origin, LastApplied.NONE);
              Violation.check(
                  seen.epoch() < ordered.epoch()
                      || (seen.epoch() == ordered.epoch() && seen.number() <= ordered.number()),
                  "change set %s had seen %s of n%d, and is ordered after %s",
                  id,
                  seen,
                  origin,
                  ordered);
            });
  }

  private void deliver(ChangeSetId id, Capture capture) {
    capture.covered().forEach(write -> write.covered = true);
    for (RowImage row : capture.changes().rows()) {
      Long token =
          row.tombstone()
              ? capture.deletes().get(OpaqueRows.key(row))
              : Long.valueOf(OpaqueRows.token(row));
      if (token != null) {
        ledger.write(token).delivered.add(id);
      }
    }
  }
}
