package dev.marmot.sqlite.mirror;

import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.WriterEntry;
import org.jspecify.annotations.Nullable;

/**
 * What a node knows of one key when an image arrives for it. Immutable.
 *
 * @param race what other nodes have written that the image's origin had not seen
 * @param ordered the ordered row or tombstone
 */
public record RowState(Race race, RowImage ordered) {

  /**
   * What the writer window says, which is the same on every node.
   *
   * @param concurrent if not, a patch's image is the resulting row
   * @param overwrites whether a whole row replaces a write that no conflict entry has yet
   * @param writer the origin of that write; 0 if it is not known
   * @param replacer the write that has deleted or replaced the row that the image means
   */
  public record Race(
      boolean concurrent, boolean overwrites, int writer, @Nullable WriterEntry replacer) {
    static final Race NONE = new Race(false, false, 0, null);
  }
}
