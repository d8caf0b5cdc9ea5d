package dev.marmot.node.replication.apply;

import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.RowPatches;
import dev.marmot.sqlite.codec.Slicer;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Other nodes' newest patches under pending keys whose ordered rows are not known here. The whole
 * row that follows overwrites them, and it may be that no node knows that row to log it. Confined
 * to the applier thread.
 */
final class UnmergedPatches {
  private static final long MOST_BYTES = 4 << 20;
  private static final int MAX_KEYS = 100_000;

  private final Map<Long, Patched> rows = new LinkedHashMap<>();
  private long bytes;

  /** Hashes of the keys without a before-image whose local rows have every ordered patch so far. */
  private final Set<Long> rebased = new HashSet<>();

  private record Patched(RowImage row, long position) {}

  /**
   * @param previous the position of the write of its key before it
   */
  void add(RowImage patch, long previous, long position) {
    RowImage row =
        at(patch, previous).map(it -> RowPatches.apply(it, patch)).orElse(patch.content());
    remove(patch.keyHash());
    rows.put(patch.keyHash(), new Patched(row, position));
    bytes += Slicer.rawBytes(row);
    while (bytes > MOST_BYTES) {
      remove(rows.keySet().iterator().next());
    }
  }

  private void remove(long keyHash) {
    Patched former = rows.remove(keyHash);
    bytes -= former == null ? 0 : Slicer.rawBytes(former.row());
  }

  /** A row with the values that the patches up to this position have written. */
  Optional<RowImage> at(RowImage key, long position) {
    return Optional.ofNullable(rows.get(key.keyHash()))
        .filter(it -> it.position() == position)
        .map(Patched::row);
  }

  /** The first write arrives under a pending key without a before-image. */
  void beginRebasing(RowImage key) {
    if (rebased.size() >= MAX_KEYS) {
      rebased.clear();
    }
    rebased.add(key.keyHash());
  }

  /** The local row lacks an ordered write, or has got its before-image. */
  void endRebasing(RowImage key) {
    rebased.remove(key.keyHash());
  }

  /** Whether the local row differs from the ordered row only by its pending writes. */
  boolean isRebased(RowImage key) {
    return rebased.contains(key.keyHash());
  }
}
