package dev.marmot.sqlite.file.document;

import java.nio.ByteBuffer;
import java.util.function.IntSupplier;

/** Reads SQLite's variable-length integers. Pure functions. */
final class Varint {
  private Varint() {}

  static long read(ByteBuffer bytes) {
    return read(() -> Byte.toUnsignedInt(bytes.get()));
  }

  static long read(IntSupplier unsignedBytes) {
    long value = 0;
    for (int i = 0; i < 8; i++) {
      int next = unsignedBytes.getAsInt();
      value = (value << 7) | (next & 0x7f);
      if (next < 0x80) {
        return value;
      }
    }
    return (value << 8) | unsignedBytes.getAsInt();
  }
}
