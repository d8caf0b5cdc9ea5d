package dev.marmot.sqlite.capture.patch;

import dev.marmot.sqlite.Edit;
import dev.marmot.sqlite.LargeValue;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.TableShape;
import java.util.Arrays;
import java.util.List;

/**
 * A row's content and edit as one array, without its shape. As objects, the images of a bulk update
 * take twice the memory. The mirror stores former rows in this form. An instance is a cursor in one
 * array.
 */
final class PackedRows {
  private static final List<Edit.Kind> KINDS = List.of(Edit.Kind.values());

  /** The kind and the form. */
  private static final int HEADER_BYTES = 2;

  // Forms.
  private static final byte ROW = 0;
  private static final byte TOMBSTONE = 1;

  /** A count from here on takes four more bytes. */
  private static final int LARGE = 0xff;

  // Types of values; that of an integer is its length.
  private static final byte NULL = 9;
  private static final byte REAL = 10;
  private static final byte TEXT = 11;
  private static final byte BLOB = 12;
  private static final byte REFERENCE = 13;

  private final byte[] bytes;
  private int at;

  private PackedRows(byte[] bytes) {
    this.bytes = bytes;
  }

  static byte[] pack(RowImage row) {
    List<SqliteValue> values = row.values();
    List<Edit.Former> former = row.edit().former();
    int changed = former.size();
    int size = HEADER_BYTES + countBytes(changed) + size(row.key()) + size(values);
    for (int i = 0; i < changed; i++) {
      size += countBytes(former.get(i).column()) + size(former.get(i).value()) + 1;
    }
    PackedRows out = new PackedRows(new byte[size]);
    out.writeCount(row.edit().kind().number());
    out.writeCount(row.tombstone() ? TOMBSTONE : ROW);
    out.writeCount(changed);
    out.write(row.key());
    out.write(values);
    for (int i = 0; i < changed; i++) {
      Edit.Former one = former.get(i);
      out.writeCount(one.column());
      out.write(one.value());
      out.writeCount(one.counter() ? 1 : 0);
    }
    return out.bytes;
  }

  static boolean isPatch(byte[] packed) {
    return Edit.of(KINDS.get(packed[0])).isPatch();
  }

  static RowImage unpack(byte[] packed, TableShape shape, long keyHash) {
    PackedRows in = new PackedRows(packed);
    Edit.Kind kind = KINDS.get(in.count());
    boolean tombstone = in.count() == TOMBSTONE;
    Edit.Former[] former = new Edit.Former[in.count()];
    RowImage row = new RowImage(shape, in.values(), in.values(), tombstone, false, keyHash);
    for (int i = 0; i < former.length; i++) {
      former[i] = new Edit.Former(in.count(), in.value(), in.count() != 0);
    }
    return kind == Edit.Kind.NONE ? row : row.edited(new Edit(kind, List.of(former)), false);
  }

  private static int size(List<SqliteValue> values) {
    int size = countBytes(values.size());
    for (int i = 0, count = values.size(); i < count; i++) {
      size += size(values.get(i));
    }
    return size;
  }

  private static int size(SqliteValue value) {
    if (value instanceof SqliteValue.Text text) {
      return 1 + countBytes(text.bytes().length) + text.bytes().length;
    }
    if (value instanceof SqliteValue.Blob blob) {
      return 1 + countBytes(blob.bytes().length) + blob.bytes().length;
    }
    if (value instanceof SqliteValue.Int integer) {
      return 1 + length(integer.value());
    }
    if (value instanceof LargeValue) {
      return 2 + LargeValue.REFERENCE_BYTES;
    }
    return value instanceof SqliteValue.Null ? 1 : 1 + Long.BYTES;
  }

  /** Bytes of an integer without its leading zeros. */
  private static int length(long integer) {
    return Long.BYTES - Long.numberOfLeadingZeros(integer) / Byte.SIZE;
  }

  private static int countBytes(int count) {
    return count < LARGE ? 1 : 1 + Integer.BYTES;
  }

  private void writeCount(int count) {
    bytes[at++] = (byte) Math.min(count, LARGE);
    if (count >= LARGE) {
      write(count, Integer.BYTES);
    }
  }

  private int count() {
    int first = bytes[at++] & 0xff;
    return first < LARGE ? first : (int) number(Integer.BYTES);
  }

  private void write(List<SqliteValue> values) {
    int count = values.size();
    writeCount(count);
    for (int i = 0; i < count; i++) {
      write(values.get(i));
    }
  }

  private void write(SqliteValue value) {
    if (value instanceof SqliteValue.Int integer) {
      int length = length(integer.value());
      bytes[at++] = (byte) length;
      write(integer.value(), length);
    } else if (value instanceof SqliteValue.Text text) {
      write(TEXT, text.bytes());
    } else if (value instanceof SqliteValue.Blob blob) {
      write(BLOB, blob.bytes());
    } else if (value instanceof LargeValue large) {
      write(REFERENCE, large.reference());
    } else if (value instanceof SqliteValue.Real real) {
      bytes[at++] = REAL;
      write(Double.doubleToRawLongBits(real.value()), Long.BYTES);
    } else {
      bytes[at++] = NULL;
    }
  }

  private void write(byte type, byte[] content) {
    bytes[at++] = type;
    writeCount(content.length);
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
    SqliteValue[] values = new SqliteValue[count()];
    for (int i = 0; i < values.length; i++) {
      values[i] = value();
    }
    return List.of(values);
  }

  private SqliteValue value() {
    byte type = bytes[at++];
    return switch (type) {
      case NULL -> SqliteValue.Null.NULL;
      case REAL -> new SqliteValue.Real(Double.longBitsToDouble(number(Long.BYTES)));
      case TEXT -> new SqliteValue.Text(content());
      case BLOB -> new SqliteValue.Blob(content());
      case REFERENCE -> LargeValue.of(content(), 0);
      default -> new SqliteValue.Int(number(type));
    };
  }

  private byte[] content() {
    int length = count();
    at += length;
    return Arrays.copyOfRange(bytes, at - length, at);
  }
}
