package dev.marmot.sqlite.mirror.storage;

import com.google.protobuf.ByteString;
import dev.marmot.proto.v1.FeedPiece;
import dev.marmot.proto.v1.FeedValue;
import dev.marmot.proto.v1.SchemaPart;
import dev.marmot.sqlite.LargeValue;
import dev.marmot.sqlite.ProtocolRules;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.file.codec.ChangeSetCodec;
import dev.marmot.sqlite.file.codec.SchemaCodec;
import dev.marmot.sqlite.file.codec.Slicer;
import dev.marmot.sqlite.file.codec.ValuePieces;
import dev.marmot.sqlite.file.db.ValueBytes;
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
  private final long maxRowBytes;
  private long bytes;

  /**
   * @param maxRowBytes a row has large values with it up to this size
   */
  public PieceCutter(
      long position, int origin, long millis, long maxRowBytes, Consumer<FeedPiece> pieces) {
    this.head =
        FeedPiece.newBuilder().setPosition(position).setOrigin(origin).setMillis(millis).build();
    this.pieces = pieces;
    this.maxRowBytes = maxRowBytes;
  }

  long position() {
    return head.getPosition();
  }

  boolean hasRows() {
    return !images.isEmpty();
  }

  void add(RowChange given) {
    RowChange change =
        new RowChange(
            given.operation(),
            ValueBytes.inMemory(given.before(), maxRowBytes),
            ValueBytes.inMemory(given.after(), maxRowBytes));
    addValues(change, given.before());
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

  /** The new values that the row does not have with it go ahead. */
  private void addValues(RowChange change, RowImage before) {
    RowImage row = change.after();
    for (int column = 0; column < row.values().size(); column++) {
      if (row.values().get(column) instanceof LargeValue value
          && (before.tombstone() || !before.values().get(column).equals(value))) {
        if (hasRows()) {
          cut(false);
        }
        FeedValue.Builder told =
            FeedValue.newBuilder()
                .setTable(row.table())
                .setColumn(row.shape().columns().get(column))
                .setOperation(String.valueOf(change.operation()))
                .setKeyHash(row.keyHash());
        for (int i = 0; i < value.pieces(); i++) {
          pieces.accept(
              head.toBuilder().setValue(told.setPiece(ValuePieces.piece(value, i))).build());
        }
      }
    }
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
