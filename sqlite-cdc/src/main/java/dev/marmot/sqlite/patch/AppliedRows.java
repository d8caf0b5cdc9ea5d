package dev.marmot.sqlite.patch;

import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.codec.Slicer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * What apply transactions have written since the read snapshot was taken, so that these rows
 * override it. Usually the snapshot moves on before anybody asks. Not thread-safe.
 */
public final class AppliedRows {
  private static final int MOST_ROWS = 10_000;
  private static final long MOST_BYTES = 8 << 20;

  /** Of further rows only the keys are kept, so that all other keys still have before-images. */
  private static final int MOST_KEYS = 200_000;

  private final List<RowImage> rows = new ArrayList<>();
  private final Set<Long> unknown = new HashSet<>();
  private final Map<Long, RowImage> byKey = new HashMap<>();
  private long[] further = {};
  private int furtherKeys;
  private long bytes;
  private boolean incomplete;

  /** The row is stored, or deleted if it is a tombstone. */
  public void add(RowImage row) {
    if (incomplete) {
      return;
    }
    boolean room = rows.size() + byKey.size() < MOST_ROWS;
    bytes += room ? Slicer.rawBytes(row) : 0;
    if (room && bytes <= MOST_BYTES) {
      rows.add(row);
      if (!unknown.isEmpty()) {
        unknown.remove(row.keyHash()); // as under the former key of a renumbered row
      }
    } else {
      addKey(row.keyHash());
    }
  }

  private void addKey(long keyHash) {
    if (furtherKeys + unknown.size() >= MOST_KEYS) {
      addUnknownRows();
      return;
    }
    if (furtherKeys == further.length) {
      further = Arrays.copyOf(further, 2 * furtherKeys + 1);
    }
    further[furtherKeys++] = keyHash;
  }

  /** What is under this key is no before-image. */
  public void addUnknown(long keyHash) {
    unknown.add(keyHash);
  }

  /** The same for all keys. */
  public void addUnknownRows() {
    incomplete = true;
    rows.clear();
  }

  public boolean isEmpty() {
    return !incomplete
        && rows.isEmpty()
        && byKey.isEmpty()
        && unknown.isEmpty()
        && furtherKeys == 0;
  }

  void addAll(AppliedRows later) {
    if (!incomplete
        && rows.size() + byKey.size() + later.rows.size() <= MOST_ROWS
        && bytes + later.bytes <= MOST_BYTES) {
      rows.addAll(later.rows); // they were measured when they were written
      bytes += later.bytes;
    } else {
      later.rows.forEach(this::add);
    }
    unknown.addAll(later.unknown);
    Arrays.stream(later.further, 0, later.furtherKeys).forEach(this::addKey);
    if (later.incomplete) {
      addUnknownRows();
    }
  }

  boolean isUnknown(long keyHash) {
    while (furtherKeys > 0) {
      unknown.add(further[--furtherKeys]);
    }
    return incomplete || unknown.contains(keyHash);
  }

  /** Null if the key was not written. */
  @Nullable RowImage get(long keyHash) {
    rows.forEach(row -> byKey.put(row.keyHash(), row));
    rows.clear();
    return byKey.get(keyHash);
  }
}
