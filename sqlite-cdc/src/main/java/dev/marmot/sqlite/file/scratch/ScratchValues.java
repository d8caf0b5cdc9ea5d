package dev.marmot.sqlite.file.scratch;

import com.dynatrace.hash4j.hashing.Hashing;
import com.google.protobuf.CodedInputStream;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.TableShape;
import dev.marmot.sqlite.file.codec.ChangeSetCodec;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Arrays;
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

  // The first byte of a value says what follows. Numbers are varints.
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
  private static final byte ROW_ADDRESS = 12;
  private static final int MAX_HEAD_BYTES = 11;

  private final ScratchFile file;
  private final List<Object> shared = new ArrayList<>();
  private final Map<Object, Integer> sharedIndexes = new HashMap<>();
  private final IdentityHashMap<RowImage, Long> recentAddresses = new IdentityHashMap<>();
  private final Map<Long, RowImage> recentRows = new HashMap<>();
  private long recentBytes;

  /**
   * The values that are being written, each behind the one that holds it. A buffer's checks would
   * double the time with Java's first compiler.
   */
  private byte[] out = new byte[1 << 10];

  private int size;

  ScratchValues(ScratchFile file) {
    this.file = file;
  }

  ScratchFile file() {
    return file;
  }

  /** Returns its address. */
  long write(@Nullable Object value) {
    if (value instanceof RowImage row) {
      return addressOf(row);
    }
    put(value, true);
    return flush(0);
  }

  /** Equal for equal values. Like the hash of a row's key, it stands for its value. */
  long hash(Object value) {
    if (value instanceof Long number) {
      return number;
    }
    put(value, false);
    long hash = Hashing.xxh3_64().hashBytesToLong(out, 0, size);
    size = 0;
    return hash;
  }

  private long flush(int start) {
    long address = file.append(out, start, size - start);
    size = start;
    return address;
  }

  private void put(@Nullable Object value, boolean rowsByAddress) {
    switch (value) {
      case null -> head(NULL, 0);
      case RowImage row when rowsByAddress -> head(ROW_ADDRESS, addressOf(row));
      case RowImage row -> putRow(row);
      case Boolean flag -> head(flag ? TRUE : FALSE, 0);
      case Long number -> head(LONG, number);
      case Integer number -> head(INT, number);
      case Double number -> head(DOUBLE, Double.doubleToRawLongBits(number));
      case byte[] bytes -> putBytes(bytes);
      case List<?> list -> {
        head(LIST, list.size());
        for (int i = 0; i < list.size(); i++) {
          put(list.get(i), rowsByAddress);
        }
      }
      case Optional<?> optional -> {
        head(OPTIONAL, 0);
        put(optional.orElse(null), rowsByAddress);
      }
      case Enum<?> _, String _, TableShape _, Scratch.Shared _ -> head(SHARED, indexOf(value));
      case Record record -> {
        RecordType type = RecordType.of(record);
        head(RECORD, indexOf(type));
        for (int i = 0; i < type.size(); i++) {
          put(type.component(record, i), rowsByAddress);
        }
      }
      default ->
          throw new IllegalArgumentException("cannot keep a " + value.getClass() + " on disk");
    }
  }

  private void head(byte tag, long number) {
    reserve(MAX_HEAD_BYTES);
    out[size++] = tag;
    long rest = number;
    for (; (rest & ~0x7FL) != 0; rest >>>= 7) {
      out[size++] = (byte) (rest | 0x80);
    }
    out[size++] = (byte) rest;
  }

  private void reserve(int bytes) {
    if (out.length - size < bytes) {
      out = Arrays.copyOf(out, 2 * size + bytes);
    }
  }

  private void putBytes(byte[] bytes) {
    head(BYTES, bytes.length);
    reserve(bytes.length);
    System.arraycopy(bytes, 0, out, size, bytes.length);
    size += bytes.length;
  }

  private void putRow(RowImage row) {
    head(ROW, indexOf(row.shape()));
    putBytes(ChangeSetCodec.encodeRow(row));
  }

  private int indexOf(Object value) {
    Integer index = sharedIndexes.get(value);
    if (index == null) {
      index = shared.size();
      shared.add(value);
      sharedIndexes.put(value, index);
    }
    return index;
  }

  private long addressOf(RowImage row) {
    Long address = recentAddresses.get(row);
    if (address == null) {
      int start = size;
      putRow(row);
      int bytes = size - start;
      address = flush(start);
      remember(row, address, bytes);
    }
    return address;
  }

  private void remember(RowImage row, Long address, int bytes) {
    recentBytes += bytes;
    if (recentBytes > RECENT_BYTES) {
      recentAddresses.clear();
      recentRows.clear();
      recentBytes = 0;
    }
    recentAddresses.put(row, address);
    recentRows.put(address, row);
  }

  @Nullable Object read(long address) {
    RowImage recent = recentRows.get(address);
    if (recent != null) {
      return recent;
    }
    byte[] bytes = file.read(address);
    try {
      Object value = get(CodedInputStream.newInstance(bytes));
      if (value instanceof RowImage row) {
        remember(row, address, bytes.length);
      }
      return value;
    } catch (IOException e) {
      throw new UncheckedIOException("a temporary file holds a damaged value", e);
    }
  }

  private @Nullable Object get(CodedInputStream in) throws IOException {
    byte tag = in.readRawByte();
    long number = in.readRawVarint64();
    return switch (tag) {
      case NULL -> null;
      case FALSE, TRUE -> tag == TRUE;
      case INT -> (int) number;
      case LONG -> number;
      case DOUBLE -> Double.longBitsToDouble(number);
      case BYTES -> in.readRawBytes((int) number);
      case LIST -> List.of(get(in, (int) number));
      case OPTIONAL -> Optional.ofNullable(get(in));
      case SHARED -> shared.get((int) number);
      case RECORD -> {
        RecordType type = (RecordType) shared.get((int) number);
        yield type.create(get(in, type.size()));
      }
      case ROW ->
          ChangeSetCodec.decodeRow(
              (TableShape) shared.get((int) number), (byte[]) Objects.requireNonNull(get(in)));
      case ROW_ADDRESS -> read(number);
      default -> throw new IOException("unknown tag " + tag);
    };
  }

  private @Nullable Object[] get(CodedInputStream in, int count) throws IOException {
    @Nullable Object[] values = new Object[count];
    for (int i = 0; i < count; i++) {
      values[i] = get(in);
    }
    return values;
  }
}
