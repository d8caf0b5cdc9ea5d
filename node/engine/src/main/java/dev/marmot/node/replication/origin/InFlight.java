package dev.marmot.node.replication.origin;

import com.google.protobuf.ByteString;
import dev.marmot.proto.v1.Chunk;
import dev.marmot.proto.v1.Record;
import dev.marmot.sqlite.ChangeSetId;
import dev.marmot.sqlite.LargeValue;
import dev.marmot.sqlite.file.codec.ValuePieces;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/**
 * A change set of this node that is not decided yet: the same id and the same bytes at each retry.
 * Confined to the origin's thread.
 */
public final class InFlight {
  private final ChangeSetId id;
  private final Record record;
  private final int rows;
  private final long rawBytes;
  private final List<Piece> pieces = new ArrayList<>();
  private final Attempt recordAttempt = new Attempt();
  private long bytes;
  private boolean joinsNext;

  InFlight(ChangeSetId id, Record record, int rows, long rawBytes) {
    this.id = id;
    this.record = record;
    this.rows = rows;
    this.rawBytes = rawBytes;
    this.bytes = record.getInlineRows().size();
    this.joinsNext = record.getJoined();
  }

  void addPiece(ByteString compressed, boolean continues, int shard) {
    add(
        () -> Chunk.newBuilder().setRows(compressed).setContinues(continues),
        compressed.size(),
        shard);
  }

  /** Its pieces are read whenever they are proposed. */
  void addValue(LargeValue value, int shard) {
    int count = value.pieces();
    IntStream.range(0, count)
        .forEach(
            i ->
                add(
                    () -> Chunk.newBuilder().setValue(ValuePieces.piece(value, i)),
                    (int) (value.length() / count),
                    shard));
  }

  private void add(Supplier<Chunk.Builder> content, int size, int shard) {
    pieces.add(new Piece(pieces.size(), content, size, shard));
    bytes += size;
  }

  ChangeSetId id() {
    return id;
  }

  public Record record() {
    return record;
  }

  int rows() {
    return rows;
  }

  /** Bytes of its images before they were compressed. */
  long rawBytes() {
    return rawBytes;
  }

  long bytes() {
    return bytes;
  }

  public List<Piece> pieces() {
    return pieces;
  }

  /** The state of the record's proposal. */
  Attempt recordAttempt() {
    return recordAttempt;
  }

  /** Whether every chunk is known to be committed, so that the record may be proposed. */
  boolean chunksCommitted() {
    return pieces.stream().allMatch(piece -> piece.attempt().isCommitted());
  }

  /** Whether its record waits for that of the next change set, to share an entry with it. */
  boolean joinsNext() {
    return joinsNext;
  }

  /** No further part follows in its entry. */
  void endEntry() {
    joinsNext = false;
  }

  /** Frees the chunks that are committed; only the record can be proposed again. */
  void dropCommittedChunks() {
    for (Piece piece : pieces) {
      if (piece.attempt.isCommitted()) {
        bytes -= piece.size;
        piece.size = 0;
        piece.content = Chunk::newBuilder;
      }
    }
  }

  /** One chunk and where it goes. */
  public static final class Piece {
    private final int index;

    private final Attempt attempt = new Attempt();
    private Supplier<Chunk.Builder> content;
    private int size;
    private int shard;

    private Piece(int index, Supplier<Chunk.Builder> content, int size, int shard) {
      this.index = index;
      this.content = content;
      this.size = size;
      this.shard = shard;
    }

    int index() {
      return index;
    }

    Chunk.Builder content() {
      return content.get();
    }

    int size() {
      return size;
    }

    Attempt attempt() {
      return attempt;
    }

    int shard() {
      return shard;
    }

    /** A retry may use another shard: placement has no meaning. */
    void moveTo(int other) {
      shard = other;
    }
  }
}
