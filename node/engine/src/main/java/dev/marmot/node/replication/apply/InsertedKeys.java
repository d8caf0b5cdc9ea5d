package dev.marmot.node.replication.apply;

import dev.marmot.node.replication.order.ChangeSet;
import dev.marmot.sqlite.ApplyTransaction;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.RowMove;
import dev.marmot.sqlite.TableShape;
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
    long[] largest = {Long.MIN_VALUE, Long.MIN_VALUE};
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
        int last = image.ownership() == RowImage.KeyOwnership.FOREIGN ? IN_FOREIGN_BLOCK : ANY;
        for (int kind = ANY; kind <= last; kind++) {
          if (key > largest[kind]) {
            largest[kind] = key;
            unwritten.merge(new Place(changes.origin(), table, kind), key, Math::max);
          }
        }
      }
    }
  }

  /**
   * SQLite chose the key above all that its origin had seen, so a larger one of another node is
   * concurrent.
   */
  boolean mayCollide(int origin, RowImage image) {
    long kind = image.ownership() == RowImage.KeyOwnership.OWN ? IN_FOREIGN_BLOCK : ANY;
    long table = NameIds.table(image.shape());
    return tx.state().minEpoch().keySet().stream()
        .anyMatch(
            other ->
                other != origin
                    && largest(new Place(other, table, kind)) >= image.rowid().orElseThrow());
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
