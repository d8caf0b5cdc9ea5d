package dev.marmot.sqlite.mirror.storage;

import dev.marmot.proto.v1.FeedPiece;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.file.codec.ChangeSetCodec;
import java.util.ArrayList;
import java.util.List;

/**
 * What happened to one row. Immutable.
 *
 * @param operation {@code c} for an insert, {@code u} for an update, {@code d} for a delete, {@code
 *     r} for a row of a snapshot
 * @param before a tombstone when there was no row, or its values are not known
 * @param after a tombstone when there is no row, or its values are not known
 */
public record RowChange(char operation, RowImage before, RowImage after) {
  /** The changes of rows in a piece, in their order. */
  public static List<RowChange> of(FeedPiece piece) {
    String operations = piece.getOperations();
    List<RowImage> images =
        operations.isEmpty() ? List.of() : ChangeSetCodec.decode(piece.getRows().toByteArray());
    List<RowChange> changes = new ArrayList<>(operations.length());
    for (int i = 0; i < operations.length(); i++) {
      changes.add(new RowChange(operations.charAt(i), images.get(2 * i), images.get(2 * i + 1)));
    }
    return changes;
  }
}
