package dev.marmot.sqlite.file.codec;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.WireFormat;
import dev.marmot.proto.v1.ChangeSetRows;
import dev.marmot.proto.v1.Row;
import dev.marmot.proto.v1.TableRows;
import dev.marmot.proto.v1.Value;
import dev.marmot.sqlite.Edit;
import dev.marmot.sqlite.LargeValue;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.TableShape;
import dev.marmot.sqlite.TableShape.Ids;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * Reads the bytes of a {@code ChangeSetRows} message without making the messages of its rows and
 * values. Like the generated parser it takes fields in any order, and passes over those that it
 * does not know. For one use by one thread.
 */
final class RowDecoder {
  // A tag is the number of a field, and three bits that say how it is written.
  private static final int VARINT = WireFormat.WIRETYPE_VARINT;
  private static final int FIXED = WireFormat.WIRETYPE_FIXED64;
  private static final int BYTES = WireFormat.WIRETYPE_LENGTH_DELIMITED;
  private static final int TABLE = (ChangeSetRows.TABLES_FIELD_NUMBER << 3) | BYTES;
  private static final int ROW = (TableRows.ROWS_FIELD_NUMBER << 3) | BYTES;

  /** What a value takes in memory at least, beyond its bytes in the message. */
  private static final int VALUE_BYTES = 10;

  private static final List<Edit.Kind> KINDS = List.of(Edit.Kind.values());

  private final byte[] raw;
  private final CodedInputStream in;
  private final List<RowImage> rows = new ArrayList<>();
  private final List<SqliteValue> key = new ArrayList<>();
  private final List<SqliteValue> values = new ArrayList<>();
  private final List<Integer> changed = new ArrayList<>();
  private final List<SqliteValue> former = new ArrayList<>();
  private final List<SqliteValue> newKey = new ArrayList<>();
  private long valuesRead;

  RowDecoder(byte[] raw) {
    this.raw = raw;
    this.in = CodedInputStream.newInstance(raw);
  }

  /**
   * All rows.
   *
   * @throws IOException when the bytes are no such message
   * @throws CodecException when a row does not fit its shape
   */
  ChangeSetCodec.Decoded read() throws IOException {
    while (findNext(TABLE)) {
      int outer = in.pushLimit(in.readRawVarint32());
      TableShape shape = shape(in.getTotalBytesRead(), in.getBytesUntilLimit());
      while (findNext(ROW)) {
        int ofTable = in.pushLimit(in.readRawVarint32());
        rows.add(checked(row(shape)));
        in.popLimit(ofTable);
      }
      in.popLimit(outer);
    }
    return new ChangeSetCodec.Decoded(rows, raw.length + VALUE_BYTES * valuesRead);
  }

  private boolean findNext(int wanted) throws IOException {
    for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
      if (tag == wanted) {
        return true;
      }
      skip(in, tag);
    }
    return false;
  }

  /** Looks ahead, since a part of the shape stands behind the rows. */
  private TableShape shape(int offset, int length) throws IOException {
    CodedInputStream ahead = CodedInputStream.newInstance(raw, offset, length);
    TableRows.Builder table = TableRows.newBuilder();
    while (!ahead.isAtEnd()) {
      int from = ahead.getTotalBytesRead();
      int tag = ahead.readTag();
      skip(ahead, tag);
      if (tag != ROW) {
        table.mergeFrom(raw, offset + from, ahead.getTotalBytesRead() - from);
      }
    }
    int named = table.getKeyColumnsCount() + table.getColumnsCount();
    if (table.getColumnIdsCount() != 0 && table.getColumnIdsCount() != named) {
      throw new CodecException(
          "cannot decode rows: %d columns have %d ids".formatted(named, table.getColumnIdsCount()));
    }
    return new TableShape(
        table.getTable(),
        table.getRowidKey(),
        List.copyOf(table.getKeyColumnsList()),
        List.copyOf(table.getColumnsList()),
        table.getId() == 0 ? Ids.OF_NAMES : new Ids(table.getId(), table.getColumnIdsList()));
  }

  /** Reads the fields of one row, up to the present limit. */
  RowImage row(TableShape shape) throws IOException {
    boolean tombstone = false;
    boolean over = false;
    long keyHash = 0;
    boolean inserted = false;
    boolean resent = false;
    boolean movable = false;
    boolean own = false;
    boolean foreign = false;
    int kind = 0;
    long rowid = RowImage.ANY_ROWID;
    long millis = 0;
    changed.clear();
    former.clear();
    newKey.clear();
    key.clear();
    values.clear();
    for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
      switch (tag) {
        case (Row.KEY_FIELD_NUMBER << 3) | BYTES -> key.add(value());
        case (Row.VALUES_FIELD_NUMBER << 3) | BYTES -> values.add(value());
        case (Row.TOMBSTONE_FIELD_NUMBER << 3) | VARINT -> tombstone = in.readBool();
        case (Row.OVER_FIELD_NUMBER << 3) | VARINT -> over = in.readBool();
        case (Row.KEY_HASH_FIELD_NUMBER << 3) | FIXED -> keyHash = in.readFixed64();
        case (Row.INSERTED_FIELD_NUMBER << 3) | VARINT -> inserted = in.readBool();
        case (Row.RESENT_FIELD_NUMBER << 3) | VARINT -> resent = in.readBool();
        case (Row.MOVABLE_FIELD_NUMBER << 3) | VARINT -> movable = in.readBool();
        case (Row.OWN_BLOCK_FIELD_NUMBER << 3) | VARINT -> own = in.readBool();
        case (Row.FOREIGN_BLOCK_FIELD_NUMBER << 3) | VARINT -> foreign = in.readBool();
        case (Row.KIND_FIELD_NUMBER << 3) | VARINT -> kind = in.readUInt32();
        case (Row.CHANGED_FIELD_NUMBER << 3) | VARINT -> changed.add(in.readUInt32());
        case (Row.FORMER_FIELD_NUMBER << 3) | BYTES -> former.add(value());
        case (Row.NEW_KEY_FIELD_NUMBER << 3) | BYTES -> newKey.add(value());
        case (Row.ROWID_FIELD_NUMBER << 3) | VARINT -> rowid = in.readSInt64();
        case (Row.WRITTEN_MILLIS_FIELD_NUMBER << 3) | VARINT -> millis = in.readUInt64();
        default -> skip(in, tag);
      }
    }

    valuesRead += key.size() + values.size();
    return new RowImage(
        shape,
        copy(key),
        copy(values),
        tombstone,
        over,
        keyHash,
        inserted,
        resent,
        movable,
        RowImage.KeyOwnership.of(own, foreign),
        edit(shape, kind),
        rowid,
        millis);
  }

  private Edit edit(TableShape shape, int kind) {
    if (kind < 0 || kind >= KINDS.size() || changed.size() != former.size()) {
      throw unfitEdit(shape);
    }
    if (changed.isEmpty() && newKey.isEmpty()) {
      return Edit.of(KINDS.get(kind));
    }
    List<Edit.Former> all = new ArrayList<>(changed.size());
    for (int i = 0; i < changed.size(); i++) {
      all.add(new Edit.Former(changed.get(i) >>> 1, former.get(i), (changed.get(i) & 1) != 0));
    }
    return new Edit(KINDS.get(kind), all, newKey);
  }

  /** Most keys are one value, which needs no array. */
  private static List<SqliteValue> copy(List<SqliteValue> read) {
    return read.size() == 1 ? List.of(read.get(0)) : List.copyOf(read);
  }

  private static CodecException unfitEdit(TableShape shape) {
    return new CodecException(
        "cannot decode a row of table %s: its kind or its changed columns do not fit it; it must be fetched again"
            .formatted(shape.table()));
  }

  /** Checks the row that was read last. */
  private RowImage checked(RowImage row) {
    TableShape shape = row.shape();
    int keys = shape.rowidKey() ? 1 : shape.keyColumns().size();
    int others = row.tombstone() ? 0 : shape.columns().size();
    if (key.size() != keys || values.size() != others) {
      throw new CodecException(
          ("cannot decode a row of table %s: it has %d key values and %d others where its shape"
                  + " has %d and %d; it must be fetched again")
              .formatted(shape.table(), key.size(), values.size(), keys, others));
    }
    boolean fits = newKey.isEmpty() || newKey.size() == keys;
    for (int i = 0; i < changed.size(); i++) {
      fits &= changed.get(i) >>> 1 < others;
    }
    if (!fits) {
      throw unfitEdit(shape);
    }
    return row;
  }

  private SqliteValue value() throws IOException {
    SqliteValue value = SqliteValue.Null.NULL;
    int outer = in.pushLimit(in.readRawVarint32());
    for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
      switch (tag) {
        case (Value.INTEGER_FIELD_NUMBER << 3) | VARINT ->
            value = new SqliteValue.Int(in.readSInt64());
        case (Value.REAL_BITS_FIELD_NUMBER << 3) | FIXED ->
            value = new SqliteValue.Real(in.readDouble());
        case (Value.TEXT_FIELD_NUMBER << 3) | BYTES ->
            value = new SqliteValue.Text(in.readByteArray());
        case (Value.BLOB_FIELD_NUMBER << 3) | BYTES ->
            value = new SqliteValue.Blob(in.readByteArray());
        case (Value.LARGE_FIELD_NUMBER << 3) | BYTES -> value = large(in.readByteArray());
        default -> skip(in, tag);
      }
    }
    in.popLimit(outer);
    return value;
  }

  private static LargeValue large(byte[] reference) throws IOException {
    if (reference.length != LargeValue.REFERENCE_BYTES) {
      throw new IOException("a reference to a large value has " + reference.length + " bytes");
    }
    return LargeValue.of(reference, 0);
  }

  private static void skip(CodedInputStream from, int tag) throws IOException {
    if (!from.skipField(tag)) {
      throw new IOException("a group ends that has not begun");
    }
  }
}
