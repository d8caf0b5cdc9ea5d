package dev.marmot.node.backup.feed;

import dev.marmot.proto.v1.FeedPiece;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Gives stored changes their times by one clock, whichever node wrote them: the median of three or
 * more, or else this node's. Thread-safe.
 *
 * @param ahead by how many milliseconds the clock of each other member is ahead of this node's
 */
record WriterClocks(Supplier<Map<Integer, Long>> ahead) {
  /** A smaller difference may be an error of measurement. */
  private static final long NOISE_MILLIS = 1_000;

  FeedPiece correct(FeedPiece piece) {
    Map<Integer, Long> others = ahead.get();
    List<Long> all = Stream.concat(Stream.of(0L), others.values().stream()).sorted().toList();
    long low = all.get((all.size() - 1) / 2);
    long high = all.get(all.size() / 2);
    int writer = piece.getItem().hasCut() ? piece.getItem().getCut().getNode() : piece.getOrigin();
    long error = others.getOrDefault(writer, 0L) - Math.max(low, Math.min(high, 0));
    if (writer == 0 || piece.getMillis() == 0 || Math.abs(error) < NOISE_MILLIS) {
      return piece;
    }
    return piece.toBuilder().setMillis(piece.getMillis() - error).build();
  }
}
