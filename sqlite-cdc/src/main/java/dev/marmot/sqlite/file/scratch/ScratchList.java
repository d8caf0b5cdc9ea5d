package dev.marmot.sqlite.file.scratch;

import java.nio.LongBuffer;
import java.util.AbstractList;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.RandomAccess;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/** A list of {@link Scratch}. */
final class ScratchList<V> extends AbstractList<V> implements RandomAccess {
  private static final int FIRST_CAPACITY = 4;
  private static final LongBuffer NONE = LongBuffer.allocate(0);

  private final Scratch scratch;
  private final ToLongFunction<V> bytes;

  /** Empty once the elements are on disk. */
  private List<V> heap = new ArrayList<>();

  private @Nullable ScratchValues disk;
  private LongBuffer addresses = NONE;
  private int stored;

  ScratchList(Scratch scratch, ToLongFunction<V> bytes) {
    this.bytes = bytes;
    this.scratch = scratch;
  }

  @Override
  public int size() {
    return disk == null ? heap.size() : stored;
  }

  @Override
  @SuppressWarnings("unchecked") // nothing else is written there
  public V get(int index) {
    return disk == null
        ? heap.get(index)
        : (V) Objects.requireNonNull(disk.read(addresses.get(Objects.checkIndex(index, stored))));
  }

  @Override
  public V set(int index, V element) {
    V former = get(index);
    if (disk == null) {
      heap.set(index, element);
    } else {
      addresses.put(index, disk.write(element));
    }
    return former;
  }

  @Override
  public boolean add(V element) {
    ScratchValues values = disk == null ? scratch.admit(bytes.applyAsLong(element)) : disk;
    if (values == null) {
      return heap.add(element);
    }
    if (disk == null) {
      heap.forEach(it -> store(values, it));
      heap = List.of();
      disk = values;
    }
    store(values, element);
    return true;
  }

  private void store(ScratchValues values, V element) {
    if (stored == addresses.capacity()) {
      addresses =
          values.file().longs(Math.max(FIRST_CAPACITY, 2 * stored)).put(0, addresses, 0, stored);
    }
    addresses.put(stored++, values.write(element));
  }
}
