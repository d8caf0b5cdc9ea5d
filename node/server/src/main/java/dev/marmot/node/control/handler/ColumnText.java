package dev.marmot.node.control.handler;

import dev.marmot.proto.v1.ColumnValue;
import dev.marmot.sqlite.LargeValue;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.file.db.ValueBytes;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.Charset;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;

/**
 * The values of one row with their storage classes, readable and without loss up to a size: what is
 * longer is cut, and says so. Confined to one thread.
 */
final class ColumnText {
  static final int VALUE_BYTES = 64 << 10;
  static final int ROW_BYTES = 1 << 20;

  private final Charset charset;
  private final int valueBytes;
  private int left;

  ColumnText(Charset charset) {
    this(charset, VALUE_BYTES, ROW_BYTES);
  }

  private ColumnText(Charset charset, int valueBytes, int rowBytes) {
    this.charset = charset;
    this.valueBytes = valueBytes;
    this.left = rowBytes;
  }

  /** One that truncates nothing. */
  static ColumnText whole(Charset charset) {
    return new ColumnText(charset, Integer.MAX_VALUE, Integer.MAX_VALUE);
  }

  List<ColumnValue> key(RowImage image) {
    return image.shape().rowidKey()
        ? of(List.of("rowid"), image.key())
        : of(image.shape().keyColumns(), image.key());
  }

  List<ColumnValue> values(RowImage image) {
    return image.tombstone() ? List.of() : of(image.shape().columns(), image.values());
  }

  private List<ColumnValue> of(List<String> columns, List<SqliteValue> values) {
    List<ColumnValue> all = new ArrayList<>(values.size());
    for (int i = 0; i < values.size(); i++) {
      ColumnValue.Builder value = ColumnValue.newBuilder().setColumn(columns.get(i));
      render(values.get(i), value);
      all.add(value.build());
    }
    return all;
  }

  private void render(SqliteValue value, ColumnValue.Builder to) {
    if (value instanceof SqliteValue.Int integer) {
      to.setStorageClass("INTEGER").setValue(Long.toString(integer.value()));
    } else if (value instanceof SqliteValue.Real real) {
      to.setStorageClass("REAL").setValue(Double.toString(real.value()));
    } else if (value instanceof SqliteValue.Text text) {
      text(text.bytes(), to.setStorageClass("TEXT"));
    } else if (value instanceof SqliteValue.Blob blob) {
      hex(blob.bytes(), to.setStorageClass("BLOB"));
    } else if (value instanceof LargeValue large) {
      byte[] start = ValueBytes.exist(large) ? ValueBytes.read(large, 0, VALUE_BYTES) : new byte[0];
      // The cut may have split a character.
      render(large.with(large.text() ? new String(start, charset).getBytes(charset) : start), to);
      to.setTruncated(true).setSha256(large.digest());
    } else {
      to.setStorageClass("NULL");
    }
  }

  private void text(byte[] bytes, ColumnValue.Builder to) {
    try {
      String text = charset.newDecoder().decode(ByteBuffer.wrap(bytes)).toString();
      int most = Math.min(valueBytes, left);
      if (text.length() > most) {
        // Never half a character.
        int end = most > 0 && Character.isHighSurrogate(text.charAt(most - 1)) ? most - 1 : most;
        text = text.substring(0, end);
        to.setTruncated(true);
      }
      left -= text.length();
      to.setValue(text);
    } catch (CharacterCodingException e) {
      hex(bytes, to); // bytes that are no text in this encoding: SQLite stores them as they are
    }
  }

  private void hex(byte[] bytes, ColumnValue.Builder to) {
    int most = Math.min(valueBytes, left) / 2;
    byte[] shown = bytes.length > most ? Arrays.copyOf(bytes, most) : bytes;
    left -= 2 * shown.length;
    to.setHex(true)
        .setTruncated(shown.length < bytes.length)
        .setValue(HexFormat.of().formatHex(shown));
  }
}
