package dev.marmot.directory;

import com.google.protobuf.ByteString;
import dev.marmot.proto.v1.FeedPiece;
import dev.marmot.proto.v1.OrderItem;
import dev.marmot.raft.LogId;
import dev.marmot.raft.OrderedLogs;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/**
 * Reads the order log with the pieces of its cuts, and keeps the logs from being compacted
 * meanwhile. Confined to one thread.
 */
public final class CutCursor implements AutoCloseable {
  /** A reader that hangs must not fill the disk. */
  private static final long IDLE_NANOS = TimeUnit.MINUTES.toNanos(30);

  private final OrderedLogs logs;
  private final LogRetention retention;
  private final Pieces pieces;
  private final Deque<Manifest.Source> unread = new ArrayDeque<>();
  private long millis;
  private volatile long position;
  private volatile long usedAt = System.nanoTime();

  CutCursor(OrderedLogs logs, LogRetention retention, long after) {
    this.logs = logs;
    this.retention = retention;
    this.pieces = new Pieces(logs);
    this.position = after;
    retention.readers().add(this);
  }

  /** The last position that it has read whole. */
  public long position() {
    return position;
  }

  public boolean isBetweenPositions() {
    return unread.isEmpty();
  }

  void skipTo(long after) {
    position = after;
  }

  /** Thread-safe. */
  long needsAfter() {
    return System.nanoTime() - usedAt < IDLE_NANOS ? position : Long.MAX_VALUE;
  }

  /** Empty while this node's logs lack the next piece. */
  public Optional<FeedPiece> next() throws IOException {
    usedAt = System.nanoTime();
    Optional<FeedPiece.Builder> found = unread.isEmpty() ? nextItem() : nextPiece();
    if (retention.needed(logs) > position) {
      throw new IOException(
          "the Raft logs of this node no longer hold the changes after position %d; try again when it has caught up"
              .formatted(position));
    }
    Optional<FeedPiece> piece =
        found.map(
            one ->
                one.setPosition(position + 1).setMillis(millis).setLast(unread.isEmpty()).build());
    piece.filter(FeedPiece::getLast).ifPresent(last -> position = last.getPosition());
    return piece;
  }

  private Optional<FeedPiece.Builder> nextItem() throws IOException {
    if (position >= logs.committed(LogId.ORDER)) {
      return Optional.empty();
    }
    OrderedLogs.Read read = logs.read(LogId.ORDER, position + 1);
    if (read instanceof OrderedLogs.Unavailable) {
      return Optional.empty();
    }
    OrderItem.Builder item = Pieces.itemOf(read).toBuilder();
    millis = item.getCut().getMillis();
    if (item.hasCut()) {
      unread.addAll(Pieces.of(item.getCut(), position + 1));
      item.getCutBuilder().clearPieces().clearInlinePiece();
    }
    return Optional.of(FeedPiece.newBuilder().setItem(item));
  }

  private Optional<FeedPiece.Builder> nextPiece() throws IOException {
    Manifest.Source source = unread.element();
    if (!pieces.hasArrived(source)) {
      return Optional.empty();
    }
    // While the logs can be followed from here, only a cut without effect can have lost a piece.
    Optional<ByteString> packed =
        pieces.isCompacted(source) ? Optional.of(ByteString.EMPTY) : pieces.packed(source);
    packed.ifPresent(piece -> unread.remove());
    return packed.map(FeedPiece.newBuilder()::setCutPiece);
  }

  @Override
  public void close() {
    retention.readers().remove(this);
  }
}
