package dev.marmot.node.replication.origin;

import dev.marmot.node.replication.order.EntryBuilder;
import dev.marmot.node.replication.order.ProtocolRules;
import dev.marmot.node.replication.order.ProtocolRules.Rule;
import dev.marmot.proto.v1.OrderItem;
import dev.marmot.raft.LogId;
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
    if (isUnderWay()) {
      return;
    }
    List<OrderItem> items = new ArrayList<>();
    List<Attempt> attempts = new ArrayList<>();
    int rows = 0;
    long rawBytes = 0;
    for (InFlight f : flight) {
      if (f.recordAttempt().isCommitted()) {
        continue; // ordered, not applied here yet
      }
      // A part may have to wait, and the records before it must not.
      boolean alone = EntryBuilder.standsAlone(f.record()) || f.record().getContinued();
      boolean complete = f.chunksCommitted() || !rules.keep(Rule.CHUNKS_BEFORE_RECORD);
      if (!complete
          || !f.recordAttempt().isDue(now)
          || (!items.isEmpty()
              && (alone || !EntryBuilder.fits(items, rows + f.rows(), rawBytes + f.rawBytes())))) {
        break;
      }
      items.add(OrderItem.newBuilder().setRecord(f.record()).build());
      attempts.add(f.recordAttempt());
      rows += f.rows();
      rawBytes += f.rawBytes();
      if (alone) {
        break;
      }
    }
    if (!items.isEmpty()) {
      newest = attempts;
      proposals.propose(LogId.ORDER, EntryBuilder.order(items), attempts);
    }
  }

  /** When there is something to send at the latest; an answer may come before. */
  long wakeAt(Collection<InFlight> flight) {
    if (isUnderWay()) {
      return Long.MAX_VALUE;
    }
    return flight.stream()
        .filter(f -> !f.recordAttempt().isCommitted())
        .findFirst()
        .filter(InFlight::chunksCommitted)
        .map(f -> f.recordAttempt().wakeAt())
        .orElse(Long.MAX_VALUE);
  }
}
