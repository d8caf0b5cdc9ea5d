package dev.marmot.sqlite.patch;

import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.codec.Slicer;
import java.util.ArrayList;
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
  private static final int MOST_ROWS = 50_000;
  private static final long MOST_BYTES = 8 << 20;

  private final List<RowImage> rows = new ArrayList<>();
  private final Set<Long> unknown = new HashSet<>();
  private final Map<Long, RowImage> byKey = new HashMap<>();
  private long bytes;
  private boolean incomplete;

  /** The row is stored, or deleted if it is a tombstone. */
  public void add(RowImage row) {
    bytes += incomplete ? 0 : Slicer.rawBytes(row);
    if (bytes > MOST_BYTES || rows.size() >= MOST_ROWS) {
      addUnknownRows();
    } else if (!incomplete) {
      rows.add(row);
    }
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
    return !incomplete && rows.isEmpty() && byKey.isEmpty() && unknown.isEmpty();
  }

  void addAll(AppliedRows later) {
    rows.addAll(later.rows);
    unknown.addAll(later.unknown);
    if (later.incomplete || rows.size() + byKey.size() > MOST_ROWS) {
      addUnknownRows();
    }
  }

  boolean isUnknown(long keyHash) {
    return incomplete || unknown.contains(keyHash);
  }

  /** Null if the key was not written. */
  @Nullable RowImage get(long keyHash) {
    rows.forEach(row -> byKey.put(row.keyHash(), row));
    rows.clear();
    return byKey.get(keyHash);
  }
}
