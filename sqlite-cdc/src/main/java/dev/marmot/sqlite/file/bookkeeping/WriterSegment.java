package dev.marmot.sqlite.file.bookkeeping;

import dev.marmot.sqlite.WriterEntry;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Consecutive writers, searchable by key hash, in about as many bytes as stored. Immutable. */
final class WriterSegment {
  /** Keys, or writers, after which a segment takes no further writer. */
  private static final int FULL = 1 << 16;

  /** The low bits of a hash give way to the index of its writer. */
  private static final long INDEX = FULL - 1;

  private static final long[] NO_KEYS = {};

  private final long[] keys;
  private final long[] positions;
  private final long[] files;
  private final int[] origins;

  private WriterSegment(List<WriterEntry> writers, int keyCount) {
    positions = writers.stream().mapToLong(WriterEntry::position).toArray();
    files = writers.stream().mapToLong(WriterEntry::file).toArray();
    origins = writers.stream().mapToInt(WriterEntry::origin).toArray();
    keys = new long[keyCount];
    int at = 0;
    for (int i = 0; i < writers.size(); i++) {
      for (long hash : writers.get(i).keyHashes()) {
        keys[at++] = (hash & ~INDEX) | i;
      }
    }
    Arrays.sort(keys);
  }

  long lastPosition() {
    return positions[positions.length - 1];
  }

  /** The newest writer of the key, without its slot and keys; null if there is none. */
  @Nullable WriterEntry lastWriter(long keyHash) {
    int found = Arrays.binarySearch(keys, keyHash | INDEX);
    int at = found >= 0 ? found : -found - 2;
    if (at < 0 || (keys[at] | INDEX) != (keyHash | INDEX)) {
      return null;
    }
    int writer = (int) (keys[at] & INDEX);
    return new WriterEntry(positions[writer], 0, origins[writer], files[writer], NO_KEYS);
  }

  /** Cuts a sequence of writers into segments. Confined to one thread. */
  static final class Builder {
    private final Consumer<WriterSegment> sink;
    private final List<WriterEntry> writers = new ArrayList<>();
    private int keyCount;

    Builder(Consumer<WriterSegment> sink) {
      this.sink = sink;
    }

    void add(WriterEntry writer) {
      writers.add(writer);
      keyCount += writer.keyHashes().length;
      if (keyCount >= FULL || writers.size() == FULL) {
        flush();
      }
    }

    void flush() {
      if (!writers.isEmpty()) {
        sink.accept(new WriterSegment(writers, keyCount));
      }
      writers.clear();
      keyCount = 0;
    }
  }
}
