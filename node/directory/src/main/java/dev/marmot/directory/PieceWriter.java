package dev.marmot.directory;

import com.google.protobuf.ByteString;
import dev.marmot.proto.v1.CutPiece;
import dev.marmot.proto.v1.FileBlock;
import dev.marmot.proto.v1.FileChange;
import dev.marmot.proto.v1.FileEntry;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Packs changes into pieces that each fit an entry of a Raft log. */
final class PieceWriter implements Closeable {
  /** With one more block and its entry, a piece stays below the 496 KiB of a log entry. */
  private static final int FULL_BYTES = 384 << 10;

  private static final int FIELD_BYTES = 8;

  private final PieceSpool spool;
  private final CutPiece.Builder piece = CutPiece.newBuilder();
  private FileChange.@Nullable Builder change;
  private int pieceBytes;
  private long bytes;

  PieceWriter(Path file) {
    this.spool = new PieceSpool(file);
  }

  void add(FileEntry entry) throws IOException {
    add(entry, 0);
  }

  /** The same as one half of a rename. */
  void add(FileEntry entry, int move) throws IOException {
    if (pieceBytes >= FULL_BYTES) {
      spool.add(take());
    }
    change = piece.addChangesBuilder().setEntry(entry).setMove(move);
    count(entry.getSerializedSize());
  }

  /** Adds a block to the last entry. */
  void add(FileBlock block) throws IOException {
    if (pieceBytes >= FULL_BYTES) {
      add(Objects.requireNonNull(change).getEntry());
    }
    Objects.requireNonNull(change).addBlocks(block);
    count(block.getSerializedSize());
  }

  private void count(int added) {
    pieceBytes += added + FIELD_BYTES;
    bytes += added;
  }

  /** Before compression. */
  long bytes() {
    return bytes;
  }

  /** Whether everything so far is one piece, which {@link #take} returns. */
  boolean isOnePiece() {
    return spool.size() == 0;
  }

  ByteString take() {
    ByteString packed = Pieces.pack(piece.build());
    piece.clear();
    pieceBytes = 0;
    return packed;
  }

  /** All pieces; at least one. */
  PieceSpool finish() throws IOException {
    spool.add(take());
    return spool;
  }

  @Override
  public void close() throws IOException {
    spool.close();
  }
}
