package dev.marmot.sqlite.file.codec;

import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.WireFormat;
import dev.marmot.proto.v1.Row;
import dev.marmot.proto.v1.Value;
import dev.marmot.sqlite.Edit;
import dev.marmot.sqlite.LargeValue;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.SqliteValue;
import java.io.IOException;
import java.util.List;

/**
 * Writes the bytes of a {@code Row} message without making the message: for a bulk load, its
 * objects cost more than compressing does. See protobuf.dev/programming-guides/encoding. Pure
 * functions.
 */
final class RowEncoder {
  /** Of a field whose number is at most 15. */
  private static final long TAG_BYTES = 1;

  /** Smaller numbers take one byte. */
  private static final long ONE_BYTE = 128;

  private RowEncoder() {}

  /** The bytes that a field takes whose content has so many. */
  static long fieldSize(long content) {
    int length = content < ONE_BYTE ? 1 : CodedOutputStream.computeUInt64SizeNoTag(content);
    return TAG_BYTES + length + content;
  }

  /** Begins a field whose content has so many bytes. */
  static void beginField(CodedOutputStream out, int number, long content) throws IOException {
    out.writeTag(number, WireFormat.WIRETYPE_LENGTH_DELIMITED);
    out.writeUInt64NoTag(content);
  }

  /** The bytes that {@link #write} writes. */
  static long size(RowImage row) {
    return size(row.key())
        + size(row.values())
        + size(row.tombstone())
        + size(row.over())
        + (row.keyHash() == 0 ? 0 : TAG_BYTES + Long.BYTES)
        + size(row.inserted())
        + size(row.resent())
        + size(row.movable())
        + size(row.ownership() != RowImage.KeyOwnership.NONE)
        + size(row.edit())
        + (row.writtenMillis() == 0
            ? 0
            : CodedOutputStream.computeUInt64Size(
                Row.WRITTEN_MILLIS_FIELD_NUMBER, row.writtenMillis()))
        + (row.originRowid() == RowImage.ANY_ROWID
            ? 0
            : TAG_BYTES + CodedOutputStream.computeSInt64SizeNoTag(row.originRowid()));
  }

  private static long size(Edit edit) {
    long size = size(edit.kind() != Edit.Kind.NONE) + size(edit.newKey());
    for (int i = 0; i < edit.former().size(); i++) {
      Edit.Former former = edit.former().get(i);
      size +=
          TAG_BYTES
              + CodedOutputStream.computeUInt32SizeNoTag(changed(former))
              + fieldSize(size(former.value()));
    }
    return size;
  }

  private static int changed(Edit.Former former) {
    return 2 * former.column() + (former.counter() ? 1 : 0);
  }

  private static long size(List<SqliteValue> values) {
    long size = 0;
    for (int i = 0, count = values.size(); i < count; i++) {
      size += fieldSize(size(values.get(i)));
    }
    return size;
  }

  private static long size(SqliteValue value) {
    if (value instanceof SqliteValue.Int integer) {
      return TAG_BYTES + CodedOutputStream.computeSInt64SizeNoTag(integer.value());
    }
    if (value instanceof SqliteValue.Text text) {
      return fieldSize(text.bytes().length);
    }
    if (value instanceof SqliteValue.Blob blob) {
      return fieldSize(blob.bytes().length);
    }
    if (value instanceof LargeValue) {
      return fieldSize(LargeValue.REFERENCE_BYTES);
    }
    return value instanceof SqliteValue.Real ? TAG_BYTES + Long.BYTES : 0;
  }

  private static long size(boolean flag) {
    return flag ? TAG_BYTES + 1 : 0;
  }

  static void write(CodedOutputStream out, RowImage row) throws IOException {
    write(out, Row.KEY_FIELD_NUMBER, row.key());
    write(out, Row.VALUES_FIELD_NUMBER, row.values());
    write(out, Row.TOMBSTONE_FIELD_NUMBER, row.tombstone());
    write(out, Row.OVER_FIELD_NUMBER, row.over());
    if (row.keyHash() != 0) {
      out.writeFixed64(Row.KEY_HASH_FIELD_NUMBER, row.keyHash());
    }
    write(out, Row.INSERTED_FIELD_NUMBER, row.inserted());
    write(out, Row.RESENT_FIELD_NUMBER, row.resent());
    write(out, Row.MOVABLE_FIELD_NUMBER, row.movable());
    write(out, Row.OWN_BLOCK_FIELD_NUMBER, row.ownership() == RowImage.KeyOwnership.OWN);
    write(out, Row.FOREIGN_BLOCK_FIELD_NUMBER, row.ownership() == RowImage.KeyOwnership.FOREIGN);
    if (row.edit().kind() != Edit.Kind.NONE) {
      out.writeUInt32(Row.KIND_FIELD_NUMBER, row.edit().kind().number());
    }
    List<Edit.Former> former = row.edit().former();
    for (int i = 0; i < former.size(); i++) {
      out.writeUInt32(Row.CHANGED_FIELD_NUMBER, changed(former.get(i)));
    }
    for (int i = 0; i < former.size(); i++) {
      write(out, Row.FORMER_FIELD_NUMBER, former.get(i).value());
    }
    write(out, Row.NEW_KEY_FIELD_NUMBER, row.edit().newKey());
    if (row.originRowid() != RowImage.ANY_ROWID) {
      out.writeSInt64(Row.ROWID_FIELD_NUMBER, row.originRowid());
    }
    if (row.writtenMillis() != 0) {
      out.writeUInt64(Row.WRITTEN_MILLIS_FIELD_NUMBER, row.writtenMillis());
    }
  }

  private static void write(CodedOutputStream out, int number, List<SqliteValue> values)
      throws IOException {
    for (int i = 0, count = values.size(); i < count; i++) {
      write(out, number, values.get(i));
    }
  }

  private static void write(CodedOutputStream out, int number, SqliteValue value)
      throws IOException {
    beginField(out, number, size(value));
    if (value instanceof SqliteValue.Int integer) {
      out.writeSInt64(Value.INTEGER_FIELD_NUMBER, integer.value());
    } else if (value instanceof SqliteValue.Text text) {
      out.writeByteArray(Value.TEXT_FIELD_NUMBER, text.bytes());
    } else if (value instanceof SqliteValue.Blob blob) {
      out.writeByteArray(Value.BLOB_FIELD_NUMBER, blob.bytes());
    } else if (value instanceof LargeValue large) {
      out.writeByteArray(Value.LARGE_FIELD_NUMBER, large.reference());
    } else if (value instanceof SqliteValue.Real real) {
      out.writeFixed64(Value.REAL_BITS_FIELD_NUMBER, Double.doubleToRawLongBits(real.value()));
    }
  }

  private static void write(CodedOutputStream out, int number, boolean flag) throws IOException {
    if (flag) {
      out.writeBool(number, true);
    }
  }
}
