package dev.marmot.node.replication.origin;

import dev.marmot.node.replication.order.EntryBuilder;
import dev.marmot.proto.v1.OrderItem;
import dev.marmot.raft.LogId;
import dev.marmot.sqlite.ProtocolRules;
import dev.marmot.sqlite.ProtocolRules.Rule;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;

/**
 * Proposes the records of one epoch that are due, in order; at most one entry of them is under way.
 * Confined to the origin's thread.
 */
final class RecordSender {
  private final Proposals proposals;
  private final ProtocolRules rules;
  private List<Attempt> newest = List.of();

  RecordSender(Proposals proposals, ProtocolRules rules) {
    this.proposals = proposals;
    this.rules = rules;
  }

  private boolean isUnderWay() {
    return newest.stream().anyMatch(Attempt::isUnderWay);
  }

  void send(Collection<InFlight> flight, long now) {
    List<InFlight> entry = isUnderWay() ? List.of() : next(flight, now);
    if (!entry.isEmpty()) {
      newest = entry.stream().map(InFlight::recordAttempt).toList();
      proposals.propose(
          LogId.ORDER, EntryBuilder.order(entry.stream().map(RecordSender::item).toList()), newest);
    }
  }

  /** The records of the next entry; none while the first of them has to wait. */
  private List<InFlight> next(Collection<InFlight> flight, long now) {
    List<InFlight> open = unordered(flight);
    List<InFlight> entry = new ArrayList<>();
    List<OrderItem> items = new ArrayList<>();
    int rows = 0;
    long rawBytes = 0;
    for (InFlight f : open) {
      if (f.joinsNext() && rules.keep(Rule.PARTS_SHARE_AN_ENTRY) && entry.isEmpty()) {
        return f.recordAttempt().isDue(now) ? parts(open) : List.of();
      }
      // A part may have to wait, and the records before it must not.
      boolean alone =
          EntryBuilder.standsAlone(f.record())
              || f.record().getContinued()
              || f.record().getJoined();
      rows += f.rows();
      rawBytes += f.rawBytes();
      if (!isComplete(f)
          || !f.recordAttempt().isDue(now)
          || (!entry.isEmpty() && (alone || !EntryBuilder.fits(items, rows, rawBytes)))) {
        break;
      }
      entry.add(f);
      items.add(item(f));
      if (alone) {
        break;
      }
    }
    return entry;
  }

  /**
   * The first change set and those that are joined to it; none until all their chunks are
   * committed.
   */
  private List<InFlight> parts(List<InFlight> open) {
    for (int i = 0; i < open.size() && isComplete(open.get(i)); i++) {
      if (!open.get(i).joinsNext()) {
        return open.subList(0, i + 1);
      }
    }
    return List.of();
  }

  private static List<InFlight> unordered(Collection<InFlight> flight) {
    return flight.stream().filter(f -> !f.recordAttempt().isCommitted()).toList();
  }

  private boolean isComplete(InFlight f) {
    return f.chunksCommitted() || !rules.keep(Rule.CHUNKS_BEFORE_RECORD);
  }

  private static OrderItem item(InFlight f) {
    return OrderItem.newBuilder().setRecord(f.record()).build();
  }

  /** When there is something to send at the latest; an answer may come before. */
  long wakeAt(Collection<InFlight> flight) {
    if (isUnderWay()) {
      return Long.MAX_VALUE;
    }
    List<InFlight> open = unordered(flight);
    return open.stream()
        .findFirst()
        .filter(f -> f.chunksCommitted() && !parts(open).isEmpty())
        .map(f -> f.recordAttempt().wakeAt())
        .orElse(Long.MAX_VALUE);
  }
}
