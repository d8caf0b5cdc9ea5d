package dev.marmot.sqlite.file.bookkeeping;

import dev.marmot.sqlite.WriterEntry;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.function.Consumer;

/**
 * The writers that one transaction adds, as one value: most have one key, and a row of the table
 * for each would take most of the time for which the transaction holds the write lock.
 */
public final class WriterEntries {
  private static final int HEADER = 2 * Long.BYTES + 3 * Integer.BYTES;

  private WriterEntries() {}

  public static byte[] encode(List<WriterEntry> entries) {
    int keys = entries.stream().mapToInt(entry -> entry.keyHashes().length).sum();
    ByteBuffer bytes = ByteBuffer.allocate(entries.size() * HEADER + keys * Long.BYTES);
    for (WriterEntry entry : entries) {
      bytes.putLong(entry.position()).putInt(entry.slot()).putInt(entry.origin());
      bytes.putLong(entry.file()).putInt(entry.keyHashes().length);
      for (long hash : entry.keyHashes()) {
        bytes.putLong(hash);
      }
    }
    return bytes.array();
  }

  public static void decode(byte[] value, Consumer<WriterEntry> visitor) {
    ByteBuffer bytes = ByteBuffer.wrap(value);
    while (bytes.hasRemaining()) {
      long position = bytes.getLong();
      int slot = bytes.getInt();
      int origin = bytes.getInt();
      long file = bytes.getLong();
      long[] hashes = new long[bytes.getInt()];
      bytes.asLongBuffer().get(hashes);
      bytes.position(bytes.position() + hashes.length * Long.BYTES);
      visitor.accept(new WriterEntry(position, slot, origin, file, hashes));
    }
  }
}
