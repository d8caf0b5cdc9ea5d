package dev.marmot.sqlite.file.codec;

import dev.marmot.sqlite.Edit;
import dev.marmot.sqlite.LargeValue;
import dev.marmot.sqlite.ProtocolRules;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.SqliteValue;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/** Cuts the rows of a change set into pieces for the data shards. Pure functions. */
public final class Slicer {
  // Per value: tag, length and the message around it. Per row: flags, hash, lengths.
  private static final int VALUE_OVERHEAD = 6;
  private static final int ROW_OVERHEAD = 20;

  private Slicer() {}

  /** The pieces, in order; each is a view of {@code rows}. None for no rows. */
  public static List<List<RowImage>> slice(List<RowImage> rows) {
    return slice(rows, ProtocolRules.PIECE_BYTES);
  }

  /** The pieces, of about this size instead. */
  public static List<List<RowImage>> slice(List<RowImage> rows, int pieceBytes) {
    List<List<RowImage>> pieces = new ArrayList<>();
    var unused = slice(rows, pieceBytes, pieces::add);
    return pieces;
  }

  /** Hands them over one by one, and returns the {@link #rawBytes} of all. */
  public static long slice(List<RowImage> rows, int pieceBytes, Consumer<List<RowImage>> pieces) {
    long all = 0;
    int from = 0;
    long size = 0;
    for (int i = 0; i < rows.size(); i++) {
      long row = rawBytes(rows.get(i));
      if (i > from && size + row > pieceBytes) {
        pieces.accept(rows.subList(from, i));
        from = i;
        size = 0;
      }
      size += row;
      all += row;
    }
    if (from < rows.size()) {
      pieces.accept(rows.subList(from, rows.size()));
    }
    return all;
  }

  /** The same for several rows. */
  public static long rawBytes(List<RowImage> rows) {
    long size = 0;
    for (RowImage row : rows) {
      size += rawBytes(row);
    }
    return size;
  }

  /** About how many uncompressed bytes the image takes; never less than its values. */
  public static long rawBytes(RowImage image) {
    long size = ROW_OVERHEAD + bytes(image.key()) + bytes(image.values());
    if (image.tombstone()) {
      size += bytes(image.edit().newKey());
    }
    List<Edit.Former> former = image.edit().former();
    for (int i = 0; i < former.size(); i++) {
      size += 2 * VALUE_OVERHEAD + bytes(former.get(i).value());
    }
    return size;
  }

  /** The same with the bytes of its large values. */
  public static long allBytes(RowImage image) {
    long size = rawBytes(image);
    for (LargeValue large : LargeValue.among(image.values())) {
      size += large.length();
    }
    return size;
  }

  private static long bytes(List<SqliteValue> values) {
    long size = 0;
    for (int i = 0, count = values.size(); i < count; i++) {
      size += VALUE_OVERHEAD + bytes(values.get(i));
    }
    return size;
  }

  /** The same for one value. */
  public static long bytes(SqliteValue value) {
    if (value instanceof SqliteValue.Text text) {
      return text.bytes().length;
    }
    if (value instanceof SqliteValue.Blob blob) {
      return blob.bytes().length;
    }
    if (value instanceof LargeValue) {
      return LargeValue.REFERENCE_BYTES;
    }
    return value instanceof SqliteValue.Null ? 0 : 8;
  }
}
