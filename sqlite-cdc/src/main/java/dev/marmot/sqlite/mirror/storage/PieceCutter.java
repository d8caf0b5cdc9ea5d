package dev.marmot.sqlite.mirror.storage;

import com.google.protobuf.ByteString;
import dev.marmot.proto.v1.FeedPiece;
import dev.marmot.proto.v1.SchemaPart;
import dev.marmot.sqlite.ProtocolRules;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.file.codec.ChangeSetCodec;
import dev.marmot.sqlite.file.codec.SchemaCodec;
import dev.marmot.sqlite.file.codec.Slicer;
import dev.marmot.sqlite.file.ddl.FileSchema;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;

/** Cuts what happens at one position into pieces of bounded size. Confined to one thread. */
public final class PieceCutter {
  private final FeedPiece head;
  private final Consumer<FeedPiece> pieces;
  private final List<RowImage> images = new ArrayList<>();
  private final StringBuilder operations = new StringBuilder();
  private final Map<String, Long> usedKeys = new TreeMap<>();
  private long bytes;

  public PieceCutter(long position, int origin, long millis, Consumer<FeedPiece> pieces) {
    this.head =
        FeedPiece.newBuilder().setPosition(position).setOrigin(origin).setMillis(millis).build();
    this.pieces = pieces;
  }

  long position() {
    return head.getPosition();
  }

  boolean hasRows() {
    return !images.isEmpty();
  }

  void add(RowChange change) {
    if (hasRows()
        && (bytes >= ProtocolRules.PIECE_BYTES
            || !images.get(0).table().equals(change.after().table()))) {
      cut(false);
    }
    operations.append(change.operation());
    images.add(change.before());
    images.add(change.after());
    bytes += Slicer.rawBytes(change.before()) + Slicer.rawBytes(change.after());
  }

  void schema(List<SchemaPart> parts, FileSchema before, FileSchema after) {
    if (hasRows()) {
      cut(false);
    }
    pieces.accept(
        head.toBuilder()
            .addAllSchema(parts)
            .setSchemaBefore(ByteString.copyFrom(SchemaCodec.encode(before)))
            .setSchemaAfter(ByteString.copyFrom(SchemaCodec.encode(after)))
            .build());
  }

  /** States of search indexes that come without a schema change: only a restore reads them. */
  void indexes(List<SchemaPart> parts) {
    if (!parts.isEmpty()) {
      pieces.accept(head.toBuilder().addAllSchema(parts).build());
    }
  }

  /** A key was used, although no row has had it at any position. */
  void used(String table, long key) {
    usedKeys.merge(table, key, Math::max);
  }

  boolean hasUsedKeys() {
    return !usedKeys.isEmpty();
  }

  public void end() {
    cut(true);
  }

  private void cut(boolean last) {
    FeedPiece.Builder piece = head.toBuilder().setLast(last).setOperations(operations.toString());
    if (last) {
      piece.putAllUsedKeys(usedKeys);
      usedKeys.clear();
    }
    if (hasRows()) {
      piece.setRows(ByteString.copyFrom(ChangeSetCodec.encode(images)));
    }
    pieces.accept(piece.build());
    images.clear();
    operations.setLength(0);
    bytes = 0;
  }
}
