package dev.marmot.sqlite;

import java.util.concurrent.ThreadLocalRandom;
import org.jspecify.annotations.Nullable;

/**
 * Values by the hash of a key, without an object for each: every row passes through such a map, and
 * stays just long enough to be copied by the garbage collector. Linear probing (Knuth, The Art of
 * Computer Programming 3, section 6.4, algorithms L and R). Confined to one thread.
 */
public final class KeyHashMap<V> {
  private static final int FIRST_SLOTS = 16;

  /** Drawn, so that nobody can choose keys that crowd one slot. It decides no result. */
  private final long spread = ThreadLocalRandom.current().nextLong();

  private long[] hashes = new long[FIRST_SLOTS];

  /** Null where a slot is free; at least a third are. */
  private @Nullable Object[] values = new Object[FIRST_SLOTS];

  private int size;
  private int shift = Long.numberOfLeadingZeros(FIRST_SLOTS - 1L);

  @SuppressWarnings("unchecked") // nothing else is put there
  public @Nullable V get(long hash) {
    return (V) values[slot(hash)];
  }

  public void put(long hash, V value) {
    int slot = slot(hash);
    size += values[slot] == null ? 1 : 0;
    hashes[slot] = hash;
    values[slot] = value;
    if (3L * size > 2L * values.length) {
      grow();
    }
  }

  /** Does nothing where the hash has another value by now. */
  public void remove(long hash, V value) {
    int free = slot(hash);
    if (!value.equals(values[free])) {
      return;
    }
    int mask = values.length - 1;
    for (int next = (free + 1) & mask; values[next] != null; next = (next + 1) & mask) {
      if (((next - home(hashes[next])) & mask) >= ((next - free) & mask)) {
        hashes[free] = hashes[next];
        values[free] = values[next];
        free = next;
      }
    }
    values[free] = null;
    size--;
  }

  private int home(long hash) {
    return (int) (((hash ^ spread) * 0x9E3779B97F4A7C15L) >>> shift);
  }

  /** Where it is, or would be put. */
  private int slot(long hash) {
    int slot = home(hash);
    while (values[slot] != null && hashes[slot] != hash) {
      slot = (slot + 1) & (values.length - 1);
    }
    return slot;
  }

  private void grow() {
    long[] oldHashes = hashes;
    @Nullable Object[] oldValues = values;
    hashes = new long[2 * oldHashes.length];
    values = new Object[hashes.length];
    shift--;
    for (int i = 0; i < oldHashes.length; i++) {
      if (oldValues[i] != null) {
        int slot = slot(oldHashes[i]);
        hashes[slot] = oldHashes[i];
        values[slot] = oldValues[i];
      }
    }
  }
}
