package dev.marmot.sqlite.file.scratch;

import com.dynatrace.hash4j.hashing.Hashing;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.TableShape;
import dev.marmot.sqlite.file.codec.Slicer;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Writes the elements of {@link Scratch} collections to their file, and reads them back. A row that
 * several elements hold is usually written once. Confined to one thread.
 */
final class ScratchValues {
  /** The rows that were used last stay on the heap, up to so many bytes. */
  private static final int RECENT_BYTES = 256 << 10;

  // The first byte of a value says what follows.
  private static final byte NULL = 0;
  private static final byte FALSE = 1;
  private static final byte TRUE = 2;
  private static final byte INT = 3;
  private static final byte LONG = 4;
  private static final byte DOUBLE = 5;
  private static final byte BYTES = 6;
  private static final byte LIST = 7;
  private static final byte OPTIONAL = 8;
  private static final byte SHARED = 9;
  private static final byte RECORD = 10;
  private static final byte ROW = 11;
  private static final byte INTEGER_VALUE = 12;

  private final ScratchFile file;
  private final List<Object> shared = new ArrayList<>();
  private final Map<Object, Integer> sharedIndexes = new HashMap<>();
  private final IdentityHashMap<RowImage, Long> recentAddresses = new IdentityHashMap<>();
  private final Map<Long, RowImage> recentRows = new HashMap<>();
  private long recentBytes;

  /** The values that are being written, each behind the one that holds it. */
  private ByteBuffer out = ByteBuffer.allocate(1 << 10).order(ByteOrder.nativeOrder());

  ScratchValues(ScratchFile file) {
    this.file = file;
  }

  ScratchFile file() {
    return file;
  }

  /** Returns its address. */
  long write(@Nullable Object value) {
    int start = out.position();
    put(value, true);
    return flush(start);
  }

  /** Equal for equal values. Like the hash of a row's key, it stands for its value. */
  long hash(Object value) {
    if (value instanceof Long number) {
      return number;
    }
    put(value, false);
    long hash = Hashing.xxh3_64().hashBytesToLong(out.array(), 0, out.position());
    out.clear();
    return hash;
  }

  private long flush(int start) {
    long address = file.append(out.slice(start, out.position() - start));
    out.position(start);
    return address;
  }

  private void put(@Nullable Object value, boolean rowsByAddress) {
    switch (value) {
      case null -> tag(NULL, 0);
      case Boolean flag -> tag(flag ? TRUE : FALSE, 0);
      case Long number -> tag(LONG, Long.BYTES).putLong(number);
      case Integer number -> tag(INT, Integer.BYTES).putInt(number);
      case SqliteValue.Int number -> tag(INTEGER_VALUE, Long.BYTES).putLong(number.value());
      case Double number -> tag(DOUBLE, Double.BYTES).putDouble(number);
      case byte[] bytes -> tag(BYTES, Integer.BYTES + bytes.length).putInt(bytes.length).put(bytes);
      case RowImage row when rowsByAddress -> {
        long address = addressOf(row);
        tag(ROW, Long.BYTES).putLong(address);
      }
      case List<?> list -> {
        tag(LIST, Integer.BYTES).putInt(list.size());
        for (int i = 0; i < list.size(); i++) {
          put(list.get(i), rowsByAddress);
        }
      }
      case Optional<?> optional -> {
        tag(OPTIONAL, 0);
        put(optional.orElse(null), rowsByAddress);
      }
      case Enum<?> _, String _, TableShape _, Scratch.Shared _ -> putShared(SHARED, value);
      case Record record -> putRecord(record, rowsByAddress);
      default ->
          throw new IllegalArgumentException("cannot keep a " + value.getClass() + " on disk");
    }
  }

  private ByteBuffer tag(byte tag, int following) {
    if (out.remaining() <= following) {
      out =
          ByteBuffer.allocate(2 * out.position() + 1 + following)
              .order(out.order())
              .put(out.flip());
    }
    return out.put(tag);
  }

  private void putShared(byte tag, Object value) {
    Integer index = sharedIndexes.get(value);
    if (index == null) {
      index = shared.size();
      shared.add(value);
      sharedIndexes.put(value, index);
    }
    tag(tag, Integer.BYTES).putInt(index);
  }

  private void putRecord(Record record, boolean rowsByAddress) {
    RecordType type = RecordType.of(record);
    putShared(RECORD, type);
    for (int i = 0; i < type.size(); i++) {
      put(type.component(record, i), rowsByAddress);
    }
  }

  private long addressOf(RowImage row) {
    Long address = recentAddresses.get(row);
    if (address == null) {
      int start = out.position();
      putRecord(row, true);
      address = flush(start);
      remember(row, address);
    }
    return address;
  }

  private void remember(RowImage row, Long address) {
    recentBytes += Slicer.rawBytes(row);
    if (recentBytes > RECENT_BYTES) {
      recentAddresses.clear();
      recentRows.clear();
      recentBytes = 0;
    }
    recentAddresses.put(row, address);
    recentRows.put(address, row);
  }

  @Nullable Object read(long address) {
    return get(file.from(address));
  }

  private @Nullable Object get(ByteBuffer in) {
    byte tag = in.get();
    return switch (tag) {
      case NULL -> null;
      case FALSE, TRUE -> tag == TRUE;
      case INT -> in.getInt();
      case LONG -> in.getLong();
      case INTEGER_VALUE -> new SqliteValue.Int(in.getLong());
      case DOUBLE -> in.getDouble();
      case BYTES -> {
        byte[] bytes = new byte[in.getInt()];
        in.get(bytes);
        yield bytes;
      }
      case LIST -> List.of(get(in, in.getInt()));
      case OPTIONAL -> Optional.ofNullable(get(in));
      case SHARED -> shared.get(in.getInt());
      case RECORD -> {
        RecordType type = (RecordType) shared.get(in.getInt());
        yield type.create(get(in, type.size()));
      }
      case ROW -> rowAt(in.getLong());
      default -> throw new IllegalStateException("a temporary file holds the unknown tag " + tag);
    };
  }

  private @Nullable Object[] get(ByteBuffer in, int count) {
    @Nullable Object[] values = new Object[count];
    for (int i = 0; i < count; i++) {
      values[i] = get(in);
    }
    return values;
  }

  private RowImage rowAt(Long address) {
    RowImage row = recentRows.get(address);
    if (row == null) {
      row = (RowImage) Objects.requireNonNull(read(address));
      remember(row, address);
    }
    return row;
  }
}
