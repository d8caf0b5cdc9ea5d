package dev.marmot.sqlite.machine;

import dev.marmot.sqlite.ChangeSet;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.RowMove;
import dev.marmot.sqlite.TableShape;
import dev.marmot.sqlite.apply.ApplyTransaction;
import dev.marmot.sqlite.schema.NameIds;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;

/**
 * The largest key that each node has inserted into each table with key blocks, and the largest
 * outside its own blocks. They tell, the same on every node, whether a row can have collided when
 * the writer window has forgotten that. Confined to one apply transaction.
 *
 * <p>They are kept with the moves, under the negative of the node's id.
 */
final class InsertedKeys {
  private static final int ANY = 0;
  private static final int IN_FOREIGN_BLOCK = 1;

  /** In place of that: SQLite has chosen the key, so its row can be evicted. */
  private static final int OVERRUN = 2;

  private record Place(int origin, long table, long kind) {}

  private final ApplyTransaction tx;
  private final Map<Place, Long> unwritten = new HashMap<>();

  InsertedKeys(ApplyTransaction tx) {
    this.tx = tx;
  }

  /**
   * @param changes as it was captured
   */
  void add(ChangeSet changes) {
    TableShape shape = null;
    long table = 0;
    long[] largest = new long[OVERRUN + 1];
    // Keys mostly ascend, so from the end few of them need the map.
    for (int i = changes.rows().size() - 1; i >= 0; i--) {
      RowImage image = changes.rows().get(i);
      if (image.ownership() != RowImage.KeyOwnership.NONE && image.rowid().isPresent()) {
        if (!image.shape().equals(shape)) {
          shape = image.shape();
          table = NameIds.table(shape);
          Arrays.fill(largest, Long.MIN_VALUE);
        }
        long key = image.rowid().getAsLong();
        raise(largest, changes.origin(), table, ANY, key);
        if (image.ownership() == RowImage.KeyOwnership.FOREIGN) {
          int kind = image.movable() ? OVERRUN : IN_FOREIGN_BLOCK;
          raise(largest, changes.origin(), table, kind, key);
        }
      }
    }
  }

  private void raise(long[] largest, int origin, long table, int kind, long key) {
    if (key > largest[kind]) {
      largest[kind] = key;
      unwritten.merge(new Place(origin, table, kind), key, Math::max);
    }
  }

  /**
   * SQLite chose the key above all that its origin had seen, so a larger one of another node is
   * concurrent.
   */
  boolean mayCollide(int origin, RowImage image) {
    return reaches(
        origin, image, image.ownership() == RowImage.KeyOwnership.OWN ? IN_FOREIGN_BLOCK : ANY);
  }

  /** Whether another node's row under the key can only be one that has overrun its block. */
  boolean mayEvict(int origin, RowImage image) {
    return image.ownership() == RowImage.KeyOwnership.OWN
        && reaches(origin, image, OVERRUN)
        && !reaches(origin, image, IN_FOREIGN_BLOCK);
  }

  private boolean reaches(int origin, RowImage image, int kind) {
    long table = NameIds.table(image.shape());
    return tx.state().minEpoch().keySet().stream()
        .anyMatch(
            other ->
                other != origin
                    && largest(new Place(other, table, kind)) >= image.rowid().orElseThrow());
  }

  /** Of all nodes, in the table of an image. */
  long largest(RowImage image) {
    long table = NameIds.table(image.shape());
    return tx.state().minEpoch().keySet().stream()
        .mapToLong(origin -> largest(new Place(origin, table, ANY)))
        .max()
        .orElse(0);
  }

  private long largest(Place place) {
    return Math.max(unwritten.getOrDefault(place, Long.MIN_VALUE), stored(place));
  }

  private long stored(Place place) {
    return tx.moveOf(-place.origin(), Long.toString(place.table()), place.kind())
        .map(RowMove::to)
        .orElse(Long.MIN_VALUE);
  }

  /** Call before the commit. */
  void write() {
    unwritten.forEach(
        (place, key) -> {
          if (key > stored(place)) {
            tx.move(
                new RowMove(
                    -place.origin(), 0, Long.toString(place.table()), place.kind(), key, 0));
          }
        });
    unwritten.clear();
  }
}
