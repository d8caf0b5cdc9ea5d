package dev.marmot.sqlite.file.scratch;

import java.nio.LongBuffer;
import java.util.AbstractMap;
import java.util.AbstractSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** A map of {@link Scratch}. Its views cannot change it. */
final class ScratchMap<K, V> extends AbstractMap<K, V> {
  private final Scratch scratch;

  /** Empty once the entries are on disk. */
  private Map<K, V> heap = new LinkedHashMap<>();

  private @Nullable OnDisk disk;

  ScratchMap(Scratch scratch) {
    this.scratch = scratch;
  }

  @Override
  public int size() {
    return disk == null ? heap.size() : disk.size;
  }

  @Override
  public boolean containsKey(Object key) {
    return disk == null ? heap.containsKey(key) : disk.find(key) >= 0;
  }

  @Override
  public @Nullable V get(Object key) {
    return disk == null ? heap.get(key) : disk.value(disk.find(key));
  }

  @Override
  public @Nullable V remove(Object key) {
    return disk == null ? heap.remove(key) : disk.remove(key);
  }

  @Override
  public @Nullable V put(K key, V value) {
    if (disk != null) {
      return disk.put(key, value);
    }
    V former = heap.put(key, value);
    ScratchValues values = former == null ? scratch.admit(Scratch.ELEMENT_BYTES) : null;
    if (values != null) {
      disk = new OnDisk(values);
      heap.forEach(disk::put);
      heap = Map.of();
    }
    return former;
  }

  @Override
  public Set<Entry<K, V>> entrySet() {
    return new AbstractSet<>() {
      @Override
      public Iterator<Entry<K, V>> iterator() {
        return disk == null ? heap.entrySet().iterator() : disk.iterator();
      }

      @Override
      public int size() {
        return ScratchMap.this.size();
      }
    };
  }

  /** The entries in the order of insertion, and a table with linear probing that finds them. */
  private final class OnDisk {
    // An entry has the hash of its key, and the addresses of key and value.
    private static final int WIDTH = 3;
    private static final long REMOVED = -1;
    private static final int FIRST_CAPACITY = 4;

    /** Drawn, so that nobody can choose keys that crowd one slot. It decides no result. */
    private final long spread = ThreadLocalRandom.current().nextLong();

    private final ScratchValues values;
    private LongBuffer entries;

    /** For each hash, one more than the number of its newest entry. At least half are free. */
    private LongBuffer slots;

    private int count;
    private int size;

    OnDisk(ScratchValues values) {
      this.values = values;
      entries = values.file().longs(WIDTH * FIRST_CAPACITY);
      slots = values.file().longs(2 * FIRST_CAPACITY);
    }

    private int slot(long hash) {
      int mask = slots.capacity() - 1;
      int slot = (int) (((hash ^ spread) * 0x9E3779B97F4A7C15L) >>> Integer.SIZE) & mask;
      while (slots.get(slot) != 0 && entries.get(WIDTH * ((int) slots.get(slot) - 1)) != hash) {
        slot = (slot + 1) & mask;
      }
      return slot;
    }

    /** The number of the key's entry; -1 if it has none. */
    int find(Object key) {
      return find(values.hash(key));
    }

    private int find(long hash) {
      int entry = (int) slots.get(slot(hash)) - 1;
      return entry >= 0 && isLive(entry) ? entry : -1;
    }

    private boolean isLive(int entry) {
      return entries.get(WIDTH * entry + 2) != REMOVED;
    }

    @SuppressWarnings("unchecked") // nothing else is written there
    @Nullable V value(int entry) {
      return entry < 0 ? null : (V) values.read(entries.get(WIDTH * entry + 2));
    }

    @Nullable V put(K key, V value) {
      long hash = values.hash(Objects.requireNonNull(key));
      int entry = find(hash);
      V former = value(entry);
      if (entry < 0) {
        if (WIDTH * count == entries.capacity()) {
          grow();
        }
        entry = count++;
        size++;
        entries.put(WIDTH * entry, hash).put(WIDTH * entry + 1, values.write(key));
        slots.put(slot(hash), entry + 1);
      }
      entries.put(WIDTH * entry + 2, values.write(value));
      return former;
    }

    @Nullable V remove(Object key) {
      int entry = find(key);
      V former = value(entry);
      if (entry >= 0) {
        entries.put(WIDTH * entry + 2, REMOVED);
        size--;
      }
      return former;
    }

    private void grow() {
      entries = values.file().longs(2 * WIDTH * count).put(0, entries, 0, WIDTH * count);
      slots = values.file().longs(4 * count);
      for (int entry = 0; entry < count; entry++) {
        slots.put(slot(entries.get(WIDTH * entry)), entry + 1);
      }
    }

    Iterator<Entry<K, V>> iterator() {
      return IntStream.range(0, count).filter(this::isLive).mapToObj(this::entry).iterator();
    }

    @SuppressWarnings("unchecked") // nothing else is written there
    private Entry<K, V> entry(int entry) {
      return Map.entry(
          (K) Objects.requireNonNull(values.read(entries.get(WIDTH * entry + 1))),
          Objects.requireNonNull(value(entry)));
    }
  }
}
