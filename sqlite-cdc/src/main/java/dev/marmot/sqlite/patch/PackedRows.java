package dev.marmot.sqlite.patch;

import dev.marmot.sqlite.Edit;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.TableShape;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * A row's content and edit as one array, for the heap only. As objects, the images of a bulk update
 * take twice the memory, and the garbage collector spends more time on them than capture does. An
 * instance is a cursor in one array.
 */
final class PackedRows {
  private static final List<Edit.Kind> KINDS = List.of(Edit.Kind.values());

  /** SQLite allows at most 32,767 columns (sqlite.org/limits.html). */
  private static final int COLUMN = Short.BYTES;

  /** The kind, the form, and the numbers of key, other and former values. */
  private static final int HEADER_BYTES = 2 + 3 * COLUMN;

  // Forms.
  private static final byte ROW = 0;
  private static final byte TOMBSTONE = 1;
  private static final byte CHANGES = 2;

  // Types of values.
  private static final byte NULL = 0;
  private static final byte INTEGER = 1;
  private static final byte REAL = 2;
  private static final byte TEXT = 3;
  private static final byte BLOB = 4;

  private final byte[] bytes;
  private int at;

  private PackedRows(byte[] bytes) {
    this.bytes = bytes;
  }

  static byte[] pack(RowImage row) {
    return pack(row, row.tombstone() ? TOMBSTONE : ROW, row.values());
  }

  private static byte[] pack(RowImage row, byte form, List<SqliteValue> values) {
    List<Edit.Former> former = row.edit().former();
    int changed = former.size();
    int size = HEADER_BYTES + size(row.key()) + size(values);
    for (int i = 0; i < changed; i++) {
      size += COLUMN + size(former.get(i).value()) + 1;
    }
    PackedRows out = new PackedRows(new byte[size]);
    out.write(row.edit().kind().number(), 1);
    out.write(form, 1);
    out.write(changed, COLUMN);
    out.write(row.key());
    out.write(values);
    for (int i = 0; i < changed; i++) {
      Edit.Former one = former.get(i);
      out.write(one.column(), COLUMN);
      out.write(one.value());
      out.write(one.counter() ? 1 : 0, 1);
    }
    return out.bytes;
  }

  /** Of a patch, only the columns that it changes; {@link #complete} adds the others. */
  static byte[] packChanges(RowImage patch) {
    SqliteValue[] changed = new SqliteValue[patch.edit().former().size()];
    for (int i = 0; i < changed.length; i++) {
      changed[i] = patch.values().get(patch.edit().former().get(i).column());
    }
    return pack(patch, CHANGES, Arrays.asList(changed));
  }

  static boolean hasOnlyChanges(byte[] packed) {
    return packed[1] == CHANGES;
  }

  static boolean isPatch(byte[] packed) {
    return Edit.of(KINDS.get(packed[0])).isPatch();
  }

  static RowImage unpack(byte[] packed, TableShape shape, long keyHash) {
    PackedRows in = new PackedRows(packed);
    Edit.Kind kind = KINDS.get((int) in.number(1));
    boolean tombstone = in.number(1) == TOMBSTONE;
    Edit.Former[] former = new Edit.Former[(int) in.number(COLUMN)];
    RowImage row = new RowImage(shape, in.values(), in.values(), tombstone, false, keyHash);
    for (int i = 0; i < former.length; i++) {
      former[i] = new Edit.Former((int) in.number(COLUMN), in.value(), in.number(1) != 0);
    }
    return kind == Edit.Kind.NONE ? row : row.edited(new Edit(kind, List.of(former)), false);
  }

  /**
   * @param changes unpacked from {@link #packChanges}
   * @param before the row that the patch has changed
   */
  static RowImage complete(RowImage changes, RowImage before) {
    List<SqliteValue> values = new ArrayList<>(before.values());
    for (int i = 0; i < changes.values().size(); i++) {
      values.set(changes.edit().former().get(i).column(), changes.values().get(i));
    }
    return changes.with(List.copyOf(values));
  }

  private static int size(List<SqliteValue> values) {
    int size = 0;
    for (int i = 0, count = values.size(); i < count; i++) {
      size += size(values.get(i));
    }
    return size;
  }

  private static int size(SqliteValue value) {
    if (value instanceof SqliteValue.Text text) {
      return 1 + Integer.BYTES + text.bytes().length;
    }
    if (value instanceof SqliteValue.Blob blob) {
      return 1 + Integer.BYTES + blob.bytes().length;
    }
    return value instanceof SqliteValue.Null ? 1 : 1 + Long.BYTES;
  }

  private void write(List<SqliteValue> values) {
    int count = values.size();
    write(count, COLUMN);
    for (int i = 0; i < count; i++) {
      write(values.get(i));
    }
  }

  private void write(SqliteValue value) {
    if (value instanceof SqliteValue.Int integer) {
      bytes[at++] = INTEGER;
      write(integer.value(), Long.BYTES);
    } else if (value instanceof SqliteValue.Text text) {
      write(TEXT, text.bytes());
    } else if (value instanceof SqliteValue.Blob blob) {
      write(BLOB, blob.bytes());
    } else if (value instanceof SqliteValue.Real real) {
      bytes[at++] = REAL;
      write(Double.doubleToRawLongBits(real.value()), Long.BYTES);
    } else {
      bytes[at++] = NULL;
    }
  }

  private void write(byte type, byte[] content) {
    bytes[at++] = type;
    write(content.length, Integer.BYTES);
    System.arraycopy(content, 0, bytes, at, content.length);
    at += content.length;
  }

  /** Java's first compiler, which small servers use, makes a ByteBuffer slower than this loop. */
  private void write(long number, int length) {
    for (int i = 0; i < length; i++) {
      bytes[at + i] = (byte) (number >>> (Byte.SIZE * i));
    }
    at += length;
  }

  private long number(int length) {
    long number = 0;
    for (int i = 0; i < length; i++) {
      number |= (bytes[at + i] & 0xffL) << (Byte.SIZE * i);
    }
    at += length;
    return number;
  }

  private List<SqliteValue> values() {
    SqliteValue[] values = new SqliteValue[(int) number(COLUMN)];
    for (int i = 0; i < values.length; i++) {
      values[i] = value();
    }
    return List.of(values);
  }

  private SqliteValue value() {
    return switch (bytes[at++]) {
      case INTEGER -> new SqliteValue.Int(number(Long.BYTES));
      case REAL -> new SqliteValue.Real(Double.longBitsToDouble(number(Long.BYTES)));
      case TEXT -> new SqliteValue.Text(content());
      case BLOB -> new SqliteValue.Blob(content());
      default -> SqliteValue.Null.NULL;
    };
  }

  private byte[] content() {
    int length = (int) number(Integer.BYTES);
    at += length;
    return Arrays.copyOfRange(bytes, at - length, at);
  }
}
