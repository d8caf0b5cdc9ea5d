package dev.marmot.node.replication.origin;

import dev.marmot.node.replication.order.ChunkIndex;
import dev.marmot.node.replication.origin.InFlight.Piece;
import dev.marmot.raft.LogId;
import java.util.Collection;
import java.util.function.IntSupplier;

/**
 * Proposes the chunks that are due; what goes to the same shard at the same moment shares an entry.
 * Confined to the origin's thread.
 */
final class ChunkSender {
  /** A proposal is copied on its way, so only so many bytes are; an answer makes room. */
  private static final long MOST_BYTES_UNDER_WAY = 4 << 20;

  private final ChunkIndex chunks;
  private final IntSupplier shards;
  private final Proposals proposals;
  private boolean waits;

  /**
   * @param chunks of this node's copies of the shards
   * @param shards number of data shards now
   */
  ChunkSender(ChunkIndex chunks, IntSupplier shards, Proposals proposals) {
    this.chunks = chunks;
    this.shards = shards;
    this.proposals = proposals;
  }

  void send(Collection<InFlight> flight, long now) {
    EntryPacker packer = new EntryPacker();
    long underWay =
        flight.stream()
            .flatMap(f -> f.pieces().stream())
            .filter(piece -> piece.attempt().isUnderWay())
            .mapToLong(piece -> piece.size())
            .sum();
    waits = false;
    for (InFlight f : flight) {
      for (Piece piece : f.pieces()) {
        if (piece.attempt().isDue(now) && chunks.has(f.id(), piece.index())) {
          piece.attempt().commit(-1); // seen in the own copy
        } else if (piece.attempt().isDue(now) && underWay >= MOST_BYTES_UNDER_WAY) {
          waits = true;
        } else if (piece.attempt().isDue(now)) {
          underWay += piece.size();
          if (piece.attempt().failures() > 0) {
            piece.moveTo(1 + piece.shard() % shards.getAsInt());
          }
          packer.add(f, piece);
        }
      }
    }
    for (EntryPacker.Entry entry : packer.entries()) {
      proposals.propose(LogId.shard(entry.shard()), entry.bytes(), entry.attempts());
    }
  }

  /** When there is something to send at the latest; an answer may come before. */
  long wakeAt(Collection<InFlight> flight) {
    return waits
        ? Long.MAX_VALUE
        : flight.stream()
            .flatMap(f -> f.pieces().stream())
            .mapToLong(piece -> piece.attempt().wakeAt())
            .min()
            .orElse(Long.MAX_VALUE);
  }
}
