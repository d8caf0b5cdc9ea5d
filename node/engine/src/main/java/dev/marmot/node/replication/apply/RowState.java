package dev.marmot.node.replication.apply;

import dev.marmot.sqlite.MergeTarget;
import dev.marmot.sqlite.ReplicaRow;
import dev.marmot.sqlite.ReplicaStore.WriterEntry;
import dev.marmot.sqlite.RowImage;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * What a node knows of one key when an image arrives for it. Immutable.
 *
 * @param race what other nodes have written that the image's origin had not seen
 * @param ordered the ordered row or tombstone; null if it is not known, or if there is no race
 * @param local null unless the key has pending writes that stay pending
 */
record RowState(Race race, @Nullable RowImage ordered, @Nullable Local local) {
  static final RowState UNCONTENDED = new RowState(Race.NONE, null, null);

  /**
   * What the writer window says, which is the same on every node.
   *
   * @param concurrent if not, a patch's image is the resulting row
   * @param overwrites whether a whole row replaces a write that no conflict entry has yet
   * @param writer the origin of that write; 0 if it is not known
   * @param replacer the write that has deleted or replaced the row that the image means
   */
  record Race(boolean concurrent, boolean overwrites, int writer, @Nullable WriterEntry replacer) {
    static final Race NONE = new Race(false, false, 0, null);
  }

  /**
   * The pending writes of a key.
   *
   * @param seen the ordered values on which they are based; null if these are not known
   * @param inserts whether they create a row, which has nothing to do with the ordered one
   * @param isOrdered whether the local row equals the ordered one that is being replaced, so that
   *     no write is lost with it
   */
  record Local(@Nullable RowImage seen, boolean inserts, boolean isOrdered) {
    static Local of(MergeTarget target, ReplicaRow row, Optional<RowImage> seen) {
      boolean existed = seen.filter(it -> !it.tombstone()).isPresent();
      boolean isNew = seen.isPresent() && !existed && row.stored().isPresent();
      // Without a before-image the ordered row may be an estimate, which has the local values.
      boolean isOrdered =
          row.image().edit().replaces()
              && seen.isPresent()
              && row.stored()
                  .flatMap(it -> target.ordered(row).filter(it::sameContent))
                  .isPresent();
      return new Local(seen.orElse(null), isNew || target.mayInsert(row, existed), isOrdered);
    }
  }
}
